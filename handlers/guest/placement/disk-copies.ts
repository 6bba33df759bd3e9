import type { ClusterReader, GuestDetail, Storage, Volume } from '../../../src/core/cluster/cluster.ts';
import { volumeLabel } from '../../../src/core/pve/guest-label.ts';
import { hasTrait } from '../../../src/core/pve/storage-types.ts';
import { isCdOrCloudInit } from '../../../src/core/pve/volumes.ts';
import { cardText, commandText } from '../../../src/core/text/card-text.ts';
import { formatBytes } from '../../../src/core/text/format.ts';
import { answerOf, attempt } from '../../cluster/reading/attempt.ts';
import { dangerVerdict, mergeVerdicts, NO_OBJECTION, obstacleVerdict, type PlacementVerdict } from './verdict.ts';

/** Whether disks can be copied to another node. Proxmox checks this before neither a migration nor a replication. */

export interface DiskToCopy extends Volume {
  /** The bytes that the copy may take. It is 0 if the target has the disk already, and undefined if nobody can tell. */
  readonly needs: number | undefined;
  /** The bytes that the copy takes for certain. */
  readonly needsAtLeast: number;
}

export interface CopyTarget {
  readonly node: string;
  readonly storages: readonly Storage[];
  /**
   * Says whether the target has the template's disk of a linked clone, or undefined if that cannot be seen. A migration
   * has no such question, since Proxmox moves no linked clone on local storage.
   */
  readonly hasBaseOf?: (disk: Volume) => boolean | undefined;
  /** The disks move, and count with their whole size. */
  readonly isMove?: true;
}

export function judgeDiskCopies(disks: readonly DiskToCopy[], target: CopyTarget): PlacementVerdict {
  const byStorage = Map.groupBy(disks, ({ storage }) => storage ?? '');
  return mergeVerdicts([
    ...disks.map((disk) => judgeLinkedClone(disk, target)),
    ...[...byStorage].map(([storage, group]) => judgeRoom(storage, group, target)),
    judgeUnknownSizes(keysOfUnknownSize(disks), target.node),
  ]);
}

export const bytesOfCopies = (disks: readonly DiskToCopy[]): number =>
  disks.reduce((total, { needs = 0 }) => total + needs, 0);

export const keysOfUnknownSize = (disks: readonly DiskToCopy[]): readonly string[] =>
  disks.filter(({ needs }) => needs === undefined).map(volumeLabel);

function judgeLinkedClone(disk: Volume, { node, hasBaseOf }: CopyTarget): PlacementVerdict {
  const { base, volid } = disk;
  if (base === undefined) return NO_OBJECTION;
  const fullClone = 'make a full clone of it in Proxmox';
  if (!hasBaseOf) {
    return obstacleVerdict(
      'linked-clone',
      `${volid} is a linked clone, which needs the template on its node`,
      fullClone,
    );
  }
  const hasBase = hasBaseOf(disk);
  if (hasBase) return NO_OBJECTION;
  if (hasBase === undefined) {
    const says = `${volid} is a linked clone, and the template's disk ${base} was not seen on ${node}. Every run fails unless the template is replicated there first.`;
    return dangerVerdict('linked-clone', says);
  }
  const [, template = ''] = base.split('-');
  return obstacleVerdict(
    'linked-clone',
    `${volid} is a linked clone, and ${node} does not have the template's disk ${base}`,
    cardText`${fullClone}, or replicate the template first: ${commandText('replication add', { vmid: template, target: node })}`,
  );
}

function judgeRoom(
  storage: string,
  disks: readonly DiskToCopy[],
  { isMove, node, storages }: CopyTarget,
): PlacementVerdict {
  const there = storages.find(({ id, active }) => id === storage && active);
  const needs = bytesOfCopies(disks);
  // A storage that is missing or not active is an obstacle of its own.
  if (!there || needs === 0) return NO_OBJECTION;
  if (there.free === undefined) {
    return dangerVerdict('room-unknown', `Whether the disks fit on ${storage} of ${node} is not known.`);
  }
  if (needs <= there.free) return NO_OBJECTION;
  const room = `${storage} of ${node} has ${formatBytes(there.free)} free`;
  const atLeast = disks.reduce((total, { needsAtLeast }) => total + needsAtLeast, 0);
  if (atLeast > there.free) {
    return obstacleVerdict(
      `room:${storage}`,
      `The disks need ${formatBytes(atLeast)}, and ${room}`,
      `free space on ${node}${isMove ? orCopyInProxmox(there, 'move') : ''}`,
    );
  }
  const says = `The copy may not fit: the disks can hold ${formatBytes(needs)}, and ${room}. If that storage fills up, the guests on it stop working.`;
  return dangerVerdict('copy-may-not-fit', says);
}

/**
 * The copy of a running VM's disk may be written at its whole size, and nothing would stop it before a thin storage is
 * full. That of a stopped guest skips what is empty, but only a person can know how much that is.
 */
export function orCopyInProxmox({ type }: Pick<Storage, 'type'>, verb: 'move' | 'clone'): string {
  if (hasTrait(type, 'thick')) return '';
  return `. A thin disk counts with its whole size here: if its data fit, shut the guest down and ${verb} it in Proxmox`;
}

function judgeUnknownSizes(keys: readonly string[], node: string): PlacementVerdict {
  if (keys.length === 0) return NO_OBJECTION;
  const says = `The size of ${keys.join(' and ')} is unknown: the copy may take hours, or fill the storage of ${node}.`;
  return dangerVerdict('size-unknown', says);
}

/** Proxmox reports how much a disk holds only for the root disk of a running container. */
export const bytesKnownToBeIn = ({ key, snapshot }: Volume, guest: GuestDetail): number =>
  key === 'rootfs' && snapshot === undefined && guest.status === 'running' ? (guest.disk ?? 0) : 0;

/** A disk without a size counts as what its storage lists, or as what it is known to hold. */
export function sizeOfCopy(
  disk: Volume,
  guest: GuestDetail,
  listedSizes: ReadonlyMap<string, number>,
): number | undefined {
  return disk.bytes ?? (Math.max(listedSizes.get(disk.volid) ?? 0, bytesKnownToBeIn(disk, guest)) || undefined);
}

/** A storage lists a volume without a limit with the size 0. */
export async function readListedSizes(
  { node, volumes }: GuestDetail,
  reader: ClusterReader,
): Promise<ReadonlyMap<string, number>> {
  const unsized = volumes.filter(({ bytes, volid }) => bytes === undefined && !isCdOrCloudInit(volid));
  const storages = new Set(unsized.flatMap(({ storage }) => storage ?? []));
  const lists = await Promise.all([...storages].map((id) => attempt(() => reader.contents(node, id))));
  const listed = lists.flatMap((list) => answerOf(list) ?? []);
  return new Map(listed.filter(({ size }) => size > 0).map(({ volid, size }) => [volid, size]));
}
