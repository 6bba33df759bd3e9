import type { ClusterReader, Guest, GuestDetail, Storage, Volume } from '../../../src/core/cluster.ts';
import type { PlanContext } from '../../../src/core/command.ts';
import { fail } from '../../../src/core/failure.ts';
import type { Guard } from '../../../src/core/plan.ts';
import { isMedium, nodePathKind } from '../../../src/core/pve/volumes.ts';
import { size } from '../../../src/core/text/format.ts';
import { attempt } from '../guests.ts';
import type { DiskSize } from '../options.ts';
import type { ResizeIntent } from './intent.ts';

/** One disk of a guest and its new size. */

export interface NewDisk {
  readonly disk: Volume;
  readonly storage: Storage;
  readonly from: PresentSize;
  /** Bytes. */
  readonly to: number;
}

/** Bytes, where it has a limit that is known. */
export type PresentSize = number | 'unlimited' | 'unknown';

/** What can have a size at all: no bind mount, no medium, no disk that is not attached. */
const isDisk = ({ key, storage, volid }: Volume): boolean =>
  storage !== undefined && !/^(unused|efidisk|tpmstate)/.test(key) && !isMedium(volid);

/** `mp0, 100 GiB, /srv/data` */
const described = ({ key, mountpoint, size: text }: Volume): string =>
  [`volume:${key}`, [text && `${text}`, mountpoint].filter(Boolean).join(', ')].filter(Boolean).join(' ');

export function chooseDisk({ node, type, volumes }: GuestDetail, wanted: string | undefined, what: string): Volume {
  const isWanted = ({ key, mountpoint }: Volume) => wanted === undefined || key === wanted || mountpoint === wanted;
  const disks = volumes.filter(isDisk);
  const found = disks.filter(isWanted);
  const path = volumes.find((volume) => isWanted(volume) && volume.volid.startsWith('/'));
  if (found.length === 0 && path)
    fail('bad-input', {
      what,
      why: `Its ${path.key} is a ${nodePathKind(type, path.volid)} (${path.volid} on ${node}), and Proxmox does not manage its size`,
      next: `change the size of ${path.volid} on ${node} itself`,
    });
  if (disks.length === 0)
    fail('not-found', { what, why: 'It has no disk that can change its size', next: 'check its disks in Proxmox' });
  const [disk, ...others] = found;
  if (disk && others.length === 0) return disk;
  return fail('bad-input', {
    what,
    why: disk ? `It has ${disks.length} disks` : `It has no disk ${wanted ?? 'that can be resized'}`,
    next: `say which one: ${disks.map(described).join('; ')}`,
  });
}

export async function newDisk(
  guest: GuestDetail,
  disk: Volume,
  wish: DiskSize,
  { reader, previous }: PlanContext<ResizeIntent>,
  what: string,
): Promise<NewDisk> {
  if (guest.type === 'lxc' && disk.owner !== undefined && disk.owner !== guest.vmid)
    fail('conflict', {
      what,
      why: `Its ${disk.key} has another number in its name (${disk.volid}), and Proxmox resizes only a container’s own disks`,
      next: `change its size on ${guest.node}, with the tools of its storage`,
    });
  const [storages, from] = await Promise.all([reader.storages(guest.node), sizeOf(guest, disk, reader)]);
  const storage = storages.find(({ id }) => id === disk.storage);
  if (!storage?.active)
    return fail('unavailable', {
      what,
      why: `Its storage ${disk.storage ?? disk.key} is not active on ${guest.node}`,
      next: 'check the storage in Proxmox',
    });
  const bytes = wish.mib * 1024 ** 2;
  if (!wish.more) return { disk, storage, from, to: bytes };
  if (from === 'unlimited')
    return fail('bad-input', {
      what,
      why: `Its ${disk.key} has no limit, so there is nothing to add to. Proxmox would cap it at ${size(bytes)}`,
      next: `if it is full, free space on ${storage.id}; to give it a limit, name the whole size without +`,
    });
  if (from === 'unknown')
    return fail('bad-input', {
      what,
      why: `The size of its ${disk.key} cannot be read, and it may have no limit`,
      next: 'name the whole size without +',
    });
  // Planned again before it runs, `+10G` means what people approved, not ten more than there are by then.
  return { disk, storage, from, to: previous?.intent.bytes ?? from + bytes };
}

/** As the storage has it, where our token may see that: the size in the configuration is only a note. */
export async function sizeOf({ node }: Guest, disk: Volume, reader: ClusterReader): Promise<PresentSize> {
  const { storage } = disk;
  if (storage === undefined) return 'unknown';
  const seen = await attempt(() => reader.contents(node, storage));
  const listed = 'value' in seen ? seen.value.find(({ volid }) => volid === disk.volid)?.size : undefined;
  if (listed) return listed;
  // Only a subvolume can be without a limit.
  if (listed === 0 && /[:/](subvol|basevol)-/.test(disk.volid)) return 'unlimited';
  return disk.unlimited ? 'unlimited' : (disk.bytes ?? 'unknown');
}

/** What it may grow by must fit, also where it is replicated to: a full storage there ends the replication. */
export async function roomToGrow(
  guest: GuestDetail,
  { disk, storage }: NewDisk,
  more: number,
  { everything }: PlanContext,
  what: string,
): Promise<readonly Guard[]> {
  const isReplicated = disk.replicate && storage.type === 'zfspool';
  const [nodes, jobs] = await Promise.all([everything.nodes(), isReplicated ? everything.replicationJobs() : []]);
  const targets = jobs.filter((job) => job.guest === guest.vmid && !job.removing).map(({ target }) => target);
  // Nothing can be known of a node that is off, and the guest may need the room now.
  const up = [guest.node, ...new Set(targets)].filter((node) => nodes.find(({ name }) => name === node)?.online);
  const lists = await Promise.all(up.map(async (node) => ({ node, storages: await everything.storages(node) })));
  const guards: Guard[] = [];
  for (const { node, storages } of lists) {
    const there = storages.find(({ id }) => id === storage.id);
    if (there?.free === undefined) continue;
    if (there.free < more)
      fail('conflict', {
        what,
        why: `${size(more)} more do not fit: ${size(there.free)} free on ${there.id} of ${node}${node === guest.node ? '' : ', where it is replicated to'}`,
        next: `free space there: {root}storage space node:${node} storage:${there.id}`,
      });
    guards.push({
      code: `free:${node}/${there.id}>=${more}`,
      says: `${size(more)} are free on ${there.id} of ${node}`,
    });
  }
  return guards;
}
