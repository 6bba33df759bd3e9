import type { GuestDetail, ReplicationJob, Storage, Volume } from '../../../src/core/cluster.ts';
import { isMedium } from '../../../src/core/pve/volumes.ts';
import { size } from '../../../src/core/text/format.ts';
import { byVolume } from '../fit/storages.ts';
import { doubt, FINE, type Obstacle, obstacle, together, type Verdict } from '../fit/verdict.ts';
import { commandToCopy } from '../replication-state.ts';
import type { Surroundings as Around, Place } from './parts.ts';

/** What becomes of the disks when a guest moves (pve-container 6.1 and qemu-server 9.2, source). */

type Disks = Omit<Place, 'node' | 'free' | 'backupHarm'>;

export const NO_DISKS: Disks = { ...FINE, copies: 0, into: new Map(), isOpenEnded: false, untold: [] };

/** Storages whose disks can be copied to another node. */
const COPIED = new Set(['dir', 'btrfs', 'zfspool', 'lvm', 'lvmthin']);

export function disksToMove(guest: GuestDetail, node: string, around: Around): Disks {
  const [here, there] = [around.storages.get(guest.node), around.storages.get(node)];
  if (!here || !there) {
    const next = "try again; if it stays so, the bot's token needs Datastore.Audit there";
    const why = `The storages of ${here ? node : guest.node} cannot be read now`;
    return { ...NO_DISKS, ...obstacle('unread', why, next) };
  }
  const replica = around.jobs.find((job) => job.guest === guest.vmid && job.target === node && !job.removing);
  const synced = around.states?.some(({ id, lastSync }) => id === replica?.id && lastSync > 0);
  const isLocal = ({ storage }: Volume) => storage !== undefined && !here.find(({ id }) => id === storage)?.shared;
  const volumes = volumesOf(guest);
  const local = volumes.filter(isLocal);
  const disks = local.filter(({ volid }) => !isMedium(volid));
  const isReplicated = ({ replicate, storage }: Volume) =>
    replica !== undefined && replicate && here.find(({ id }) => id === storage)?.type === 'zfspool';
  const unreplicated = disks.filter((disk) => !isReplicated(disk));
  const copied = (synced ? unreplicated : disks).map((disk) => ({ ...disk, holds: bytesIn(disk, guest, around) }));
  const into = new Map([...Map.groupBy(copied, ({ storage }) => storage ?? '')].map(([id, some]) => [id, sum(some)]));
  const untold = copied.filter(({ holds }) => holds === undefined).map(({ key }) => key);
  const inSnapshots = around.inSnapshots.filter((disk) => isLocal(disk) && !isMedium(disk.volid));
  const against = [
    ...byReplication(guest, node, around),
    ...(replica && !synced ? byNewerData(guest, replica, around) : []),
    ...bySnapshots(guest, unreplicated, here, around),
  ];
  return {
    ...together([
      ...volumes.map((volume) => byVolume(volume, { type: guest.type, from: guest.node }, node, around)),
      ...local.map(byMedium),
      ...[...disks, ...inSnapshots].map((disk) => byKind(disk, guest, here)),
      { against, risks: [] },
      ...byRoom(into, there, node),
      byUntoldSizes(untold, node),
    ]),
    ...(replica && synced ? { replica } : {}),
    copies: sum(copied),
    into,
    isOpenEnded: copied.some(({ bytes, unlimited, volid }) => unlimited || !(bytes ?? around.listedSizes.get(volid))),
    untold,
  };
}

/** Pending disks move along. One that is only asked for yet (`local-zfs:8`) belongs to nobody, and is made at the start. */
function volumesOf({ volumes, next }: GuestDetail): readonly Volume[] {
  const isNew = ({ volid, owner }: Volume) => owner !== undefined && !volumes.some((now) => now.volid === volid);
  return [...volumes, ...(next?.volumes.filter(isNew) ?? [])];
}

/** Its size; without one what its storage lists, or what a running container reports as used of its first disk. */
function bytesIn({ bytes, key, volid }: Volume, guest: GuestDetail, { listedSizes }: Around): number | undefined {
  const used = key === 'rootfs' && guest.status === 'running' ? guest.disk : undefined;
  return bytes ?? (Math.max(listedSizes.get(volid) ?? 0, used ?? 0) || undefined);
}

const sum = (disks: readonly { readonly holds: number | undefined }[]): number =>
  disks.reduce((total, { holds = 0 }) => total + holds, 0);

/** Proxmox does not look whether the other node has the same image. */
const byMedium = ({ key, volid }: Volume): Verdict =>
  volid.includes(':iso/')
    ? obstacle(`medium:${volid}`, `${volid} is in its drive ${key}`, `set ${key} to "no media" in Proxmox`)
    : FINE;

/** Proxmox finds all of this out only after it has shut a container down. */
function byKind({ key, storage, volid, base, owner }: Volume, guest: GuestDetail, here: readonly Storage[]): Verdict {
  const type = here.find(({ id }) => id === storage)?.type;
  if (type !== undefined && !COPIED.has(type)) {
    const why = `Disks on ${storage ?? 'its storage'} (${type}) cannot be copied to another node`;
    return obstacle(`kind:${storage ?? 'its storage'}`, why, 'move the disk to another storage first, in Proxmox');
  }
  if (base !== undefined) {
    const why = `${volid} is a linked clone, which needs the template on its node`;
    return obstacle('linked-clone', why, 'make a full clone of it in Proxmox');
  }
  if (owner === undefined || owner === guest.vmid) return FINE;
  const why = `Its ${key} is ${volid}, which belongs to the number ${owner}: Proxmox moves only a guest's own disks`;
  return obstacle('foreign-disk', why, 'move that disk to shared storage, or take it out, in Proxmox');
}

/**
 * A move to the target of a job runs that job, even a disabled one. Where it has not run from here yet, the target can have
 * changes that are nowhere else: after a failover those of the last minutes before it (Proxmox VE 9.2).
 */
function byNewerData({ node }: GuestDetail, job: ReplicationJob, { states }: Around): readonly Obstacle[] {
  const { id, target } = job;
  const why =
    states === undefined
      ? `${node} does not tell whether ${id} has run from there, so ${target} may have data that is nowhere else`
      : `${id} has not run from ${node} yet, so moving it there deletes what only ${target} has`;
  return [{ code: 'newer-data', why, next: `if nobody needs that, replicate it first: ${commandToCopy(job)}` }];
}

/** Proxmox moves a running VM that is replicated only to a replica, since its replication would fail from then on. */
function byReplication({ type, status, vmid }: GuestDetail, node: string, { jobs }: Around): readonly Obstacle[] {
  const own = jobs.filter(({ guest }) => guest === vmid);
  if (type === 'lxc' || own.length === 0) return [];
  if (own.some(({ target, removing }) => target === node && removing)) {
    const why = `Its replication to ${node} is being removed`;
    return [{ code: 'replica-going', why, next: 'try again in a few minutes' }];
  }
  if (status === 'stopped' || own.some(({ target }) => target === node)) return [];
  const replicas = own.map(({ target }) => target);
  return [
    {
      code: 'replicated-elsewhere',
      why: `While it runs, it can move only to its replica on ${replicas.join(' or ')}`,
      next: `replicate it first: {root}replication add vmid:${vmid} target:${node}`,
    },
  ];
}

/** `disks`: those that no replica holds. */
function bySnapshots(
  { type, status, vmid }: GuestDetail,
  disks: readonly Volume[],
  here: readonly Storage[],
  { inSnapshots }: Around,
): readonly Obstacle[] {
  const held = disks.filter(({ volid }) => inSnapshots.some((kept) => kept.volid === volid));
  if (held.length === 0) return [];
  const next = `delete its snapshots first: {root}snapshot list vmid:${vmid}`;
  if (type === 'qemu' && status !== 'stopped') {
    const why = 'It has snapshots. While it runs, it can take them along only to a replica';
    return [{ code: 'snapshots', why, next: `${next}, or shut it down` }];
  }
  const stuck = held.find(({ storage, volid }) => {
    const kind = here.find(({ id }) => id === storage)?.type ?? '';
    return !['zfspool', 'btrfs'].includes(kind) && !(type === 'qemu' && volid.endsWith('.qcow2'));
  });
  if (!stuck) return [];
  return [
    { code: 'snapshots', why: `It has snapshots on ${stuck.storage ?? 'its storage'}, which cannot be moved`, next },
  ];
}

function byRoom(into: Place['into'], there: readonly Storage[], node: string): readonly Verdict[] {
  return [...into].map(([storage, needs]) => {
    const free = there.find(({ id }) => id === storage)?.free;
    if (free === undefined || needs <= free) return FINE;
    const why = `Its disks need ${size(needs)}, and ${storage} of ${node} has ${size(free)} free`;
    return obstacle(`room:${storage}`, why, `free space on ${node}`);
  });
}

function byUntoldSizes(keys: readonly string[], node: string): Verdict {
  if (keys.length === 0) return FINE;
  const says = `The size of ${keys.join(' and ')} is UNKNOWN: the copy may take hours, or fill the storage of ${node}.`;
  return doubt('size-unknown', says);
}
