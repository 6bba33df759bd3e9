import { z } from 'zod';
import {
  type Detector,
  type DetectorWorld,
  NO_LONGER_SEEN,
  type Observation,
  PROVEN_WELL,
  type Severity,
} from '../../core/news.ts';
import type { FactsToReport } from '../../core/news-kinds.ts';
import { maybe, num } from '../../core/pve/answers/fields.ts';
import { DAY, toMs } from '../../core/time-units.ts';
import { isWebhookEndpoint, readNotification } from './notification-text.ts';
import { pathWithoutQuery, readableRows, strictName, strictText } from './read-answers.ts';
import { type DetectedNews, stepInPlace } from './step.ts';

/**
 * Detects certificates of nodes that expire soon, from `/nodes/N/certificates/info`, and renewals that failed. The
 * certificates of web sites are in `systems/web`.
 */

export interface CertificateMemory {
  /** These are the open alerts by `node/file`, each with the expiry and the severity that were reported. */
  told: Record<string, { notAfter: number; severity: string }>;
  /** This says for each node when a renewal last failed. */
  failed?: Record<string, number>;
}

const CERTIFICATES_PATH = /^\/nodes\/([^/]+)\/certificates\/info$/;
const FileRow = z.object({ filename: strictName });
const CertificateRow = FileRow.extend({ notafter: num, subject: maybe(strictText), fingerprint: maybe(strictName) });
type CertificateRow = z.output<typeof CertificateRow>;

/** Proxmox renews its own certificate by itself, once a day from two weeks before it expires (PVE 9.2, source). */
const PROXMOX_FILE = 'pve-ssl.pem';
const PROXMOX_RENEWAL_OVERDUE = 12 * DAY;
/** This certificate was uploaded, or comes from an ACME account, which renews it in its last 30 days, once a day. */
const CUSTOM_FILE = 'pveproxy-ssl.pem';
const ACME_RENEWS_WITHIN = 30 * DAY;
const FORGET_FAILED_RENEWAL_AFTER = 2 * DAY;

/** `left` is how long the certificate is still valid, and `limit` how early that is reported. Both are seconds. */
export function certificateSeverity(left: number, limit: number): Severity {
  if (left <= 0) return 'critical';
  return left <= limit / 4 ? 'error' : 'warning';
}

/** Unlike a number of days, a date stays true while the incident is open and every daily report names it. */
export const expiryDate = (notAfter: number): string => new Date(toMs(notAfter)).toISOString().slice(0, 10);

export const certificatesDetector: Detector<CertificateMemory> = {
  name: 'certificates',
  initialMemory: { told: {} },
  readsEndpoint: (endpoint) => isWebhookEndpoint(endpoint) || CERTIFICATES_PATH.test(pathWithoutQuery(endpoint)),
  readAnswer: (before, observation, world) =>
    stepInPlace(before, world, (memory) => {
      const { endpoint, status, data, at } = observation;
      if (status !== 200) return [];
      const node = CERTIFICATES_PATH.exec(pathWithoutQuery(endpoint))?.[1];
      if (node === undefined) return seeRenewalMail(memory, observation);
      const certificates = readableRows(CertificateRow, data);
      return [
        ...certificates.flatMap((certificate) => checkExpiry(memory, node, certificate, at, world)),
        ...endUnlisted(memory, node, data, at),
        ...endFailedRenewalIfRenewed(memory, node, certificates, at),
      ];
    }),
  passTime: (before, at, world) =>
    stepInPlace(before, world, (memory) => [
      ...endOnFormerNodes(memory, at, world),
      ...endOldFailedRenewals(memory, at),
    ]),
};

function endNews(key: string, node: string, at: number, message: string): DetectedNews {
  const incident = `certificate/${key}`;
  return { kind: 'certificate-ok', severity: 'info', ...PROVEN_WELL, incident, node, at, text: message };
}

function checkExpiry(
  memory: CertificateMemory,
  node: string,
  certificate: CertificateRow,
  at: number,
  { limits }: DetectorWorld,
): DetectedNews[] {
  const { filename, notafter, subject } = certificate;
  const key = `${node}/${filename}`;
  const reported = memory.told[key];
  const secondsLeft = notafter - at;
  const facts: FactsToReport<'certificate-expiring'> = {
    file: filename,
    notAfter: notafter,
    days: Math.floor(secondsLeft / DAY),
  };
  if (subject) facts.subject = subject;

  if (secondsLeft > warningPeriod(filename, limits.certificate)) {
    if (!reported) return [];
    delete memory.told[key];
    // With a shorter `watch.certificate`, the same certificate no longer counts as expiring soon.
    const result = notafter > reported.notAfter ? 'was renewed' : `is valid until ${expiryDate(notafter)}`;
    return [{ ...endNews(key, node, at, `Certificate ${filename} of ${node} ${result}`), facts }];
  }

  const severity = certificateSeverity(secondsLeft, limits.certificate);
  if (reported?.notAfter === notafter && reported.severity === severity) return [];
  memory.told[key] = { notAfter: notafter, severity };
  const title = secondsLeft <= 0 ? 'Certificate EXPIRED' : `Certificate expires on ${expiryDate(notafter)}`;
  return [
    {
      kind: 'certificate-expiring',
      severity,
      phase: reported ? 'goes-on' : 'opens',
      incident: `certificate/${key}`,
      cause: sharedCause(certificate),
      node,
      at,
      text: [`${title}: ${filename} of ${node}`, ...nextLines(filename, node)].join('\n'),
      facts,
    },
  ];
}

function warningPeriod(filename: string, configured: number): number {
  if (filename === PROXMOX_FILE) return Math.min(configured, PROXMOX_RENEWAL_OVERDUE);
  return configured;
}

/** All nodes show the cluster's authority, and often one wildcard, or certificates that were made on the same day. */
function sharedCause({ filename, fingerprint, notafter }: CertificateRow): string {
  if (filename === PROXMOX_FILE || fingerprint === undefined) return `certificate/${filename}/${expiryDate(notafter)}`;
  return `certificate/${filename}/${fingerprint}`;
}

function nextLines(filename: string, node: string): string[] {
  if (filename === PROXMOX_FILE) return [`Next: run on ${node}: pvecm updatecerts --force`];
  if (filename === CUSTOM_FILE) return [`Next: renew it in Proxmox, ${node} → System → Certificates.`];
  return [];
}

/** Proxmox also leaves out a file that it cannot read, so a missing certificate is not known to be OK. */
function endUnlisted(memory: CertificateMemory, node: string, data: unknown, at: number): DetectedNews[] {
  const listed = new Set(readableRows(FileRow, data).map(({ filename }) => `${node}/${filename}`));
  if (listed.size === 0) return [];
  const news: DetectedNews[] = [];
  for (const key of Object.keys(memory.told)) {
    if (!key.startsWith(`${node}/`) || listed.has(key)) continue;
    delete memory.told[key];
    const filename = key.slice(node.length + 1);
    news.push({ ...endNews(key, node, at, `${node} no longer lists ${filename}`), ...NO_LONGER_SEEN });
  }
  return news;
}

function endOnFormerNodes(memory: CertificateMemory, at: number, world: DetectorWorld): DetectedNews[] {
  const news: DetectedNews[] = [];
  for (const key of Object.keys(memory.told)) {
    const [node = '', filename = ''] = key.split('/');
    if (world.nodes[node] || Object.keys(world.nodes).length === 0) continue;
    delete memory.told[key];
    news.push({ ...endNews(key, node, at, `${filename} of ${node}, which has left the cluster`), ...NO_LONGER_SEEN });
  }
  return news;
}

/** Proxmox sends a mail about a renewal only when it fails, and gives that the severity `info` (PVE 9.2, PBS 3.2). */
function seeRenewalMail(memory: CertificateMemory, { data, at }: Observation): DetectedNews[] {
  const notification = readNotification(data);
  if (notification?.type !== 'acme') return [];
  const { hostname, message, timestamp = at } = notification;
  const node = hostname ?? 'a node';
  const hasFailedBefore = memory.failed?.[node] !== undefined;
  memory.failed = { ...memory.failed, [node]: timestamp };

  const mailLines = message.split('\n').filter((line) => /\S/.test(line));
  const reason = mailLines.findLast((line) => /error|fail|invalid|timeout|refused/i.test(line)) ?? mailLines.at(-1);
  const lines = [`Certificate renewal FAILED on ${node}`];
  if (reason) lines.push(reason.trim().slice(0, 300));
  lines.push(`Next: try it by hand in Proxmox, ${node} → Certificates, before it expires.`);
  return [
    {
      kind: 'certificate-expiring',
      severity: 'warning',
      phase: hasFailedBefore ? 'goes-on' : 'opens',
      incident: `certificate/${node}/acme`,
      node,
      at: timestamp,
      text: lines.join('\n'),
      facts: { message: message.slice(0, 4000) },
    },
  ];
}

/** A certificate that was due for renewal had at most 30 days left, so one with more is a new one. */
function endFailedRenewalIfRenewed(
  { failed = {} }: CertificateMemory,
  node: string,
  certificates: readonly CertificateRow[],
  at: number,
): DetectedNews[] {
  const failedAt = failed[node];
  const custom = certificates.find(({ filename }) => filename === CUSTOM_FILE);
  if (failedAt === undefined || !custom || custom.notafter - failedAt <= ACME_RENEWS_WITHIN) return [];
  delete failed[node];
  return [endNews(`${node}/acme`, node, at, `Certificate of ${node} is renewed, until ${expiryDate(custom.notafter)}`)];
}

/** That no further mail came proves nothing: the renewal may be switched off, or its mail lost. */
function endOldFailedRenewals({ failed = {} }: CertificateMemory, at: number): DetectedNews[] {
  const news: DetectedNews[] = [];
  for (const [node, failedAt] of Object.entries(failed)) {
    if (at - failedAt < FORGET_FAILED_RENEWAL_AFTER) continue;
    delete failed[node];
    const message = `failed certificate renewals on ${node}, for 2 days`;
    news.push({ ...endNews(`${node}/acme`, node, at, message), ...NO_LONGER_SEEN });
  }
  return news;
}
