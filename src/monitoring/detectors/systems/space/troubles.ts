import { ignoringTag } from '../../by-tag.ts';
import { guestName } from '../../guest-names.ts';
import { isIgnored } from '../detector.ts';
import type { Judged, Scene, Trouble } from '../system.ts';
import {
  type Disk,
  roomAgain as diskHasRoom,
  diskOf,
  diskTrouble,
  type FullDisk,
  squeezerOf,
  storagesUnder,
} from './guest-trouble.ts';
import { type SpaceMemory, storageKey } from './memory.ts';
import { roomAgain as memberHasRoom, placeTrouble } from './place-trouble.ts';
import { type Member, type Place, placesOf, worstFirst } from './places.ts';
import { storageGone } from './words.ts';

/** Gives one trouble for each thing that fills, and one for all that fills for the same reason. */

type SpaceFindings = Required<Pick<Judged, 'troubles' | 'isHealthy' | 'ended'>>;

/** It also writes down in `memory` what each trouble is about. */
export function troublesOf(all: readonly Member[], memory: SpaceMemory, context: Scene): SpaceFindings {
  const members = all.filter(({ key }) => !isIgnored(key, context));
  const byNode = Map.groupBy(members, ({ node }) => node);
  const places = fullPlaces(byNode, memory);
  const placeOf = new Map(places.flatMap((place) => place.map((member) => [member, place] as const)));
  const disks = fullDisks(byNode, (storage) => placeOf.has(storage), memory, context);
  const onPlace = Map.groupBy(disks, ({ squeezer }) => squeezer && placeOf.get(squeezer));
  const before = memory.told;
  const fullByAlert: Record<string, readonly string[]> = {};
  const troubles: Trouble[] = [];
  for (const place of places) {
    const [lead, ...earlier] = leadsOf(place, before);
    const squeezed = [...new Set(onPlace.get(place)?.map(({ disk }) => disk.guest))];
    const trouble = placeTrouble({ place, lead, squeezed }, memory, context);
    // Two alerts that turn out to have one cause both stay open, and only one of them goes on.
    troubles.push(trouble, ...earlier.map(({ key }): Trouble => ({ ...trouble, key, after: 'shown' })));
    const full = place.filter(({ gauge }) => gauge.alarm).map(({ key }) => key);
    for (const { key } of [lead, ...earlier]) fullByAlert[key] = full;
  }
  for (const [place, disksOnPlace] of onPlace)
    for (const disk of disksOnPlace) {
      const trouble = diskTrouble(disk, memory, context);
      troubles.push(place ? { ...trouble, after: 'shown' } : trouble);
      fullByAlert[trouble.key] = [trouble.key];
    }
  memory.told = fullByAlert;

  const resolved = new Set<string>();
  const ended: Record<string, string> = {};
  for (const [key, full] of Object.entries(before)) {
    if (fullByAlert[key]) continue;
    const end = endOf(full, members, memory, context);
    if (end.isHealthy) resolved.add(key);
    if (end.words) ended[key] = end.words;
  }
  return { troubles, isHealthy: (key) => resolved.has(key), ended };
}

type ByNode = ReadonlyMap<string | undefined, readonly Member[]>;

function fullPlaces(byNode: ByNode, { poolOf }: SpaceMemory): Place[] {
  const isFull = (members: Place) => members.some(({ gauge }) => gauge.alarm);
  return [...byNode]
    .filter(([, members]) => isFull(members))
    .flatMap(([node, members]) => {
      if (node === undefined) return members.map((member) => [member]);
      return placesOf(members, poolOf);
    })
    .filter(isFull);
}

/** Members that have an alert keep it. A new alert gets the key of the fullest storage. */
function leadsOf(place: Place, fullByAlert: SpaceMemory['told']): [Member, ...Member[]] {
  const [first, ...others] = place.filter(({ key }) => fullByAlert[key]);
  const sorted = place.toSorted(worstFirst);
  const lead = first ?? sorted.find(({ is }) => is === 'storage') ?? sorted[0];
  if (!lead) throw new Error('a shared space has no member');
  return [lead, ...others];
}

function fullDisks(
  byNode: ByNode,
  isPlaceFull: (storage: Member) => boolean,
  memory: SpaceMemory,
  context: Scene,
): FullDisk[] {
  const full: Disk[] = [];
  for (const [vmid, { disks }] of Object.entries(memory.guests)) {
    for (const [id, { alarm }] of Object.entries(disks))
      if (alarm) full.push(diskOf(Number(vmid), id, memory, context.world));
  }
  const disks = full.filter(({ key }) => !isIgnored(key, context));
  const containers = Map.groupBy(
    disks.filter(({ guest }) => guest.type === 'lxc'),
    ({ guest }) => guest.node,
  );
  return disks.map((disk) => {
    const { node } = disk.guest;
    const local = (node && byNode.get(node)) || [];
    const shared = byNode.get(undefined) ?? [];
    const under = storagesUnder(disk, [...local, ...shared]);
    const isOneOfMany = (containers.get(node)?.length ?? 0) > 1;
    return { disk, under, squeezer: squeezerOf(disk, under, isOneOfMany, isPlaceFull) };
  });
}

interface AlertEnd {
  readonly isHealthy: boolean;
  readonly words?: string;
}

/**
 * Only a new measurement of everything that was too full ends an alarm, so what still has a gauge without one is
 * healthy.
 */
function endOf(full: readonly string[], members: readonly Member[], memory: SpaceMemory, context: Scene): AlertEnd {
  const [firstKey] = full;
  if (!firstKey) throw new Error('an alert about space names nothing that was full');
  const [, vmid, id] = /^space\/guest\/(\d+)\/(.*)$/.exec(firstKey) ?? [];
  if (vmid && id) return diskEnd(Number(vmid), id, memory, context);
  const current: Member[] = [];
  for (const key of full) {
    const member = members.find((member) => member.key === key);
    if (!member) return { isHealthy: false, words: describeGone(key) };
    current.push(member);
  }
  if (current.some(({ gauge }) => gauge.alarm)) return { isHealthy: false };
  // There is a member for each key, and so for the first.
  return { isHealthy: true, words: memberHasRoom(current[0]!) };
}

function describeGone(key: string): string {
  const [, is, node = '', pool = ''] = key.split('/');
  if (is === 'root') return `the root disk of ${node}, which is no longer listed`;
  if (is === 'pool') return `ZFS pool ${pool} on ${node}, which is no longer listed`;
  return storageGone(key.slice(storageKey('').length));
}

function diskEnd(vmid: number, id: string, memory: SpaceMemory, { world }: Scene): AlertEnd {
  if (memory.guests[vmid]?.disks[id]) return { isHealthy: true, words: diskHasRoom(diskOf(vmid, id, memory, world)) };
  const guest = world.guests[vmid];
  if (!guest) return { isHealthy: false, words: `the disk of ${vmid}, which was removed or is hidden from the bot` };
  const tag = ignoringTag('space', vmid, world);
  const name = guestName(guest);
  if (tag) return { isHealthy: false, words: `the disk of ${name}, which has the tag ${tag}` };
  if (guest.status === 'stopped') return { isHealthy: false, words: `the disk of ${name}, which is stopped` };
  return { isHealthy: false, words: `${id.replace(/^fs:/, '')} of ${name}, which is no longer mounted for writing` };
}
