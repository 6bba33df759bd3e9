import { ignoringTag } from '../../by-tag.ts';
import { guestName } from '../../guest-names.ts';
import { isIgnored } from '../detector.ts';
import type { Judged, Scene, Trouble } from '../system.ts';
import * as ofGuests from './guest-trouble.ts';
import { type SpaceMemory, storageKey } from './memory.ts';
import * as ofPlaces from './place-trouble.ts';
import { type Member, type Place, placesOf, worstFirst } from './places.ts';
import { storageGone } from './words.ts';

/** One trouble for each thing that fills, and one for all that fills for the same reason. */

type Found = Required<Pick<Judged, 'troubles' | 'isWell' | 'ended'>>;

/** Also writes down in `memory` what each trouble is about. */
export function troublesOf(all: readonly Member[], memory: SpaceMemory, scene: Scene): Found {
  const members = all.filter(({ key }) => !isIgnored(key, scene));
  const byNode = Map.groupBy(members, ({ node }) => node);
  const places = fullPlaces(byNode, memory);
  const placeOf = new Map(places.flatMap((place) => place.map((member) => [member, place] as const)));
  const disks = fullDisks(byNode, (storage) => placeOf.has(storage), memory, scene);
  const onPlace = Map.groupBy(disks, ({ squeezer }) => squeezer && placeOf.get(squeezer));
  const before = memory.told;
  const told: Record<string, readonly string[]> = {};
  const troubles: Trouble[] = [];
  for (const place of places) {
    const [lead, ...earlier] = leadsOf(place, before);
    const squeezed = [...new Set(onPlace.get(place)?.map(({ disk }) => disk.guest))];
    const trouble = ofPlaces.placeTrouble({ place, lead, squeezed }, memory, scene);
    // Two alerts that turn out to have one cause both stay open, and only one of them goes on.
    troubles.push(trouble, ...earlier.map(({ key }): Trouble => ({ ...trouble, key, after: 'shown' })));
    const full = place.filter(({ gauge }) => gauge.alarm).map(({ key }) => key);
    for (const { key } of [lead, ...earlier]) told[key] = full;
  }
  for (const [place, some] of onPlace)
    for (const one of some) {
      const trouble = ofGuests.diskTrouble(one, memory, scene);
      troubles.push(place ? { ...trouble, after: 'shown' } : trouble);
      told[trouble.key] = [trouble.key];
    }
  memory.told = told;
  const over = Object.entries(before).filter(([key]) => !told[key]);
  const ends = new Map(over.map(([key, full]) => [key, endOf(full, members, memory, scene)]));
  return {
    troubles,
    isWell: (key) => ends.get(key)?.isWell === true,
    ended: Object.fromEntries([...ends].flatMap(([key, { words }]) => (words ? [[key, words]] : []))),
  };
}

type ByNode = ReadonlyMap<string | undefined, readonly Member[]>;

function fullPlaces(byNode: ByNode, { poolOf }: SpaceMemory): Place[] {
  const isFull = (members: Place) => members.some(({ gauge }) => gauge.alarm);
  return [...byNode]
    .filter(([, members]) => isFull(members))
    .flatMap(([node, members]) => (node === undefined ? members.map((one) => [one]) : placesOf(members, poolOf)))
    .filter(isFull);
}

/** Those that have an alert keep it. A new one gets the key of the fullest storage. */
function leadsOf(place: Place, told: SpaceMemory['told']): [Member, ...Member[]] {
  const [first, ...others] = place.filter(({ key }) => told[key]);
  const sorted = place.toSorted(worstFirst);
  return [first ?? sorted.find(({ is }) => is === 'storage') ?? sorted[0]!, ...others];
}

function fullDisks(
  byNode: ByNode,
  isPlaceFull: (storage: Member) => boolean,
  memory: SpaceMemory,
  scene: Scene,
): ofGuests.FullDisk[] {
  const full: ofGuests.Disk[] = [];
  for (const vmid in memory.guests) {
    const { disks } = memory.guests[vmid]!;
    for (const id in disks) if (disks[id]!.alarm) full.push(ofGuests.diskOf(Number(vmid), id, memory, scene.world));
  }
  const disks = full.filter(({ key }) => !isIgnored(key, scene));
  const containers = Map.groupBy(
    disks.filter(({ guest }) => guest.type === 'lxc'),
    ({ guest }) => guest.node,
  );
  return disks.map((disk) => {
    const { node } = disk.guest;
    const under = ofGuests.storagesUnder(disk, [
      ...((node && byNode.get(node)) || []),
      ...(byNode.get(undefined) ?? []),
    ]);
    const isOneOfMany = (containers.get(node)?.length ?? 0) > 1;
    return { disk, under, squeezer: ofGuests.squeezerOf(disk, under, isOneOfMany, isPlaceFull) };
  });
}

interface End {
  readonly isWell: boolean;
  readonly words?: string;
}

/** Only a new measurement of everything that was too full ends an alarm, so what still has a gauge without one is well. */
function endOf(full: readonly string[], members: readonly Member[], memory: SpaceMemory, scene: Scene): End {
  const [, vmid, id] = /^space\/guest\/(\d+)\/(.*)$/.exec(full[0]!) ?? [];
  if (vmid && id) return diskEnd(Number(vmid), id, memory, scene);
  const now = full.map((key) => members.find((member) => member.key === key));
  const gone = full.find((_, n) => !now[n]);
  if (gone) return { isWell: false, words: goneWords(gone) };
  const isWell = now.every((member) => !member!.gauge.alarm);
  return isWell ? { isWell, words: ofPlaces.roomAgain(now[0]!) } : { isWell };
}

function goneWords(key: string): string {
  const [, is, node = '', pool = ''] = key.split('/');
  if (is === 'root') return `the root disk of ${node}, which is no longer listed`;
  if (is === 'pool') return `ZFS pool ${pool} on ${node}, which is no longer listed`;
  return storageGone(key.slice(storageKey('').length));
}

function diskEnd(vmid: number, id: string, memory: SpaceMemory, { world }: Scene): End {
  if (memory.guests[vmid]?.disks[id])
    return { isWell: true, words: ofGuests.roomAgain(ofGuests.diskOf(vmid, id, memory, world)) };
  const guest = world.guests[vmid];
  if (!guest) return { isWell: false, words: `the disk of ${vmid}, which was removed or is hidden from the bot` };
  const tag = ignoringTag('space', vmid, world);
  const whose = guestName(guest);
  if (tag) return { isWell: false, words: `the disk of ${whose}, which has the tag ${tag}` };
  if (guest.status === 'stopped') return { isWell: false, words: `the disk of ${whose}, which is stopped` };
  return { isWell: false, words: `${id.replace(/^fs:/, '')} of ${whose}, which is no longer mounted for writing` };
}
