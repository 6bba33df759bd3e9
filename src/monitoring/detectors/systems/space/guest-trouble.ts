import type { Offer } from '../../../../core/card.ts';
import type { DetectorWorld, GuestName } from '../../../../core/news.ts';
import { size } from '../../../../core/text/format.ts';
import { guestName } from '../../guest-names.ts';
import { bareGuestName } from '../bare-guest-name.ts';
import type { Scene, Trouble } from '../system.ts';
import { isFull, requireAlarm } from './gauge.ts';
import { freeOf } from './history.ts';
import { diskHolders, recentHolders } from './holders.ts';
import { type DiskGauge, diskKey, type SpaceMemory } from './memory.ts';
import { haveSameFree, isZfs, leewayOf, type Member } from './places.ts';
import { whenToPost } from './when-to-post.ts';
import { curveOf, fillFacts, paceLines, partsOf, sizeInTitle, stateOf, wellAgain } from './words.ts';

/** Words the card of a guest's disk that fills. */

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
  const space = guests[vmid];
  const gauge = space?.disks[id];
  if (!gauge) throw new Error(`disk ${id} of ${vmid} is not measured`);
  const guest = world.guests[vmid] ?? { vmid, type: id.startsWith('fs:') ? 'qemu' : 'lxc' };
  return { key: diskKey(vmid, id), id, guest, gauge, storage: space.volumes?.[id]?.storage };
}

export const nameOf = ({ guest, gauge: { path } }: Disk): string =>
  path ? `${path} of ${guestName(guest)}` : guestName(guest);

function subjectOf(disk: Disk): string {
  if (disk.gauge.path) return `Disk ${nameOf(disk)}`;
  return `Disk of ${nameOf(disk)}`;
}

export const roomAgain = (disk: Disk): string => `${subjectOf(disk)} ${wellAgain(disk.gauge)}`;

/** The storages that the disk of a container may lie on, among those that its node has. */
export function storagesUnder({ guest, storage }: Disk, ofNode: readonly Member[]): Member[] {
  if (guest.type !== 'lxc') return [];
  const mayHold = (member: Member) =>
    member.is === 'storage' && (storage ? member.name === storage : member.gauge.content.includes('rootdir'));
  return ofNode.filter(mayHold);
}

/**
 * Finds the ZFS storage that leaves a container less than its own disk would. The disk then has the free space of the
 * storage, and shrinks with it. `isOneOfMany` means that other containers of its node are full too.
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
  const mayLimit = (member: Member) =>
    isPlaceFull(member) && freeOf(gauge) <= freeOf(member.gauge) + leewayOf(member.gauge);
  const withSameFree = pools.find((member) => haveSameFree(gauge, member.gauge));
  if (withSameFree || !hasShrunk) return withSameFree;
  return pools.find(mayLimit);
}

const GIB = 1024 ** 3;

export interface FullDisk {
  readonly disk: Disk;
  /** The storages that it may lie on. */
  readonly under: readonly Member[];
  /** The ZFS storage whose lack of space makes it full. */
  readonly squeezer?: Member | undefined;
}

export function diskTrouble({ disk, under, squeezer }: FullDisk, memory: SpaceMemory, context: Scene): Trouble {
  const { key, id, gauge, guest } = disk;
  const { vmid, type, node } = guest;
  const alarm = requireAlarm(gauge);
  const { said: level } = alarm;
  const addedGib = Math.ceil(level.total / 4 / GIB);
  const hasNoRoom = under.length > 0 && under.every((member) => freeOf(member.gauge) < addedGib * GIB);
  const fullStorage = squeezer ?? (hasNoRoom ? under[0] : undefined);
  const holders = diskHolders(recentHolders(memory.holders, node, context.at), disk);

  const means = paceLines(alarm);
  if (isFull(level)) means.push('Programs cannot write to it.');
  if (fullStorage)
    means.push(
      `A larger disk would not help: storage ${fullStorage.name} has only ${size(freeOf(fullStorage.gauge))} free.`,
    );
  means.push(...holders.lines);
  if (memory.guests[vmid]?.hasBindMounts) means.push('NOT in these sizes: its bind mounts.');
  return {
    key,
    severity: alarm.severity,
    title: `Disk ${stateOf(alarm)}: ${nameOf(disk)}, ${sizeInTitle(level)}`,
    means,
    next: `delete files on it, or ${remedyFor(disk, fullStorage)}.`,
    commands: holders.commands,
    offers: [fullStorage ? spaceOffer(fullStorage) : resizeOffer(disk, addedGib)],
    parts: partsOf(alarm),
    cause: squeezer?.key,
    guest: bareGuestName(guest),
    nodes: node ? [node] : [],
    picture: curveOf(gauge, subjectOf(disk)),
    seenAt: gauge.at,
    after: whenToPost([gauge], type === 'lxc' ? node : undefined, memory, context),
    subject: subjectOf(disk),
    over: roomAgain(disk),
    facts: { disk: gauge.path ?? id, ...fillFacts(level) },
  };
}

function remedyFor({ guest }: Disk, fullStorage: Member | undefined): string {
  if (fullStorage) return `free space on ${fullStorage.name}`;
  if (guest.type === 'qemu') return 'make the disk larger and then, in the VM, its file system';
  return 'make it larger';
}

const spaceOffer = ({ name, node }: Member): Offer => ({
  label: `Show what fills ${name}`,
  command: 'storage space',
  options: node ? { storage: name, node } : { storage: name },
});

function resizeOffer({ guest, id, gauge }: Disk, addedGib: number): Offer {
  const isVm = guest.type === 'qemu';
  const volume = isVm ? gauge.volume : id;
  const options: Record<string, string> = { vmid: String(guest.vmid), disk: `+${addedGib}G` };
  if (volume) options['volume'] = volume;
  return {
    label: `Add ${addedGib} GiB to ${guest.vmid}`,
    style: 'primary',
    command: isVm ? 'vm resize' : 'ct resize',
    options,
  };
}
