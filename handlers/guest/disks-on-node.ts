import type { ClusterReader, Guest, Snapshot, Storage, Volume } from '../../src/core/cluster/cluster.ts';
import type { PlanContext } from '../../src/core/commands/command.ts';
import { readLocalDisks } from '../../src/core/ha/old-copies.ts';
import type { ZfsSnapshots } from '../../src/core/node-program/nodes.ts';
import { isAttachedDisk } from '../../src/core/pve/volumes.ts';
import { findListedZfsVolume, parseZfsVolid } from '../../src/core/pve/zfs-volumes.ts';
import { attempt } from '../cluster/reading/attempt.ts';

/**
 * This file compares a guest's config with its ZFS volumes on a node. The config reaches all nodes at once, and the
 * disks only with the next replication, so after a failover each can have snapshots that the other lacks.
 */

/** The config has this snapshot, and the node has none or only a part of it. */
export interface MissingSnapshot {
  readonly name: string;
  readonly lacking: readonly Volume[];
  /** Of those, these volumes do not exist at all, as its saved memory. A replication that needs one fails. */
  readonly absent: readonly Volume[];
}

/** The kind is `none` where the node cannot be asked, or has none of the guest's disks on ZFS. */
type ZfsReading =
  | { readonly kind: 'seen'; readonly zfs: ZfsSnapshots }
  | { readonly kind: 'failed'; readonly why: string }
  | { readonly kind: 'none' };

/** Unless ZFS was seen, `missing` has only the snapshots with an absent volume, which the API shows too. */
export type DisksOnNode = ZfsReading & { readonly missing: readonly MissingSnapshot[] };

type Context = Pick<PlanContext, 'nodes'> & { readonly reader: ClusterReader };

/** Each snapshot that is compared costs a read of its config, so `concerns` may leave some out. */
export async function readDisksOnNode(
  guest: Guest,
  context: Context,
  concerns: (snapshot: Snapshot, zfs?: ZfsSnapshots) => boolean = () => true,
): Promise<DisksOnNode> {
  const { reader } = context;
  const found = await attempt(async () => {
    // The config is read first: a snapshot that is made meanwhile must not seem to be missing.
    const [{ volumes }, { all }] = await Promise.all([reader.guestDetail(guest), reader.snapshots(guest)]);
    const reading = await readZfs(guest, volumes, all, context);
    const zfs = reading.kind === 'seen' ? reading.zfs : undefined;
    const names = all.filter((one) => one.usable && concerns(one, zfs)).map(({ name }) => name);
    const inSnapshots = await reader.snapshotVolumes(guest, names);
    const detached = inSnapshots.filter(({ volid }) => !volumes.some((current) => current.volid === volid));
    if ((zfs ? inSnapshots : detached).length === 0) return { ...reading, missing: [] };
    const storages = await reader.storages(guest.node);
    if (zfs) return { ...reading, missing: findMissingSnapshots(inSnapshots, zfs, storages) };
    // Proxmox gives an empty list to a token that may not see disks.
    const listed = await readLocalDisks(guest, reader);
    const isAbsent = ({ volid }: Volume) => listed.length > 0 && !listed.some((one) => nameOf(one) === nameOf(volid));
    return { ...reading, missing: bySnapshot(onZfs(detached, storages, guest.vmid).filter(isAbsent), isAbsent) };
  });
  return 'failed' in found ? { kind: 'failed', why: found.failed, missing: [] } : found.value;
}

/** The node program knows `role` and `hidden` only for its own containers, so both are taken from the config. */
async function readZfs(
  { node, vmid }: Guest,
  volumes: readonly Volume[],
  known: readonly Snapshot[],
  { nodes }: Context,
): Promise<ZfsReading> {
  if (!nodes.has(node)) return { kind: 'none' };
  const answer = await attempt(() => nodes.zfsSnapshots(node, vmid));
  if ('failed' in answer) return { kind: 'failed', why: answer.failed };
  const zfs = answer.value;
  if (zfs.volumes.length === 0) return { kind: 'none' };
  const snapshots = zfs.snapshots.map((one) => ({ ...one, hidden: !known.some(({ name }) => name === one.name) }));
  return { kind: 'seen', zfs: withRoles({ ...zfs, snapshots }, volumes) };
}

/** A data set that is one of these disks gets its key as its role. */
export function withRoles(zfs: ZfsSnapshots, volumes: readonly Volume[]): ZfsSnapshots {
  const roles = new Map(
    volumes.filter(isSnapshotted).map(({ key, volid }) => [findListedZfsVolume(volid, zfs)?.dataset, key]),
  );
  const withRole = <T extends { dataset: string; role: string }>(one: T) => ({
    ...one,
    role: roles.get(one.dataset) ?? one.role,
  });
  return { ...zfs, volumes: zfs.volumes.map(withRole), snapshots: zfs.snapshots.map(withRole) };
}

/** `inSnapshots` are the volumes that the config names in each snapshot. The node need not be the guest's own. */
export function findMissingSnapshots(
  inSnapshots: readonly Volume[],
  zfs: ZfsSnapshots,
  storages: readonly Storage[],
): readonly MissingSnapshot[] {
  const datasetsOf = ({ volid }: Volume) => {
    const exact = findListedZfsVolume(volid, zfs);
    // Two storages may name one pool. In doubt, nothing is missing.
    return (exact ? [exact] : zfs.volumes.filter(({ volume }) => volume === nameOf(volid))).map(
      ({ dataset }) => dataset,
    );
  };
  const isAbsent = (volume: Volume) => datasetsOf(volume).length === 0;
  const lacksSnapshot = (volume: Volume) => {
    if (volume.key === 'vmstate') return isAbsent(volume);
    return !zfs.snapshots.some(({ name, dataset }) => name === volume.snapshot && datasetsOf(volume).includes(dataset));
  };
  return bySnapshot(onZfs(inSnapshots, storages, zfs.vmid).filter(lacksSnapshot), isAbsent);
}

const nameOf = (volid: string) => parseZfsVolid(volid)?.volume;

/** The snapshot of a backup leaves out what is not backed up. */
const isSnapshotted = (disk: Volume): boolean =>
  isAttachedDisk(disk) && !(disk.snapshot === 'vzdump' && disk.notBackedUp);

/** Nothing is known of a storage that is not active, or of a volume with the number of another guest. */
function onZfs(volumes: readonly Volume[], storages: readonly Storage[], vmid: number): readonly Volume[] {
  const ids = storages.filter(({ type, active }) => type === 'zfspool' && active).map(({ id }) => id);
  return volumes.filter((one) => isSnapshotted(one) && one.owner === vmid && ids.includes(one.storage ?? ''));
}

function bySnapshot(all: readonly Volume[], isAbsent: (volume: Volume) => boolean): readonly MissingSnapshot[] {
  const groups = Map.groupBy(all, ({ snapshot = '' }) => snapshot);
  return [...groups].map(([name, lacking]) => ({ name, lacking, absent: lacking.filter(isAbsent) }));
}

export const blocksReplication = ({ absent }: MissingSnapshot): boolean => absent.some(({ replicate }) => replicate);

export function describeMissingSnapshot({ name, lacking }: MissingSnapshot, node: string): string {
  const parts = lacking.map(({ key }) => (key === 'vmstate' ? 'saved memory' : key)).join(', ');
  return `Snapshot ${name} is in the config, but not on the disks of ${node} (${parts})`;
}
