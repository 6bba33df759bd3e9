import type { Offer } from '../../../../core/card.ts';
import type { DetectorWorld, GuestName } from '../../../../core/news.ts';
import { size } from '../../../../core/text/format.ts';
import { guestName } from '../../guest-names.ts';
import type { Scene, Trouble } from '../system.ts';
import { isFull } from './gauge.ts';
import { fillOf, freeOf } from './history.ts';
import { diskHolders, recentHolders } from './holders.ts';
import { type DiskGauge, diskKey, type SpaceMemory } from './memory.ts';
import { haveSameFree, isZfs, leewayOf, type Member } from './places.ts';
import { whenToPost } from './when-to-post.ts';
import { amountOf, curveOf, paceLines, partsOf, stateOf, wellAgain } from './words.ts';

/** The card of a guest's disk that fills. */

export interface Disk {
  readonly key: string;
  /** Its key among the disks of its guest. */
  readonly id: string;
  /** The node is unknown where a recording has only the answer of the agent. */
  readonly guest: GuestName & { readonly node?: string };
  readonly gauge: DiskGauge;
  /** The id of its storage, where the program on the node has said it. */
  readonly storage?: string | undefined;
}

export function diskOf(vmid: number, id: string, { guests }: SpaceMemory, world: DetectorWorld): Disk {
  const { disks, volumes } = guests[vmid]!;
  const guest = world.guests[vmid] ?? { vmid, type: id.startsWith('fs:') ? 'qemu' : 'lxc' };
  return { key: diskKey(vmid, id), id, guest, gauge: disks[id]!, storage: volumes?.[id]?.storage };
}

export const nameOf = ({ guest, gauge: { path } }: Disk): string =>
  path ? `${path} of ${guestName(guest)}` : guestName(guest);

const subjectOf = (disk: Disk): string => `Disk ${disk.gauge.path ? '' : 'of '}${nameOf(disk)}`;

export const roomAgain = (disk: Disk): string => `${subjectOf(disk)} ${wellAgain(disk.gauge)}`;

/** The storages that the disk of a container may lie on, among those that its node has. */
export function storagesUnder({ guest, storage }: Disk, near: readonly Member[]): Member[] {
  if (guest.type !== 'lxc') return [];
  const mayHold = (one: Member) =>
    one.is === 'storage' && (storage ? one.name === storage : one.gauge.content.includes('rootdir'));
  return near.filter(mayHold);
}

/**
 * The ZFS storage that leaves a container less than its own disk would. The disk then has the free space of the storage,
 * and shrinks with it. `isOneOfMany`: other containers of its node are full too.
 */
export function squeezerOf(
  { gauge }: Disk,
  under: readonly Member[],
  isOneOfMany: boolean,
  isPlaceFull: (storage: Member) => boolean,
): Member | undefined {
  const hasShrunk = gauge.shrankAt !== undefined;
  // A full disk on LVM beside a full pool has the same free space by chance.
  if (!hasShrunk && !isOneOfMany && !under.every(isZfs)) return undefined;
  const pools = under.filter(isZfs);
  const mayLimit = (one: Member) => isPlaceFull(one) && freeOf(gauge) <= freeOf(one.gauge) + leewayOf(one.gauge);
  return pools.find((one) => haveSameFree(gauge, one.gauge)) ?? (hasShrunk ? pools.find(mayLimit) : undefined);
}

const GIB = 1024 ** 3;

export interface FullDisk {
  readonly disk: Disk;
  readonly under: readonly Member[];
  readonly squeezer?: Member | undefined;
}

export function diskTrouble({ disk, under, squeezer }: FullDisk, memory: SpaceMemory, scene: Scene): Trouble {
  const { key, id, gauge, guest } = disk;
  const { vmid, name, type, node } = guest;
  const alarm = gauge.alarm!;
  const { said } = alarm;
  const gib = Math.ceil(said.total / 4 / GIB);
  const hasNoRoom = under.length > 0 && under.every((one) => freeOf(one.gauge) < gib * GIB);
  const tight = squeezer ?? (hasNoRoom ? under[0] : undefined);
  const holders = diskHolders(recentHolders(memory.holders, node, scene.at), disk);
  return {
    key,
    severity: alarm.severity,
    title: `Disk ${stateOf(alarm)}: ${nameOf(disk)}, ${isFull(said) ? size(said.total) : amountOf(said)}`,
    means: [
      ...paceLines(alarm),
      ...(isFull(said) ? ['Programs cannot write to it.'] : []),
      ...(tight
        ? [`A larger disk would not help: storage ${tight.name} has only ${size(freeOf(tight.gauge))} free.`]
        : []),
      ...holders.lines,
      ...(memory.guests[vmid]?.hasBindMounts ? ['NOT in these sizes: its bind mounts.'] : []),
    ],
    next: `delete files on it, or ${remedyFor(disk, tight)}.`,
    commands: holders.commands,
    offers: [tight ? spaceOffer(tight) : resizeOffer(disk, gib)],
    parts: partsOf(alarm),
    cause: squeezer?.key,
    guest: { vmid, ...(name ? { name } : {}), ...(type ? { type } : {}) },
    nodes: node ? [node] : [],
    picture: curveOf(gauge, subjectOf(disk)),
    seenAt: gauge.at,
    after: whenToPost([gauge], type === 'lxc' ? node : undefined, memory, scene),
    subject: subjectOf(disk),
    over: roomAgain(disk),
    facts: {
      disk: gauge.path ?? id,
      percent: Math.round(1000 * fillOf(said)) / 10,
      used: said.used,
      total: said.total,
    },
  };
}

function remedyFor({ guest }: Disk, tight: Member | undefined): string {
  if (tight) return `free space on ${tight.name}`;
  return guest.type === 'qemu' ? 'make the disk larger and then, in the VM, its file system' : 'make it larger';
}

const spaceOffer = ({ name, node }: Member): Offer => ({
  label: `Show what fills ${name}`,
  command: 'storage space',
  options: { storage: name, ...(node ? { node } : {}) },
});

function resizeOffer({ guest, id, gauge }: Disk, gib: number): Offer {
  const isVm = guest.type === 'qemu';
  const volume = isVm ? gauge.volume : id;
  return {
    label: `Add ${gib} GiB to ${guest.vmid}`,
    style: 'primary',
    command: isVm ? 'vm resize' : 'ct resize',
    options: { vmid: String(guest.vmid), disk: `+${gib}G`, ...(volume ? { volume } : {}) },
  };
}
