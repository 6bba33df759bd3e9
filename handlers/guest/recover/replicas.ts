import { isCopyOfReplacedDisks } from '../../../src/core/backups/replaced-disks.ts';
import { toSeconds } from '../../../src/core/basics/time-units.ts';
import type { Guest, Node, ReplicationJob, Storage } from '../../../src/core/cluster/cluster.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { Failed, type RefusalText, throwRefusal } from '../../../src/core/failure.ts';
import type { LostGuest, LostGuestArgs, ZfsSnapshot } from '../../../src/core/node-program/nodes.ts';
import type { PlanDanger } from '../../../src/core/plans/plan.ts';
import { systemDiskOf } from '../../../src/core/pve/copied-disks.ts';
import { parseSnapshotVolumes } from '../../../src/core/pve/guest-config.ts';
import { isArm } from '../../../src/core/pve/processors.ts';
import { isAttachedDisk } from '../../../src/core/pve/volumes.ts';
import { copiedDisks, diskCopyStatusOf } from '../../../src/core/systems/zfs-copies.ts';
import { asCode, cardText } from '../../../src/core/text/card-text.ts';
import { asOptional, involve } from '../../../src/core/waiting/bystanders.ts';
import { scoreBackupHarm } from '../../backup/losses/harm-by-node.ts';
import { readEmptiedNodes } from '../../node/drain/emptied-nodes.ts';
import { requireNode, requireNodeOnline } from '../../operations/preconditions.ts';
import { findMissingSnapshots } from '../disks-on-node.ts';
import { freeMemoryOf } from '../placement/hardware.ts';
import { obstacleKind } from '../placement/verdict.ts';
import { linesToStart, lineToSetDisksAside } from './by-hand.ts';
import { checkCanBeRecoveredOn, memoryOfLostGuest, setupOfLostGuest } from './guest-config.ts';
import type { ClaimOnNode } from './restore-place.ts';

/** This file reads what other nodes have of a guest whose node is off, and chooses the copy to start from. */

export interface GuestReplica {
  readonly node: string;
  readonly guest: LostGuest;
  /**
   * When the oldest of its disks was replicated there, in epoch seconds. It is undefined if all are on shared storage.
   */
  readonly taken?: number;
  /** The last replication ended half way: its disks are of different times. */
  readonly uneven: boolean;
  /** Disks that this node lacks: then the guest cannot start there. */
  readonly missing: readonly string[];
  /** Snapshots of the config that never reached this node. */
  readonly lostSnapshots: readonly string[];
}

export async function readReplicaOn(node: string, lost: LostGuestArgs, context: PlanContext): Promise<GuestReplica> {
  const { nodes, everything } = context;
  const [guest, answer, reported] = await Promise.all([
    nodes.lostGuest(node, lost),
    Promise.allSettled([nodes.zfsSnapshots(node, lost.vmid)]),
    everything.storages(node),
  ]);
  const zfs = snapshotsThatMatter(answer[0], guest, reported);
  // No copy stands in for a disk on a shared storage, so that storage itself must answer.
  const shared = disksOf(guest).flatMap(({ storage }) => (isShared(reported, storage) ? storage : []));
  const storages = await everything.storages(node, shared);
  const disks = await findDisksThatNeedCopy(guest, lost.vmid, storages, (id) => everything.contents(node, id));
  const replaced = await everything.replacedDisks?.();
  const ofPresentDisks = (zfs?.snapshots ?? []).filter(
    ({ taken }) => !isCopyOfReplacedDisks(replaced, lost.vmid, taken),
  );
  const groups = matchCopies(disks, ofPresentDisks);
  const copies = groups.flatMap((group) => group.copies);
  const inSnapshots = (guest.snapshots ?? []).flatMap((snapshot) =>
    parseSnapshotVolumes(snapshot.name, snapshot.disks),
  );
  return {
    node,
    guest,
    taken: oldestReplicationTime(copies),
    uneven: new Set(copies.map(({ name }) => name)).size > 1,
    missing: groups.flatMap((group) => missingDisks(group.keys, group.copies.length)),
    lostSnapshots: zfs ? findMissingSnapshots(inSnapshots, zfs, storages).map(({ name }) => name) : [],
  };
}

/** A node may lack the tools of ZFS. That matters only for a guest with a disk there. */
function snapshotsThatMatter(answer: PromiseSettledResult<ZfsAnswer>, guest: LostGuest, storages: readonly Storage[]) {
  if (answer.status === 'fulfilled') return answer.value;
  const isOnZfs = (disk: Disk) => storages.some(({ id, type }) => id === disk.storage && type === 'zfspool');
  if (!(answer.reason instanceof Failed) || disksOf(guest).some(isOnZfs)) throw answer.reason;
  return undefined;
}

type ZfsAnswer = Awaited<ReturnType<PlanContext['nodes']['zfsSnapshots']>>;

type Disk = ReturnType<typeof disksOf>[number];

/** Leaves out the disks that the node has itself. */
async function findDisksThatNeedCopy(
  guest: LostGuest,
  vmid: number,
  storages: readonly Storage[],
  listVolumes: (storage: string) => Promise<readonly { readonly volid: string }[]>,
): Promise<Disk[]> {
  const local = disksOf(guest).filter(({ storage }) => !isShared(storages, storage));
  // Proxmox does not replicate a disk with another guest's number, so only its storage can say whether it is here.
  const foreign = local.filter(({ owner = vmid }) => owner !== vmid);
  const holders = storages.filter(({ id, active }) => active && foreign.some(({ storage }) => storage === id));
  const listed = (await Promise.all(holders.map(({ id }) => listVolumes(id)))).flat();
  const present = foreign.filter((disk) => listed.some(({ volid }) => volid === disk.volid));
  return local.filter((disk) => !present.includes(disk));
}

/**
 * Gives the disks of each name the last replications of that name. Each storage numbers its disks by itself, so where
 * the node reports no storages, several disks may share a name, and each needs a copy.
 */
function matchCopies(disks: readonly Disk[], snapshots: readonly ZfsSnapshot[]) {
  const reportsStorages = snapshots.every(({ storage }) => storage !== undefined);
  const nameOf = ({ storage, volume }: VolumeName) => (reportsStorages ? `${storage ?? ''}:${volume}` : volume);
  return [...Map.groupBy(disks, nameOf)].map(([name, same]) => ({
    keys: same.map(({ key }) => key),
    copies: lastReplications(snapshots.filter((snapshot) => nameOf(snapshot) === name)),
  }));
}

/** Where only some disks of one name have a copy, nobody can tell which of them lacks it. */
function missingDisks(keys: readonly string[], copyCount: number): readonly string[] {
  if (copyCount >= keys.length) return [];
  if (copyCount === 0) return keys;
  return [keys.join(' or ')];
}

const isShared = (storages: readonly Storage[], id: string): boolean =>
  storages.some((storage) => storage.id === id && storage.shared && storage.active);

type VolumeName = Pick<ZfsSnapshot, 'storage' | 'volume'>;

/** Returns the last replication of each data set. A data set without any is somebody's leftover, and not a copy. */
function lastReplications(snapshots: readonly ZfsSnapshot[]): readonly ZfsSnapshot[] {
  const replications = snapshots.filter((snapshot) => snapshot.class === 'replication');
  return [...Map.groupBy(replications, ({ dataset }) => dataset).values()].map((group) => group.at(-1)!);
}

/** When the oldest of these data sets was last replicated, in epoch seconds. */
export function oldestReplicationTime(snapshots: readonly ZfsSnapshot[]): number | undefined {
  const times = lastReplications(snapshots).map(({ taken }) => taken);
  return times.length > 0 ? Math.min(...times) : undefined;
}

/** Media in a drive are no disks, and a folder of the node has no storage. `volume` is the name that ZFS has. */
function disksOf(guest: LostGuest) {
  return setupOfLostGuest(guest).volumes.flatMap(({ key, storage, volid, owner }) => {
    if (storage === undefined || !isAttachedDisk({ key, volid })) return [];
    return [{ key, storage, volid, owner, volume: volid.split(/[:/]/).at(-1)! }];
  });
}

/** No node that could be read has all disks of the guest. */
export interface NoCopy {
  /** Why not, and what a person can do. */
  readonly refusal: RefusalText;
  /** The advice of the refusal leads to data that may be newer than any backup. */
  readonly hasOtherWay: boolean;
  readonly isReplicated: boolean;
  /** The dangers of passing over such data. */
  readonly newer: readonly PlanDanger[];
}

/** Lists the nodes that are up, or only the one that was named. */
export function possibleTargets({ node: from }: Guest, wanted: string | undefined, nodes: readonly Node[]): string[] {
  if (wanted === undefined) return nodes.filter((node) => node.online).map(({ name }) => name);
  const named = requireNode(nodes, wanted, 'target');
  requireNodeOnline(
    named,
    nodes.filter(({ name }) => name !== from),
    'target',
  );
  return [named.name];
}

/** Returns the copy to start from, and the risk that another one is newer. */
export async function chooseCopy(
  guest: Guest,
  wanted: string | undefined,
  jobs: readonly ReplicationJob[],
  nodes: readonly Node[],
  context: PlanContext<{ readonly to: string }>,
): Promise<{ readonly copy: GuestReplica; readonly newer: readonly PlanDanger[] } | NoCopy> {
  const { node: from } = guest;
  const targets = possibleTargets(guest, wanted, nodes);
  const up = nodes.filter((node) => node.online).map(({ name }) => name);
  const replicas = jobs.map(({ target }) => target).filter((name) => up.includes(name));
  const candidates = [...new Set(wanted === undefined && replicas.length > 0 ? replicas : targets)].sort();
  if (!candidates.some((name) => context.nodes.has(name))) refuseWithoutSsh(guest, jobs, candidates);
  // A node that people have approved is waited for, however slow it is.
  if (context.previous) involve([context.previous.intent.to]);
  const copies = await readCopies([...new Set([...candidates, ...replicas])], candidates, guest, context);
  const possible = copies.filter(({ node }) => candidates.includes(node));
  const complete = possible.filter(({ missing }) => missing.length === 0);
  const best = await chooseBestReplica(guest, complete, copies, context);
  if (best) return { copy: best, newer: newerCopyDangers(best, copies, jobs, from) };
  const lacking = describeNoCopy(guest, possible, context);
  // A replica on another node is not passed over for a backup because somebody has named this one.
  if (copies.some(({ missing }) => missing.length === 0)) throwRefusal('conflict', lacking.refusal);
  const unread = jobs
    .map(({ target }) => target)
    .filter((name) => name !== from && !copies.some(({ node }) => node === name));
  const says = [...new Set(unread)].map((name) => `${name} may have a newer copy: it cannot be checked now.`);
  if (lacking.hasOtherWay && lacking.newerData) says.push(lacking.newerData);
  return {
    ...lacking,
    isReplicated: jobs.length > 0,
    newer: says.length > 0 ? [{ code: 'newer-copy', says: says.join(' ') }] : [],
  };
}

function describeNoCopy(guest: Guest, possible: readonly GuestReplica[], context: PlanContext) {
  const { node: from } = guest;
  const zfsCopy = diskCopyStatusOf(copiedDisks(guest, context.copies), toSeconds(context.clock.now()));
  if (zfsCopy) {
    const refusal: RefusalText = {
      why: `The bot starts only replicas of Proxmox, and this guest has none. By zfs send: ${zfsCopy.says}`,
      next: cardText`bring ${from} back; if that is impossible, ${asCode('{root}recovery plan')} says what to type`,
      needs: [from],
      otherwise: cardText`${asCode('{root}recovery plan')} says what to type.`,
    };
    // The plan of a restore compares that copy with its backup.
    return { refusal, hasOtherWay: true, newerData: undefined };
  }
  const lacks = possible.map(({ node, missing }) => `${node} lacks ${missing.join(', ')}`);
  const why = `No other node has a copy of all its disks: ${lacks.join('; ')}`;
  const partial = possible.toSorted((a, b) => a.missing.length - b.missing.length).find(mayLackOnlyData);
  if (partial) {
    const keys = partial.missing.join(' and ');
    const line = asCode(lineToSetDisksAside(guest, partial.missing));
    const refusal: RefusalText = {
      why: `${why}. That data stays on ${from}, where the next replication may delete it`,
      next: cardText`if the guest can run without ${keys}, recover it again after typing this on ${partial.node}: ${line}. Otherwise look for a backup that has this data: ${asCode('{root}backup list')}`,
    };
    return {
      refusal,
      hasOtherWay: true,
      newerData: `${partial.node} may have newer data of its disks, apart from ${keys}.`,
    };
  }
  const refusal: RefusalText = {
    why,
    next: cardText`bring ${from} back; if that is impossible, restore its last backup: ${asCode('{root}backup list')}`,
    needs: [from],
    otherwise: cardText`You can restore its last backup: ${asCode('{root}backup list')}`,
  };
  return { refusal, hasOtherWay: false, newerData: '' };
}

/** Only a person knows whether a guest may run without a disk, such as one that was added since the last replication. */
function mayLackOnlyData({ guest, missing }: GuestReplica): boolean {
  const isPlainDisk = (key: string) => /^(mp|scsi|virtio|sata|ide)\d+$/.test(key);
  const system = systemDiskOf(setupOfLostGuest(guest));
  // Without a boot order, it is unknown which disk a VM starts from.
  if (!system || (system.key !== 'rootfs' && guest.config['boot'] === undefined)) return false;
  return missing.every((key) => isPlainDisk(key) && key !== system.key);
}

/**
 * Chooses among the `candidates`, in this order: fewest lasting obstacles, x86-64 before ARM, a node that is not being
 * emptied, the newest copy, fewest obstacles of any kind, the approved node, memory left beside the earlier guests of the
 * request, and least harm to its backups. An obstacle refuses that node only if another one has the same data, or newer,
 * and can run the guest. `copies` are all that were read.
 */
async function chooseBestReplica(
  guest: Guest,
  candidates: readonly GuestReplica[],
  copies: readonly GuestReplica[],
  context: PlanContext<{ readonly to: string }>,
): Promise<GuestReplica | undefined> {
  const { everything, nodes } = context;
  const [first] = candidates;
  if (!first) return undefined;
  const all = await everything.nodes();
  const up = all.filter(({ name, online }) => online && nodes.has(name)).map(({ name }) => name);
  const [verdicts, emptied, harm] = await Promise.all([
    checkCanBeRecoveredOn(up, guest, first.guest, everything),
    readEmptiedNodes(context),
    candidates.length > 1 ? scoreBackupHarm([guest], context) : undefined,
  ]);
  const harmOn = (node: string) => harm?.get(guest.vmid)?.get(node) ?? 0;
  const obstaclesOn = (node: string) => verdicts.get(node)?.against ?? [];
  // The plan empties a CD drive, so an ISO image is not worth an older copy.
  const countLasting = (node: string) => obstaclesOn(node).filter((one) => obstacleKind(one) !== 'medium').length;
  const approved = context.previous?.intent.to;
  const bytes = memoryOfLostGuest(guest, first.guest);
  const choose = async (earlier: readonly ClaimOnNode[]) => {
    const needed = (node: string) => earlier.reduce((sum, one) => sum + (one.node === node ? one.memory : 0), bytes);
    const isFull = (node: string) => all.some((one) => one.name === node && needed(node) > freeMemoryOf(one));
    const [copy = first] = candidates.toSorted(
      (a, b) =>
        countLasting(a.node) - countLasting(b.node) ||
        Number(isArm(all, a.node)) - Number(isArm(all, b.node)) ||
        Number(emptied.has(a.node)) - Number(emptied.has(b.node)) ||
        (b.taken ?? 0) - (a.taken ?? 0) ||
        obstaclesOn(a.node).length - obstaclesOn(b.node).length ||
        Number(b.node === approved) - Number(a.node === approved) ||
        Number(isFull(a.node)) - Number(isFull(b.node)) ||
        harmOn(a.node) - harmOn(b.node),
    );
    return { node: copy.node, memory: bytes, disks: [] };
  };
  const claim = await (context.joint?.inTurn<ClaimOnNode>(choose) ?? choose([]));
  const best = candidates.find(({ node }) => node === claim.node) ?? first;
  const { taken } = best;
  const hasSameData = (node: string) =>
    taken === undefined ||
    copies.some((copy) => copy.node === node && copy.missing.length === 0 && (copy.taken ?? 0) >= taken);
  const better = up.filter((node) => hasSameData(node) && obstaclesOn(node).length === 0 && !emptied.has(node));
  if (countLasting(best.node) === 0 || better.length === 0) return best;
  return throwRefusal('conflict', {
    why: obstaclesOn(best.node)
      .map(({ why }) => why)
      .join('\n'),
    next: `choose ${better.map((node) => `target:${node}`).join(' or ')}`,
  });
}

/**
 * A node that cannot be read does not prevent a start from another one. It throws if none of `required` can be read.
 */
async function readCopies(
  nodes: readonly string[],
  required: readonly string[],
  { node: from, vmid, type }: Guest,
  context: PlanContext,
): Promise<readonly GuestReplica[]> {
  const copies: GuestReplica[] = [];
  const failures: Failed[] = [];
  const reached = nodes.filter((name) => context.nodes.has(name));
  // With a single node to start from, that one is no bystander.
  if (required.length === 1) involve(required);
  await Promise.all(
    reached.map(async (name) => {
      try {
        copies.push(await asOptional(() => readReplicaOn(name, { vmid, type, from }, context)));
      } catch (error) {
        if (!(error instanceof Failed)) throw error;
        if (required.includes(name)) failures.push(error);
      }
    }),
  );
  if (failures[0] && !copies.some(({ node }) => required.includes(node))) throw failures[0];
  return copies.sort((a, b) => a.node.localeCompare(b.node, 'en'));
}

/** Shared disks have one state. Of replicas, another node may have a newer one, and may be off or unread. */
function newerCopyDangers(
  { node, taken }: GuestReplica,
  copies: readonly GuestReplica[],
  jobs: readonly ReplicationJob[],
  from: string,
): readonly PlanDanger[] {
  if (taken === undefined) return [];
  const others = [...new Set(jobs.map(({ target }) => target))].filter((name) => name !== node && name !== from).sort();
  const says = others.flatMap((name) => {
    const other = copies.find((copy) => copy.node === name);
    if (!other) return [`${name} may have a newer copy: it cannot be checked now.`];
    const isNewer = other.missing.length === 0 && (other.taken ?? 0) > taken;
    return isNewer ? [`${name} has a newer copy.`] : [];
  });
  if (says.length === 0) return [];
  return [{ code: 'newer-copy', says: says.join(' ') }];
}

function refuseWithoutSsh(
  { node, vmid, type }: Guest,
  jobs: readonly ReplicationJob[],
  candidates: readonly string[],
): never {
  const to = candidates[0] ?? 'the other node';
  const why = `The bot has no node account on ${candidates.join(' or ') || 'any node that is up'}, and Proxmox has no API call for this`;
  if (jobs.some((job) => job.target === to && job.lastSeenWithReplacedDisks))
    throwRefusal('unavailable', {
      why: `${why}. The copy on ${to} is from before the guest was restored`,
      next: cardText`${asCode('{root}recovery plan')} says what to type`,
    });
  const lines = linesToStart({ vmid, type, from: node, to, jobs: jobs.map(({ id }) => id) });
  return throwRefusal('unavailable', {
    why,
    next: cardText`if you have seen that ${node} is off, on ${to}: ${asCode(lines.join(' && '))}`,
  });
}
