import { DAY, HOUR } from '../../../src/core/basics/time-units.ts';
import type { GuestDetail, Volume } from '../../../src/core/cluster/cluster.ts';
import { type AbsentReplica, replicaNodeOf } from '../../../src/core/ha/survival.ts';
import type { StorageListings, SurvivalScene } from '../../../src/core/ha/survival-check.ts';
import { longestPauseBetweenRuns } from '../../../src/core/pve/calendar-event.ts';
import { mayListDisks } from '../../../src/core/pve/token-privileges.ts';
import { isAttachedDisk } from '../../../src/core/pve/volumes.ts';
import { mapWithLimit } from '../../../src/core/waiting/slices.ts';
import { answerOf, attempt } from '../../cluster/reading/attempt.ts';
import { startFilesOf } from '../../guest/placement/files.ts';
import { type FailoverFacts, jobsOfGuest } from './ha-forecast.ts';

/**
 * Monitoring looks for ISO images, snippets and replicas on the nodes' own storages. A listing wakes disks that sleep,
 * so it is kept for a day, unless something new is to be looked for.
 */

interface Sought {
  readonly node: string;
  readonly storage: string;
  readonly volid: string;
}

/** Each job with the disks that it sends. One that runs at least hourly sends a deleted replica again before a listing finds it. */
function rareJobsOf(guest: GuestDetail, facts: FailoverFacts) {
  const isOnZfs = ({ storage }: Volume) =>
    facts.storages.get(guest.node)?.some(({ id, type, shared }) => id === storage && type === 'zfspool' && !shared);
  return jobsOfGuest(guest, facts)
    .filter(({ id, disabled, removing }) => !disabled && !removing && facts.synced.has(id))
    .filter(({ schedule }) => longestPauseBetweenRuns(schedule) > HOUR)
    .map((job) => {
      const sent = guest.volumes.filter((disk) => isAttachedDisk(disk) && disk.replicate && isOnZfs(disk));
      const node = replicaNodeOf(job, guest);
      const disks = sent.map(({ storage = '', volid }): Sought => ({ node, storage, volid }));
      const isVisible = disks.every(({ storage }) => mayListDisks(facts.rights, storage, guest.vmid));
      return { id: job.id, disks, isVisible };
    });
}

const placeOf = ({ node, storage }: Sought): string => `${node}/${storage}`;
const idOf = ({ node, volid }: Sought): string => `${node}/${volid}`;

export async function listStorages(
  guests: readonly GuestDetail[],
  facts: FailoverFacts,
  { reader, last, listsAgain, at }: SurvivalScene,
): Promise<StorageListings> {
  const files = [...new Map(guests.flatMap(startFilesOf).map((file) => [file.volid, file])).values()];
  const jobs = guests.flatMap((guest) => rareJobsOf(guest, facts)).filter(({ isVisible }) => isVisible);
  const isListable = ({ node, storage }: Sought) =>
    facts.storages.get(node)?.some(({ id, active, shared }) => id === storage && active && !shared);
  const sought = [
    ...facts.nodes.flatMap(({ name }) => files.map(({ storage, volid }) => ({ node: name, storage, volid }))),
    ...jobs.flatMap(({ disks }) => disks),
  ].filter(isListable);

  const before = last?.listing;
  const known = new Set(before?.sought);
  const isRecent = before !== undefined && Math.abs(at - before.at) < DAY;
  if (isRecent && !listsAgain && sought.every((one) => known.has(idOf(one)))) return before;

  // A storage that is away, or whose node is, keeps its last listing.
  const places = { ...before?.places };
  const listedNow = new Set<string>();
  await mapWithLimit([...Map.groupBy(sought, placeOf)], async ([place, volumes]) => {
    // `groupBy` makes no empty group.
    const { node, storage } = volumes[0]!;
    const listed = answerOf(await attempt(() => reader.contents(node, storage)));
    if (!listed) return;
    const volids = new Set(listed.map(({ volid }) => volid));
    places[place] = Object.fromEntries(volumes.map(({ volid }) => [volid, volids.has(volid)]));
    listedNow.add(place);
  });
  const syncs = Object.fromEntries(
    jobs.map(({ id, disks }) => {
      const isListedNow = disks.every((disk) => listedNow.has(placeOf(disk)));
      return [id, (isListedNow ? facts.synced.get(id) : before?.syncs[id]) ?? 0];
    }),
  );
  return { at, places, sought: sought.map(idOf), syncs };
}

/** A place counts as listed only if it was searched for every file, which one on an absent node may not be. */
export function filesIn({ places, sought }: StorageListings): FailoverFacts['files'] {
  const files = new Set(sought.map((id) => id.replace(/^[^/]*\//, '')).filter((volid) => volid.includes('/')));
  const entries = Object.entries(places).flatMap(([place, found]) => {
    const storage = place.replace(/^[^/]*\//, '');
    if ([...files].some((volid) => volid.startsWith(`${storage}:`) && !(volid in found))) return [];
    return [[place, new Set(Object.keys(found).filter((volid) => found[volid]))] as const];
  });
  return new Map(entries);
}

export function absentReplicasOf(guest: GuestDetail, facts: FailoverFacts, { places, syncs }: StorageListings) {
  const jobs = rareJobsOf(guest, facts);
  const unseen = 'whether its replica is still on its target';
  if (jobs.some(({ isVisible }) => !isVisible)) return { unchecked: `${unseen}, which the bot’s token cannot see` };
  const isThere = (disk: Sought) => places[placeOf(disk)]?.[disk.volid];
  const absentReplicas = jobs.flatMap(({ id, disks }): AbsentReplica[] => {
    const volids = disks.filter((disk) => isThere(disk) === false).map(({ volid }) => volid);
    return volids.length > 0 ? [{ job: id, lastSync: syncs[id] ?? 0, volids }] : [];
  });
  const isUnlisted = jobs.some(({ disks }) => disks.some((disk) => isThere(disk) === undefined));
  return {
    absentReplicas: absentReplicas.length > 0 ? absentReplicas : undefined,
    unchecked: isUnlisted ? `${unseen}, whose storage could not be listed` : undefined,
  };
}
