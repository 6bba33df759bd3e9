import { cachePerObject } from '../../src/core/basics/cache-per-object.ts';
import type { Clock } from '../../src/core/clock.ts';
import type { ClusterMember, Membership } from '../../src/core/cluster/cluster.ts';
import { Failed, unlessFailed } from '../../src/core/failure.ts';
import { type ClusterStatusRow, type CorosyncNodeRow, QdeviceStatus } from '../../src/core/pve/answers/cluster.ts';
import { ClusterNodesAnswer } from '../../src/core/pve/answers/for-commands.ts';
import { apiReads } from '../../src/core/pve/api-reads.ts';
import { naturalOrder } from '../../src/core/text/order.ts';
import type { ReadOnlyClient } from './client.ts';
import { fetchAnswer } from './fetch-answer.ts';
import { HANGS, unlessEntryHangs } from './hanging-entry.ts';
import { fetchClusterStatus, showsQuorum } from './quorum.ts';
import { askBystander } from './respondents.ts';
import { isAddressOf } from './still-answers.ts';

type NodeRow = ClusterStatusRow & { readonly name: string };

interface NodeReport {
  readonly url: string;
  readonly status: readonly ClusterStatusRow[];
  readonly votes: readonly CorosyncNodeRow[];
  /** It is `unknown` when it could not be read, which is not the same as none. */
  readonly qdevice: QdeviceStatus | 'unknown';
  /** The node knows of no QDevice, but another node does: there the daemon runs. */
  readonly hasStoppedDaemon?: true;
  /** The node knows of no QDevice, and no other node could be asked. */
  readonly isUnconfirmed?: true;
}

/**
 * This reads the members and their votes. The three questions go to one node at once, so that this costs about one
 * call. A cut-off node answers 200 with frozen data: when the first one lacks quorum, the other addresses are asked
 * too.
 */
export async function readMembership(client: ReadOnlyClient, clock: Clock): Promise<Membership> {
  const witness = askWitness(client);
  const first = await firstToAnswer(client);
  if (isQuorate(first)) return membershipFrom(await confirmQdevice(client, first, witness), clock, []);
  const others = client.urls.filter((url) => url !== first.url);
  const answers = await Promise.allSettled(others.map((url) => askNode(client, url)));
  const reports = answers.filter((answer) => answer.status === 'fulfilled').map(({ value }) => value);
  const quorate = reports.find(isQuorate);
  const isOnline = (node: string) => nodeRows(first).some(({ name, online }) => name === node && online);
  const apart = new Set(reports.map(localName).filter((node) => !isOnline(node) && node !== localName(first)));
  if (!quorate) return membershipFrom(first, clock, [...apart].sort());
  client.prefer(quorate.url);
  const cutOff = [first, ...reports].filter((report) => !isQuorate(report)).map(localName);
  return membershipFrom(await confirmQdevice(client, quorate, witness), clock, [...new Set(cutOff)].sort());
}

/** A witness is the other address that a client needed last time to learn whether there is a QDevice. */
const WITNESSES = new WeakMap<ReadOnlyClient, string>();

interface QdeviceOpinion {
  readonly url: string;
  readonly qdevice: QdeviceStatus;
}

interface PendingOpinion {
  readonly url: string;
  readonly answer: Promise<QdeviceOpinion | undefined>;
}

async function askAboutQdevice(client: ReadOnlyClient, url: string): Promise<QdeviceOpinion | undefined> {
  const qdevice = await unlessFailed(() => fetchAnswer(client, apiReads.qdevice(), QdeviceStatus, url));
  return qdevice && { url, qdevice };
}

/** The witness is asked beside the first node instead of after it. Only whom to ask is remembered, never what it said. */
function askWitness(client: ReadOnlyClient): PendingOpinion | undefined {
  const url = WITNESSES.get(client);
  WITNESSES.delete(client);
  if (url === undefined) return undefined;
  return { url, answer: firstDefined([askAboutQdevice(client, url)]) };
}

/**
 * Where corosync-qdevice has stopped, a node answers as if there were no QDevice (9.2): the next one to answer decides.
 */
async function confirmQdevice(
  client: ReadOnlyClient,
  report: NodeReport,
  witness: PendingOpinion | undefined,
): Promise<NodeReport> {
  if (report.qdevice === 'unknown' || report.qdevice.State !== undefined || nodeRows(report).length < 2) return report;
  // Nobody shall wait for a node that is known to be off.
  const offlineNodes = nodeRows(report).filter(({ online }) => !online);
  const offlineHosts = new Set(offlineNodes.flatMap(({ name, ip }) => [name, ip]));
  const others = client.urls.filter((url) => url !== report.url && !offlineHosts.has(new URL(url).hostname));
  const [only, ...more] = others;
  const ask = () => firstOpinion(client, others, witness);
  // Among several addresses, one that hangs holds up nothing. The only one is a bystander like any other.
  const opinion = await (only && more.length === 0 ? askBystander(client, peerAt(only, report, client), ask) : ask());
  if (!opinion) return { ...report, isUnconfirmed: true };
  const { url, qdevice } = opinion;
  WITNESSES.set(client, url);
  if (qdevice.State === undefined) return report;
  return { ...report, qdevice, hasStoppedDaemon: true };
}

/** Names the other node that has this address, or else the address. */
function peerAt(url: string, report: NodeReport, { nodeNames }: ReadOnlyClient): string {
  const { host, hostname } = new URL(url);
  const peers = nodeRows(report).filter(({ local }) => !local);
  const [peer, ...more] = peers.length === 1 ? peers : peers.filter(({ name, ip }) => isAddressOf(hostname, name, ip));
  return peer && more.length === 0 ? peer.name : (nodeNames.get(url) ?? host);
}

/**
 * The witness's answer is taken if it is there already. Otherwise all are asked, so that one that hangs holds up
 * nothing.
 */
async function firstOpinion(
  client: ReadOnlyClient,
  urls: readonly string[],
  witness: PendingOpinion | undefined,
): Promise<QdeviceOpinion | undefined> {
  if (witness && urls.includes(witness.url)) {
    const ready = await Promise.race([witness.answer, undefined]);
    if (ready) return ready;
  }
  return firstDefined(urls.map((url) => (url === witness?.url ? witness.answer : askAboutQdevice(client, url))));
}

async function firstDefined<T>(answers: readonly Promise<T | undefined>[]): Promise<T | undefined> {
  const found = answers.map(async (answer) => (await answer) ?? Promise.reject(new Error('no answer')));
  return Promise.any(found).catch(() => undefined);
}

const NO_QDEVICE: QdeviceStatus = { State: undefined, Algorithm: undefined };

async function firstToAnswer(client: ReadOnlyClient): Promise<NodeReport> {
  let firstError: unknown;
  for (const [index, url] of client.urls.entries()) {
    try {
      const report = await unlessEntryHangs(client, url, askNode(client, url));
      if (report === HANGS) return await askNode(client, client.urls[0] ?? url);
      if (index > 0) client.prefer(url);
      return report;
    } catch (error) {
      if (!(error instanceof Failed) || error.failure.kind !== 'unavailable') throw error;
      firstError ??= error;
    }
  }
  throw firstError;
}

async function askNode(client: ReadOnlyClient, url: string): Promise<NodeReport> {
  // When votes or the QDevice cannot be read, `votesKnown` or `qdeviceUnknown` says so, and the rest still counts.
  const votes = unlessFailed(() => fetchAnswer(client, apiReads.clusterNodes(), ClusterNodesAnswer, url));
  const qdevice = unlessFailed(() => fetchAnswer(client, apiReads.qdevice(), QdeviceStatus, url));
  const status = await fetchClusterStatus(client, url);
  // A stand-alone host has no corosync configuration to read.
  if (!status.some((row) => row.type === 'cluster')) return { url, status, votes: [], qdevice: NO_QDEVICE };
  return { url, status, votes: (await votes) ?? [], qdevice: (await qdevice) ?? 'unknown' };
}

const nodeRows = (report: NodeReport) =>
  report.status.filter((row): row is NodeRow => row.type === 'node' && row.name !== undefined);

const localName = (report: NodeReport) => nodeRows(report).find((row) => row.local)?.name ?? new URL(report.url).host;

const isQuorate = (report: NodeReport): boolean => showsQuorum(report.status);

function membershipFrom(report: NodeReport, clock: Clock, cutOff: readonly string[]): Membership {
  const cluster = report.status.find((row) => row.type === 'cluster');
  const members = nodeRows(report)
    .map((row) => memberFrom(row, report.votes))
    .sort((a, b) => naturalOrder(a.name, b.name));
  const quorate = isQuorate(report);
  const qdevice = qdeviceOf(report, members.length);
  const expected = sumVotes(members) + (qdevice?.votes ?? 0);
  let present = sumVotes(members.filter(({ online }) => online));
  if (qdevice?.connected && quorate) present += qdevice.votes;
  const votesKnown = !cluster || members.every(({ name }) => findCorosyncNode(name, report.votes)?.votes !== undefined);
  const result: { -readonly [K in keyof Membership]: Membership[K] } = {
    asked: localName(report),
    at: clock.now(),
    quorate,
    members,
    expected,
    present,
    needed: Math.floor(expected / 2) + 1,
    votesKnown,
    cutOff,
  };
  if (cluster?.name !== undefined) result.clusterName = cluster.name;
  if (qdevice) result.qdevice = qdevice;
  if (report.qdevice === 'unknown') result.qdeviceUnknown = true;
  if (report.isUnconfirmed) result.qdeviceUnconfirmed = true;
  return result;
}

const sumVotes = (members: readonly ClusterMember[]) => members.reduce((total, { votes }) => total + votes, 0);

const groupByName = cachePerObject((rows: readonly CorosyncNodeRow[]) => Map.groupBy(rows, (row) => row.name));
const findCorosyncNode = (name: string, rows: readonly CorosyncNodeRow[]) => groupByName(rows).get(name)?.[0];

function memberFrom({ name, online, ip }: NodeRow, votes: readonly CorosyncNodeRow[]): ClusterMember {
  const configured = findCorosyncNode(name, votes);
  return { name, online: online === true, votes: configured?.votes ?? 1, address: ip ?? configured?.address };
}

/**
 * Proxmox does not tell how many votes the device has. `pvecm qdevice setup` gives one with the fifty-fifty
 * algorithm (even clusters) and one less than there are nodes with last-man-standing (odd clusters). Without
 * quorum its vote went to the other side or to nobody, so it is counted only for a quorate node.
 */
function qdeviceOf(report: NodeReport, nodes: number): Membership['qdevice'] {
  const { State: state, Algorithm: algorithm } = report.qdevice === 'unknown' ? NO_QDEVICE : report.qdevice;
  if (state === undefined) return undefined;
  const votes = /lms|last man/i.test(algorithm ?? '') ? Math.max(1, nodes - 1) : 1;
  const connected = state.toLowerCase() === 'connected';
  return { state, votes, connected, stoppedOn: report.hasStoppedDaemon && localName(report) };
}
