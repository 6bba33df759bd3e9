import { z } from 'zod';
import type { Detector, DetectorWorld, News, Observation, Severity } from '../../core/news.ts';
import { maybe, num } from '../../core/pve/answers/fields.ts';
import { DAY } from '../../core/time-units.ts';
import { isWebhook, readNotification } from './notification-text.ts';
import { name, pathOf, rows, text } from './read.ts';
import { stepped } from './step.ts';

/** Certificates of the nodes near their end: `/nodes/N/certificates/info`. Those of web sites are in `systems/web`. */

export interface CertificateMemory {
  /** By node/file: the end that was told, and how gravely. */
  told: Record<string, { notAfter: number; severity: string }>;
  /** By node: when a renewal last failed. */
  failed?: Record<string, number>;
}

type Untold = Omit<News, 'cluster'>;

const PATH = /^\/nodes\/([^/]+)\/certificates\/info$/;
const file = z.object({ filename: name });
const row = file.extend({ notafter: num, subject: maybe(text), fingerprint: maybe(name) });
type Row = z.output<typeof row>;

/** Proxmox renews its own certificate by itself, from two weeks before its end on and once a day (PVE 9.2, source). */
const OWN = 'pve-ssl.pem';
const NOT_RENEWED = 12 * DAY;
/** This one is a person's own, or comes from an ACME account. That renews it in its last 30 days, once a day. */
const CUSTOM = 'pveproxy-ssl.pem';
const RENEWED_FROM = 30 * DAY;
const NOT_AGAIN = 2 * DAY;

/** Both are seconds: what is left, and from when on that is told. */
export function certificateSeverity(left: number, limit: number): Severity {
  if (left <= 0) return 'critical';
  return left <= limit / 4 ? 'error' : 'warning';
}

/** A date stays true for as long as the incident is open and every daily report names it. */
export const endDay = (ends: number): string => new Date(ends * 1000).toISOString().slice(0, 10);

export const certificatesDetector: Detector<CertificateMemory> = {
  name: 'certificates',
  blank: { told: {} },
  wants: (endpoint) => isWebhook(endpoint) || PATH.test(pathOf(endpoint)),
  see: (before, observation, world) =>
    stepped(before, world, (memory) => {
      const { endpoint, status, data, at } = observation;
      if (status !== 200) return [];
      if (isWebhook(endpoint)) return renewalFailed(memory, observation);
      const node = PATH.exec(pathOf(endpoint))![1]!;
      const certificates = rows(row, data);
      return [
        ...certificates.flatMap((one) => judged(memory, node, one, at, world)),
        ...removed(memory, node, data, at),
        ...renewalWorked(memory, node, certificates, at),
      ];
    }),
  pass: (before, at, world) =>
    stepped(before, world, (memory) => [...ofFormerNodes(memory, at, world), ...notFailedAgain(memory, at)]),
};

const ending = (key: string, node: string, at: number, text: string): Untold => ({
  kind: 'certificate-ok',
  severity: 'info',
  phase: 'ends',
  incident: `certificate/${key}`,
  node,
  at,
  text,
});

function judged({ told }: CertificateMemory, node: string, one: Row, at: number, { limits }: DetectorWorld): Untold[] {
  const { filename, notafter, subject, fingerprint } = one;
  const key = `${node}/${filename}`;
  const known = told[key];
  const left = notafter - at;
  const facts = { file: filename, notAfter: notafter, days: Math.floor(left / DAY), ...(subject ? { subject } : {}) };
  if (left > (filename === OWN ? Math.min(limits.certificate, NOT_RENEWED) : limits.certificate)) {
    if (!known) return [];
    delete told[key];
    // With a shorter `watch.certificate` the same one is no longer near its end.
    const how = notafter > known.notAfter ? 'was renewed' : `is valid until ${endDay(notafter)}`;
    return [{ ...ending(key, node, at, `Certificate ${filename} of ${node} ${how}`), facts }];
  }
  const severity = certificateSeverity(left, limits.certificate);
  if (known?.notAfter === notafter && known.severity === severity) return [];
  told[key] = { notAfter: notafter, severity };
  const title = left <= 0 ? 'Certificate EXPIRED' : `Certificate expires on ${endDay(notafter)}`;
  return [
    {
      kind: 'certificate-expiring',
      severity,
      phase: known ? 'goes-on' : 'opens',
      incident: `certificate/${key}`,
      // All nodes show the cluster's authority, and often one wildcard or certificates that were made on the same day.
      cause: `certificate/${filename}/${filename === OWN ? endDay(notafter) : (fingerprint ?? endDay(notafter))}`,
      node,
      at,
      text: [`${title}: ${filename} of ${node}`, ...nextStep(filename, node)].join('\n'),
      facts,
    },
  ];
}

function nextStep(filename: string, node: string): string[] {
  if (filename === OWN) return [`Next: run on ${node}: pvecm updatecerts --force`];
  if (filename === CUSTOM) return [`Next: renew it in Proxmox, ${node} → System → Certificates.`];
  return [];
}

/** Proxmox also leaves out a file that it cannot read, so one that is missing is not known to be well. */
function removed({ told }: CertificateMemory, node: string, data: unknown, at: number): Untold[] {
  const listed = new Set(rows(file, data).map(({ filename }) => `${node}/${filename}`));
  if (listed.size === 0) return [];
  return Object.keys(told)
    .filter((key) => key.startsWith(`${node}/`) && !listed.has(key))
    .map((key) => {
      delete told[key];
      return { ...ending(key, node, at, `${node} no longer lists ${key.slice(node.length + 1)}`), unseen: true };
    });
}

function ofFormerNodes({ told }: CertificateMemory, at: number, world: DetectorWorld): Untold[] {
  return Object.keys(told).flatMap((key): Untold[] => {
    const [node = '', filename = ''] = key.split('/');
    if (world.nodes[node] || Object.keys(world.nodes).length === 0) return [];
    delete told[key];
    return [{ ...ending(key, node, at, `${filename} of ${node}, which has left the cluster`), unseen: true }];
  });
}

/** Proxmox writes of renewals only when one fails, and calls that `info` (PVE 9.2, PBS 3.2). */
function renewalFailed(memory: CertificateMemory, { data, at }: Observation): Untold[] {
  const notification = readNotification(data);
  if (notification?.type !== 'acme') return [];
  const { hostname, message, timestamp = at } = notification;
  const node = hostname ?? 'a node';
  const isKnown = memory.failed?.[node] !== undefined;
  memory.failed = { ...memory.failed, [node]: timestamp };
  const lines = message.split('\n').filter((line) => /\S/.test(line));
  const why = lines.findLast((line) => /error|fail|invalid|timeout|refused/i.test(line)) ?? lines.at(-1);
  const text = [
    `Certificate renewal FAILED on ${node}`,
    ...(why ? [why.trim().slice(0, 300)] : []),
    `Next: try it by hand in Proxmox, ${node} → Certificates, before it expires.`,
  ].join('\n');
  return [
    {
      kind: 'certificate-expiring',
      severity: 'warning',
      phase: isKnown ? 'goes-on' : 'opens',
      incident: `certificate/${node}/acme`,
      node,
      at: timestamp,
      text,
      facts: { message: message.slice(0, 4000) },
    },
  ];
}

/** One that was due for renewal had at most 30 days left, so one with more is a new one. */
function renewalWorked({ failed }: CertificateMemory, node: string, all: readonly Row[], at: number): Untold[] {
  const failedAt = failed?.[node];
  const custom = all.find(({ filename }) => filename === CUSTOM);
  if (!failed || failedAt === undefined || !custom || custom.notafter - failedAt <= RENEWED_FROM) return [];
  delete failed[node];
  return [ending(`${node}/acme`, node, at, `Certificate of ${node} is renewed, until ${endDay(custom.notafter)}`)];
}

/** No further mail proves nothing: the renewal may be switched off, or its mail lost. */
function notFailedAgain({ failed = {} }: CertificateMemory, at: number): Untold[] {
  return Object.entries(failed)
    .filter(([, last]) => at - last >= NOT_AGAIN)
    .map(([node]) => {
      delete failed[node];
      return {
        ...ending(`${node}/acme`, node, at, `failed certificate renewals on ${node}, for 2 days`),
        unseen: true,
      };
    });
}
