import type { ClusterReader, Guest, ReplicationJob, ReplicationState } from '../cluster/cluster.ts';
import { unlessFailed } from '../failure.ts';
import { askPools } from '../pve/failed-pool.ts';
import { within } from '../waiting/within.ts';
import type { JudgedCopy } from './endangered-copy.ts';
import { haIsMoving, haServiceFor } from './ha.ts';
import { type HaView, haFailoverOf, haMovesBecause, haMoveTo } from './ha-moves.ts';
import { type CopyFacts, judgeCopy } from './judge-copy.ts';
import { findAwaitedNodes } from './rejoin.ts';

/**
 * A node that failed still has the old disks of its guests, with the changes that no replica got. This file reads them
 * from Proxmox at the moment of a plan or a run, since a job can start between two polls of monitoring.
 */

export interface OldCopy extends CopyFacts {
  readonly guest: Guest;
  readonly node: string;
  readonly jobs: readonly ReplicationJob[];
  readonly judged: JudgedCopy;
  /** Whether the disks may hold changes that no other node has. A new job looks the same as one that has turned round. */
  readonly mayHaveLostChanges: boolean;
}

/** One node that hangs must not hold up the saving of data on the others. */
const STATE_WAIT_MS = 5000;

/** Until the guest's new node has looked at the job, it is written down as if it copied to that node. */
export const otherNodeOfJob = ({ source, target }: ReplicationJob, { node }: Pick<Guest, 'node'>): string =>
  target === node ? (source ?? target) : target;

type UnjudgedCopy = Omit<OldCopy, 'judged'>;

/** The node whose disks are asked about, and what is known of the cluster. */
interface Search {
  readonly reader: ClusterReader;
  readonly ha: HaView | undefined;
  readonly node: string;
  readonly online: ReadonlySet<string>;
  readonly named: readonly number[];
}

/** Lists the replicated guests that may have disks on the node, and in any case those of `named`. */
export async function readOldCopies(
  reader: ClusterReader,
  ha: HaView | undefined,
  node: string,
  named: readonly number[] = [],
): Promise<readonly OldCopy[]> {
  const [guests, allJobs, nodes] = await Promise.all([reader.guests(), reader.replicationJobs(), reader.nodes()]);
  const online = new Set(nodes.filter(({ online }) => online).map(({ name }) => name));
  const jobsOf = Map.groupBy(allJobs, ({ guest }) => guest);
  const concerned = guests.filter(({ vmid }) => jobsOf.has(vmid) || named.includes(vmid));
  const search = { reader, ha, node, online, named };
  const copies = await Promise.all(concerned.map((guest) => findCopy(guest, jobsOf.get(guest.vmid) ?? [], search)));
  const found = copies.filter((copy) => copy !== undefined).sort((a, b) => a.guest.vmid - b.guest.vmid);

  const nodeIs = online.has(node) ? 'joined' : 'away';
  const known = { isAway: (name: string) => !online.has(name), isReplicated: (vmid: number) => jobsOf.has(vmid) };
  const awaited = ha && nodeIs === 'away' ? findAwaitedNodes(ha, node, known) : undefined;
  const place = { node, nodeIs, ...(awaited && { awaited }) } as const;
  return found.map((copy) => ({ ...copy, judged: judgeCopy({ vmid: copy.guest.vmid, ...place }, copy, ha) }));
}

/** `own` are all jobs of the guest. Resolves undefined if nothing ties it to the node. */
async function findCopy(
  guest: Guest,
  own: readonly ReplicationJob[],
  search: Search,
): Promise<UnjudgedCopy | undefined> {
  const { ha, node, online, named } = search;
  if (guest.node === node) return beforeFailover(guest, own, online.has(node) ? [] : futureHosts(guest, own, ha));
  const jobs = own.filter((job) => otherNodeOfJob(job, guest) === node);
  // No job points to the old node of a guest that HA first put on a third one.
  const isDrawnBack = ha !== undefined && haMovesBecause(haMoveTo(ha, guest.vmid, node), 'failback');
  if (jobs.length === 0 && !isDrawnBack && !named.includes(guest.vmid)) return undefined;
  return afterFailover(guest, jobs, own, search);
}

/** The guest is on another node now. `jobs` are those of its `own` that would write to its old disks. */
async function afterFailover(
  guest: Guest,
  jobs: readonly ReplicationJob[],
  own: readonly ReplicationJob[],
  search: Search,
): Promise<UnjudgedCopy> {
  const { reader, node, online } = search;
  const isHostAway = !online.has(guest.node);
  const states = isHostAway ? undefined : await readStates(reader, guest.node);
  const stateOf = (job: ReplicationJob) => states?.find(({ id }) => id === job.id);
  const seen = await judgeDisks(guest, jobs, jobs.map(stateOf), search);

  // A job that has turned round has no last sync until it has run from the new node.
  const telling = jobs.length > 0 ? jobs : own;
  const mayHaveLostChanges = seen !== 'gone' && telling.every((job) => !stateOf(job)?.lastGoodRun);
  // Disabling a job does not end a run that has begun, which goes on when the node returns.
  const hasBegunRun = jobs.some((job) => job.disabled && stateOf(job)?.running);
  const isRunWaiting = !online.has(node) && mayHaveLostChanges && hasBegunRun;
  return { guest, node, hosts: [guest.node], isHostAway, jobs, isRunWaiting, seen, mayHaveLostChanges };
}

/** The jobs' runs tell what became of the disks. Only disks that a disabled job seems to have kept are looked at. */
async function judgeDisks(
  guest: Guest,
  jobs: readonly ReplicationJob[],
  states: readonly (ReplicationState | undefined)[],
  { reader, ha, node, online }: Search,
): Promise<OldCopy['seen']> {
  const isMoving = haIsMoving(haServiceFor(guest, ha?.services ?? []));
  const byRuns = judgeRuns(states, isMoving, online.has(node));
  const seemsKept = byRuns === 'untouched' && jobs.some(({ disabled }) => disabled);
  if (!seemsKept || !online.has(node)) return byRuns;
  return (await within(STATE_WAIT_MS, lookAtDisks(guest, node, reader))) ?? 'unlisted';
}

async function lookAtDisks(guest: Guest, node: string, reader: ClusterReader): Promise<OldCopy['seen']> {
  if (await describeUnusablePool(guest, node, reader)) return 'unlisted';
  return (await hasNoDisk(guest, node, reader)) ? 'gone' : 'untouched';
}

/** Says which storage of the guest's disks has failed on that node, or does not answer. */
export function describeUnusablePool(guest: Guest, node: string, reader: ClusterReader): Promise<string | undefined> {
  return unlessFailed(async () => {
    const [{ volumes }, storages] = await Promise.all([reader.guestDetail(guest), reader.storages(node)]);
    const used = storages.filter(({ id }) => volumes.some(({ storage }) => storage === id));
    const { failed, silent } = await askPools(node, used, reader);
    if (failed[0]) return `the storage ${failed[0]} has failed on ${node}, and must be repaired first`;
    return silent[0] && `the storage ${silent[0]} does not answer on ${node}`;
  });
}

/**
 * An empty list proves this only if our token sees the guest's own disks, and their storages are active on that node.
 */
export async function hasNoDisk(guest: Guest, node: string, everything: ClusterReader): Promise<boolean> {
  if (!(await everything.nodes()).some(({ name, online }) => online && name === node)) return false;
  const answers = await unlessFailed(() =>
    Promise.all([
      readLocalDisks(guest, everything),
      readLocalDisks({ ...guest, node }, everything),
      everything.storages(node),
    ]),
  );
  if (!answers) return false;
  const [here, there, storages] = answers;
  const storageOf = (volid: string) => storages.find(({ id }) => volid.startsWith(`${id}:`));
  const isListed = here.length > 0 && here.every((volid) => storageOf(volid)?.active !== false);
  return isListed && there.length === 0;
}

/** Only ZFS is replicated, so other storages are not asked. */
export async function readLocalDisks(guest: Guest, everything: ClusterReader): Promise<readonly string[]> {
  const local = (await everything.storages(guest.node)).filter(({ type }) => type === 'zfspool').map(({ id }) => id);
  return everything.disksOf(guest, local);
}

function readStates(reader: ClusterReader, node: string) {
  const states = unlessFailed(() => reader.replicationState(node));
  return within(STATE_WAIT_MS, states);
}

function futureHosts({ vmid }: Guest, jobs: readonly ReplicationJob[], ha: HaView | undefined): readonly string[] {
  const failover = ha && haFailoverOf(ha, vmid);
  if (failover?.will === 'start-elsewhere') return failover.nodes;
  // HA also moves a guest that is to stay stopped, and one that waits for a node as soon as there is one.
  const stays = failover?.will === 'not-start' && !['not-wanted', 'no-node'].includes(failover.because);
  return stays ? [] : jobs.map(({ target }) => target);
}

function beforeFailover(guest: Guest, own: readonly ReplicationJob[], hosts: readonly string[]): UnjudgedCopy {
  const jobs = own.filter(({ target }) => hosts.includes(target));
  const leaves = hosts.length > 0;
  return { guest, node: guest.node, hosts, jobs, seen: leaves ? 'untouched' : 'in-use', mayHaveLostChanges: leaves };
}

function judgeRuns(
  states: readonly (ReplicationState | undefined)[],
  isMoving: boolean,
  isNodeOnline: boolean,
): OldCopy['seen'] {
  if (isNodeOnline && (isMoving || states.some((state) => state?.running))) return 'being-written';
  if (states.some((state) => state?.lastGoodRun)) return 'overwritten';
  if (states.includes(undefined)) return 'unreported';
  return states.some((state) => failedWhileSending(state?.error)) ? 'failed-run' : 'untouched';
}

/** A run that fails earlier, as it does while its target is away, has written nothing there. */
export const failedWhileSending = (error = ''): boolean => /\bpvesm (export|import)\b/.test(error);
