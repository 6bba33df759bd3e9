import { HOUR } from '../../../src/core/basics/time-units.ts';
import type { CardText } from '../../../src/core/chat/card.ts';
import type { Guest } from '../../../src/core/cluster/cluster.ts';
import { readStorageServers, type StorageServer } from '../../../src/core/cluster/storage-servers.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { throwRefusal, unlessFailed } from '../../../src/core/failure.ts';
import type { LostGuest } from '../../../src/core/node-program/nodes.ts';
import { backupJobIncludes } from '../../../src/core/pve/backup-jobs.ts';
import { GUEST_NOUN } from '../../../src/core/pve/type-words.ts';
import {
  type BackupAtHand,
  type Comeback,
  type ComebackFacts,
  type DownServer,
  judgeComeback,
} from '../../../src/core/recovery/judge-comeback.ts';
import { asCode, cardText, commandText } from '../../../src/core/text/card-text.ts';
import { askOnce } from '../../../src/core/waiting/bystanders.ts';
import { backupJobStorage } from '../../backup/inventory/storages.ts';
import { readLastSeenGuest, setupOfLostGuest } from './guest-config.ts';
import { type RestoreSource, readLostConfig, readRestoreSource } from './restore-source.ts';

/** This file asks the judge about a guest of which no node has a copy, and words the answers that end its request. */

export interface RestoreEvidence {
  readonly lost: LostGuest;
  /** It is undefined if no backup could be read. */
  readonly source: Pick<RestoreSource, 'archived' | 'backup'> | undefined;
  /** Nodes that are up, and have the node program. */
  readonly nodes: readonly string[];
  /** Somebody has named the backup, so nothing waits for a newer one. */
  readonly isChosen: boolean;
}

export async function askJudge(guest: Guest, evidence: RestoreEvidence, context: PlanContext): Promise<Comeback> {
  const [facts, downServers] = await Promise.all([
    readFacts(guest, evidence, context),
    readDownServers(guest, evidence, context),
  ]);
  const unreadable = evidence.isChosen ? [] : await findUnreadableBackups(guest, evidence, downServers, context);
  return judgeComeback({ ...facts, downServers, backups: [...unreadable, ...facts.backups] });
}

async function readFacts(
  guest: Guest,
  { lost, source, nodes }: Omit<RestoreEvidence, 'isChosen'>,
  { everything }: PlanContext,
): Promise<ComebackFacts> {
  const [storages, rights, numberRule] = await Promise.all([
    Promise.all(nodes.map((node) => unlessFailed(() => everything.storages(node)))),
    unlessFailed(() => everything.permissions()),
    unlessFailed(() => everything.nextIdRule()),
  ]);
  return {
    guest,
    setup: setupOfLostGuest(lost),
    sharedStorages: storages.flatMap((own = []) => own.filter(({ shared }) => shared).map(({ id }) => id)),
    backups: source ? [{ ...source.backup, archived: source.archived }] : [],
    downServers: [],
    numberRule,
    hasNodeProgram: true,
    rights: rights ?? new Map(),
  };
}

async function readDownServers(
  guest: Guest,
  { nodes, source }: RestoreEvidence,
  context: PlanContext,
): Promise<readonly DownServer[]> {
  const [servers = [], all] = await Promise.all([
    unlessFailed(() => readStorageServers(context.reader)),
    context.everything.nodes(),
  ]);
  const isOffline = (node: string) => all.some(({ name, online }) => name === node && !online);
  const down = servers
    .filter((server) => isOffline(server.node) || server.guest?.status === 'stopped')
    .filter(({ storage }) => storage !== source?.backup.storage);
  const judged = down.map(async (server) => {
    const isOwnServer = server.guest?.vmid === guest.vmid;
    const question = `comeback of ${context.reader.name} ${server.storage}`;
    return { server, comesBack: !isOwnServer && (await askOnce(question, () => mayComeBack(server, nodes, context))) };
  });
  return Promise.all(judged);
}

/** Whether the guest that serves a storage has a way back that does not need another server which is down. */
async function mayComeBack(server: StorageServer, nodes: readonly string[], context: PlanContext): Promise<boolean> {
  const { everything } = context;
  const [guests, jobs, all] = await Promise.all([
    everything.guests(),
    everything.replicationJobs(),
    everything.nodes(),
  ]);
  const guest = guests.find(({ vmid }) => vmid === server.guest?.vmid);
  if (!guest) return false;
  // It may only be stopped.
  if (all.some(({ name, online }) => name === guest.node && online)) return true;
  if (jobs.some((job) => job.guest === guest.vmid && nodes.includes(job.target))) return true;
  const lost = await unlessFailed(() => readLostConfig(guest, nodes, context));
  if (!lost) return false;
  const wanted = { from: undefined, waitMs: undefined };
  const source = await unlessFailed(() => readRestoreSource(guest, wanted, nodes, { ...context, previous: undefined }));
  const comeback = judgeComeback(await readFacts(guest, { lost, source, nodes }, context));
  return comeback.way !== 'none' || comeback.cause === 'all-shared';
}

/** A storage whose server is down lists nothing. So the jobs say where the guest's backups are, and monitoring when. */
async function findUnreadableBackups(
  guest: Guest,
  { source }: RestoreEvidence,
  downServers: readonly DownServer[],
  context: PlanContext,
): Promise<readonly BackupAtHand[]> {
  if (downServers.length === 0) return [];
  const [jobs, places = [], seen] = await Promise.all([
    unlessFailed(() => context.everything.backupJobs()),
    unlessFailed(() => context.everything.backupStorages()),
    readLastSeenGuest(guest, context),
  ]);
  const at = seen?.backupAt ?? 0;
  if (source && at <= source.backup.at + LONGEST_BACKUP) return [];
  const ofJobs = (jobs ?? []).filter((job) => backupJobIncludes(job, guest)).map(backupJobStorage);
  // A backup that somebody made by hand may be on any of them.
  const isUnplanned = ofJobs.length === 0 && (at > 0 || !jobs);
  const storages = isUnplanned ? places.map(({ id }) => id) : ofJobs;
  return downServers
    .map(({ server }) => server.storage)
    .filter((storage) => storages.includes(storage))
    .map((storage) => ({ storage, at }));
}

/** Monitoring may know a backup by the end of its task, and a storage lists it by its start. */
const LONGEST_BACKUP = HOUR;

interface HowAsked {
  /** The guests of its request. It is undefined for a guest that is named alone. */
  readonly askedWith: readonly number[] | undefined;
  readonly isFromTyped: boolean;
}

/** Throws unless the guest can be restored now. Among several guests, one that would not be whole is left out. */
export function assertRestorable(guest: Guest, comeback: Comeback, { askedWith, isFromTyped }: HowAsked): void {
  const listBackups = asCode(`{root}backup list vmid:${guest.vmid}`);
  if (comeback.way === 'after') {
    const { why, server } = comeback;
    const first = commandText('recover', { vmid: server.guest?.vmid ?? server.node });
    // The result repeats this line, when a server that is among the guests has been recovered.
    const isAskedFor = server.guest !== undefined && askedWith?.includes(server.guest.vmid);
    const next = isAskedFor
      ? 'ask again once that runs'
      : cardText`ask again once that runs. If it is not coming back yet: ${first}`;
    throwRefusal('conflict', { why, next, needs: [], reason: 'judged' });
  }
  if (comeback.way !== 'none') return;
  const remedies: Partial<Record<typeof comeback.cause, CardText>> = {
    ...(askedWith && { lacks: adviceToName(guest), owner: adviceToName(guest) }),
    number: 'an admin lifts that under Datacenter → Options → Next Free VMID Range; then ask again',
    server: 'bring that server back, or add its datastore to another one; then ask again',
    'all-shared': isFromTyped ? 'leave from: out' : 'bring that storage back, then ask again',
    'partly-shared': cardText`wait for its disks, or restore a copy: ${listBackups}`,
  };
  // Of a missing backup, the storages' own answers say more.
  const next = remedies[comeback.cause];
  if (next) throwRefusal('conflict', { why: comeback.why, next, reason: 'judged' });
}

export const adviceToName = ({ type, vmid }: Guest): CardText =>
  cardText`to restore it all the same, recover it alone: ${commandText(`${GUEST_NOUN[type]} recover`, { vmid })}`;
