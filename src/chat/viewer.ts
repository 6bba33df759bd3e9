import { type GuestResource, question } from '../access/questions.ts';
import type { Viewer } from '../access/visible-requests.ts';
import type { Place } from '../core/chat.ts';
import { Failed } from '../core/failure.ts';
import type { Person } from '../core/person.ts';
import { SEES_ALL, type Sight } from '../core/sight.ts';
import { inSlices } from '../core/slices.ts';
import type { KnownGuest } from '../incidents/incidents.ts';
import type { ChatParts } from './parts.ts';

type Parts = Pick<ChatParts, 'clusters' | 'incidents' | 'judge' | 'planning'>;

/** Which guests this person may see here and now. It is for one answer: what it has found out, it keeps. */
export function viewerOf(person: Person, place: Place, parts: Parts): Viewer {
  const { clusters, judge, planning } = parts;
  const scenes = once((cluster) => planning.scene(person, place, cluster));
  const sees = (guest: GuestResource) => judge.allows(question(scenes(guest.cluster), 'guest.see', 'read', guest));
  const guestsOf = once((cluster) => knownGuests(cluster, parts));
  const byVmid = once(async (cluster) => new Map((await guestsOf(cluster)).map((guest) => [guest.vmid, guest])));
  const sight = once(async (cluster): Promise<Sight> => {
    const isSeen = (guest: KnownGuest) => sees(resourceOf(cluster, guest));
    if (judge.isBlind('guest.see') && isSeen(unknown(0))) return SEES_ALL;
    const known = await guestsOf(cluster);
    const others = await inSlices(known, (some) => some.filter((guest) => !isSeen(guest)));
    const hidden = new Map(others.map(({ vmid, name = '' }) => [vmid, name]));
    const numbers = await byVmid(cluster);
    return {
      isLimited: hidden.size > 0 || !isSeen(unknown(0)),
      hidden,
      hides: (vmid) => (numbers.has(vmid) ? hidden.has(vmid) : !isSeen(unknown(vmid))),
    };
  });
  const names = [...clusters.keys()];
  return {
    id: person.id,
    get seesAll() {
      return judge.isBlind('guest.see') && sees(resourceOf(names[0] ?? '', unknown(0)));
    },
    async sees(guest) {
      if (!sees(guest)) return false;
      const now = (await byVmid(guest.cluster)).get(guest.vmid);
      return !now || sees({ ...resourceOf(guest.cluster, now), protected: guest.protected });
    },
    sight,
    sights: () => Promise.all(names.map(sight)),
  };
}

/** What monitoring remembers comes first, since alerts must be listed while a cluster does not answer. */
async function knownGuests(cluster: string, { clusters, incidents }: Parts): Promise<readonly KnownGuest[]> {
  const remembered = incidents.knownGuests(cluster);
  if (remembered.length > 0) return remembered;
  try {
    return (await clusters.get(cluster)?.reader().guests()) ?? [];
  } catch (error) {
    if (error instanceof Failed) return [];
    throw error;
  }
}

/** A guest that is gone is in no pool and has no tag. */
const unknown = (vmid: number): KnownGuest => ({ vmid, tags: [] });

function resourceOf(cluster: string, { vmid, name = '', node = '', tags, pool }: KnownGuest): GuestResource {
  return { type: 'Guest', cluster, vmid, name, node, tags, ...(pool ? { pool } : {}), protected: 'unknown' };
}

function once<T>(make: (cluster: string) => T): (cluster: string) => T {
  const made = new Map<string, T>();
  return (cluster) => {
    if (!made.has(cluster)) made.set(cluster, make(cluster));
    return made.get(cluster) as T;
  };
}
