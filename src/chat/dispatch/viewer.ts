import { type PolicyGuest, policyQuestion } from '../../access/policy-questions.ts';
import type { RequestViewer } from '../../access/visible-requests.ts';
import type { ChatPlace } from '../../core/chat/chat.ts';
import { unlessFailed } from '../../core/failure.ts';
import { type GuestVisibility, SEES_ALL } from '../../core/people/guest-visibility.ts';
import type { Person } from '../../core/people/person.ts';
import { inSlices } from '../../core/waiting/slices.ts';
import type { KnownGuest } from '../../incidents/incidents.ts';
import type { ChatParts } from '../dependencies.ts';

type ViewerParts = Pick<ChatParts, 'clusters' | 'incidents' | 'judge' | 'planning'>;

/** Says which guests this person may see here and now. It caches what it finds out, so it serves one answer only. */
export function viewerOf(person: Person, place: ChatPlace, parts: ViewerParts): RequestViewer {
  const { clusters, judge, planning } = parts;
  const sceneOf = cachedByCluster((cluster) => planning.scene(person, place, cluster));
  const maySee = (guest: PolicyGuest) =>
    judge.allows(policyQuestion(sceneOf(guest.cluster), 'guest.see', 'read', guest));
  const guestsOf = cachedByCluster((cluster) => knownGuests(cluster, parts));
  const guestsByVmid = cachedByCluster(async (cluster) => {
    const guests = await guestsOf(cluster);
    return new Map(guests.map((guest) => [guest.vmid, guest]));
  });
  const sight = cachedByCluster(async (cluster): Promise<GuestVisibility> => {
    const isVisible = (guest: KnownGuest) => maySee(resourceOf(cluster, guest));
    if (judge.ignoresResource('guest.see') && isVisible(unknownGuest(0))) return SEES_ALL;
    const guests = await guestsOf(cluster);
    const hiddenGuests = await inSlices(guests, (slice) => slice.filter((guest) => !isVisible(guest)));
    const hidden = new Map(hiddenGuests.map(({ vmid, name = '' }) => [vmid, name]));
    const existing = await guestsByVmid(cluster);
    return {
      isLimited: hidden.size > 0 || !isVisible(unknownGuest(0)),
      hidden,
      hides(vmid) {
        if (existing.has(vmid)) return hidden.has(vmid);
        return !isVisible(unknownGuest(vmid));
      },
    };
  });
  const clusterNames = [...clusters.keys()];
  return {
    id: person.id,
    get seesAll() {
      return judge.ignoresResource('guest.see') && maySee(resourceOf(clusterNames[0] ?? '', unknownGuest(0)));
    },
    async sees(guest) {
      if (!maySee(guest)) return false;
      const current = (await guestsByVmid(guest.cluster)).get(guest.vmid);
      return !current || maySee({ ...resourceOf(guest.cluster, current), protected: guest.protected });
    },
    sight,
    sights: () => Promise.all(clusterNames.map(sight)),
  };
}

/** What monitoring remembers comes first, since alerts must be listed while a cluster does not answer. */
async function knownGuests(cluster: string, { clusters, incidents }: ViewerParts): Promise<readonly KnownGuest[]> {
  const remembered = incidents.knownGuests(cluster);
  if (remembered.length > 0) return remembered;
  return (await unlessFailed(async () => clusters.get(cluster)?.reader().guests())) ?? [];
}

/** A guest that is gone is in no pool and has no tag. */
const unknownGuest = (vmid: number): KnownGuest => ({ vmid, tags: [] });

function resourceOf(cluster: string, { vmid, name = '', node = '', tags, pool }: KnownGuest): PolicyGuest {
  const resource: PolicyGuest = { type: 'Guest', cluster, vmid, name, node, tags, protected: 'unknown' };
  return pool ? { ...resource, pool } : resource;
}

function cachedByCluster<T>(compute: (cluster: string) => T): (cluster: string) => T {
  const cache = new Map<string, T>();
  return (cluster) => {
    if (!cache.has(cluster)) cache.set(cluster, compute(cluster));
    return cache.get(cluster) as T;
  };
}
