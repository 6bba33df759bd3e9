import { cachePerObject } from '../../../src/core/basics/cache-per-object.ts';
import { DAY, toMs, toSeconds } from '../../../src/core/basics/time-units.ts';
import { changesOfPlan } from '../../../src/core/changes/step-changes.ts';
import type { CardText } from '../../../src/core/chat/card.ts';
import type { ClusterReader, GuestDetail, Volume } from '../../../src/core/cluster/cluster.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { membersOfPlan } from '../../../src/core/plans/members.ts';
import type { RequestRecord } from '../../../src/core/plans/request.ts';
import { judgeDiskReplication } from '../../../src/core/pve/copied-disks.ts';
import { isAttachedDisk } from '../../../src/core/pve/volumes.ts';
import { cardText, commandText } from '../../../src/core/text/card-text.ts';
import { listAtMost } from '../../../src/core/text/format.ts';
import { readLastDrain } from '../../node/drain/last-drain.ts';
import { type HiddenSnapshot, hiddenSnapshots } from '../../snapshot/on-node/zfs-snapshots.ts';
import { type DisksOnNode, readDisksOnNode } from '../disks-on-node.ts';
import { NO_OBJECTION, obstacleVerdict, type PlacementVerdict } from '../placement/verdict.ts';
import type { MigrationFacts, OutsideSnapshot } from './facts.ts';
import { migratesLive } from './live.ts';

/**
 * QEMU mirrors the local disks of a running VM, and Proxmox then destroys the old volumes with all their snapshots. A
 * replicated disk, or that of a stopped guest, is sent with them (qemu-server 9.2 and pve-storage 9.1, source).
 */

type Facts = Pick<MigrationFacts, 'jobs' | 'storages'>;
export type SnapshotContext = Pick<PlanContext, 'reader' | 'everything' | 'nodes' | 'records' | 'clock' | 'approved'>;

/** Returns their keys. The TPM's state is never mirrored. Without `target`, any replica of the VM counts. */
export function mirroredZfsDisks(guest: GuestDetail, target: string | undefined, { jobs, storages }: Facts): string[] {
  if (!migratesLive(guest)) return [];
  const hasReplica = jobs.some((job) => job.guest === guest.vmid && job.target === (target ?? job.target));
  const localPools = storages.get(guest.node)?.filter(({ type, shared }) => type === 'zfspool' && !shared) ?? [];
  return guest.volumes
    .filter((disk) => isAttachedDisk(disk) && !disk.key.startsWith('tpmstate') && !(hasReplica && disk.replicate))
    .filter(({ storage }) => localPools.some(({ id }) => id === storage))
    .map(({ key }) => key);
}

/** The planner and several checks need the same answer of the node. */
const readingsOf = cachePerObject((_: ClusterReader) => new Map<number, Promise<DisksOnNode>>());

/** Resolves undefined where they cannot be seen. A replicated VM moves live only to a replica, so that is assumed. */
export async function readOutsideSnapshots(
  guest: GuestDetail,
  facts: Facts & Pick<MigrationFacts, 'emptied'>,
  context: SnapshotContext,
): Promise<readonly OutsideSnapshot[] | undefined> {
  if (mirroredZfsDisks(guest, undefined, facts).length === 0) return [];
  const { everything: reader, nodes, approved } = context;
  const readings = readingsOf(reader);
  const reading = readings.get(guest.vmid) ?? readDisksOnNode(guest, { reader, nodes }, () => false);
  readings.set(guest.vmid, reading);
  const disks = await reading;
  if (disks.kind !== 'seen') return undefined;
  const snapshots = hiddenSnapshots(disks.zfs).filter((snapshot) => !isLeftByProxmox(snapshot));
  const drains = snapshots.some(isMadeByTimer) ? await readDrainsThatMoved(guest, facts, context) : [];
  const requests = approved ? [approved, ...drains] : drains;
  return snapshots.map((snapshot) => ({
    ...snapshot,
    isExpendable: isMadeByTimer(snapshot) && requests.some((one) => cameAfterApproval(snapshot, guest.vmid, one)),
  }));
}

const isLeftByProxmox = ({ kind, name }: HiddenSnapshot): boolean => kind === 'replication' || name === '__migration__';

/** Knows the names that sanoid, syncoid, zfs-auto-snapshot, pyznap, zrepl, proxmox-autosnap and znapzend give. */
const isMadeByTimer = ({ kind, name }: HiddenSnapshot): boolean =>
  kind === 'autosnap' || /^(autosnap_|syncoid_|zfs-auto-snap|pyznap_|zrepl_|\d{4}-\d\d-\d\d-\d{6}$)/.test(name);

/** A drain that has stopped halfway leaves no record of its node, so it counts for a day. After that, the VM has settled. */
async function readDrainsThatMoved(
  { vmid, node }: GuestDetail,
  { emptied }: Pick<MigrationFacts, 'emptied'>,
  context: SnapshotContext,
): Promise<readonly RequestRecord[]> {
  const drains = await readDrainsByNode(context);
  const isRecent = ({ endedAt = 0 }: RequestRecord) => context.clock.now() - endedAt < toMs(DAY);
  return drains
    .filter(({ home }) => home !== node)
    .flatMap(({ home, runs }) => runs.filter((run) => emptied.has(home) || isRecent(run)))
    .filter(({ plan }) => changesOfPlan(plan).some((change) => change.kind === 'move' && change.vmid === vmid));
}

const readDrainsByNode = cachePerObject(async (context: SnapshotContext) => {
  const nodes = await context.everything.nodes();
  return Promise.all(nodes.map(async ({ name }) => ({ home: name, runs: (await readLastDrain(name, context)).runs })));
});

function cameAfterApproval({ taken }: HiddenSnapshot, vmid: number, request: RequestRecord): boolean {
  const { createdAt, plan, state, votes } = request;
  const approvedAt = Math.max(createdAt, ...votes.map(({ at }) => at));
  if (toMs(taken) >= approvedAt) return true;
  // The node's clock may differ from ours. A snapshot that neither the plan nor its last check has found is new anyway.
  const hadNone = membersOfPlan(plan).some((member) => member.plan.withoutZfsSnapshots?.includes(vmid));
  const isBeforeLastCheck = state === 'approved';
  return hadNone && !(isBeforeLastCheck && taken >= Math.floor(toSeconds(createdAt)));
}

/** Lists what a move to `target` would delete, newest first. */
export function snapshotsLostByMove(
  guest: GuestDetail,
  target: string | undefined,
  facts: MigrationFacts,
): readonly OutsideSnapshot[] {
  const { outsideSnapshots = [] } = facts;
  if (outsideSnapshots.length === 0) return [];
  const mirrored = mirroredZfsDisks(guest, target, facts);
  return outsideSnapshots.filter(({ roles }) => roles.some((role) => mirrored.includes(role)));
}

export function checkZfsSnapshots(
  guest: GuestDetail,
  target: string | undefined,
  facts: MigrationFacts,
): PlacementVerdict {
  const lost = snapshotsLostByMove(guest, target, facts).filter(({ isExpendable }) => !isExpendable);
  if (lost.length === 0) return NO_OBJECTION;
  const names = lost.map(({ name }) => name);
  const why = `A live migration would delete its ZFS snapshots made outside Proxmox (${listAtMost(names, 2)})`;
  return obstacleVerdict('zfs-snapshots', why, adviceToKeepSnapshots(guest, target, facts));
}

function adviceToKeepSnapshots(guest: GuestDetail, target: string | undefined, facts: MigrationFacts): CardText {
  const { node, vmid, volumes } = guest;
  const whileOff = cardText`move it while it is off: ${commandText('vm shutdown', { vmid })}`;
  const replicationOf = (disk: Volume) =>
    judgeDiskReplication(
      disk,
      facts.storages.get(node)?.find(({ id }) => id === disk.storage),
    );
  const disks = volumes.filter(isAttachedDisk);
  if (target === undefined || disks.some((disk) => replicationOf(disk) === 'fails-job')) return whileOff;
  const onDisks = snapshotsLostByMove(guest, target, facts).flatMap(({ roles }) => roles);
  const leftOut = disks.filter(({ key, replicate }) => !replicate && onDisks.includes(key)).map(({ key }) => key);
  if (leftOut.length > 0)
    return cardText`to keep them, untick Skip replication for ${leftOut.join(', ')} in Proxmox and replicate the VM, or ${whileOff}`;
  return cardText`to keep them, replicate it first: ${commandText('replication add', { vmid, target })}, or ${whileOff}`;
}
