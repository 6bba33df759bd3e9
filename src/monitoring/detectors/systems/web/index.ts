import { addressEndpoint, addressName, SITES_QUESTION } from '../../../../core/web.ts';
import { ignoringTag } from '../../by-tag.ts';
import { ANSWERED, nodeEndpoint, nodeQuestion } from '../readings.ts';
import type { Ask, Scene, System } from '../system.ts';
import { certificateFindings } from './certificates.ts';
import { downFindings } from './down.ts';
import { endsOf } from './ends.ts';
import { followConfig, isOfProxy, remember, type WebMemory } from './memory.ts';
import { nodeNotes } from './node-cards.ts';
import { proxyTroubles } from './proxy.ts';
import { reportOf } from './report.ts';
import { proxyStanding, standings } from './standing.ts';

/**
 * Checks whether the sites of the reverse proxy and the addresses of the config answer, and when their certificates
 * end.
 */
export const webSystem: System<WebMemory> = {
  system: 'web',
  title: 'Web sites',
  kinds: { bad: 'site-down', ok: 'site-ok' },
  initialMemory: { sites: {}, posted: {}, onNodeCards: {} },
  queries(memory, context) {
    const { systems, pace } = context.world.limits;
    const addresses = systems.web?.addresses ?? [];
    return [
      ...proxyQueries(memory, context),
      ...addresses.map((name) => ({ endpoint: addressEndpoint(name), every: pace.systems })),
    ];
  },
  readsEndpoint: (endpoint) =>
    addressName(endpoint) !== undefined || nodeQuestion(endpoint)?.question === SITES_QUESTION,
  record: remember,
  assess(memory, context) {
    followConfig(memory, context);
    const proxy = proxyStanding(memory, context);
    const sites = standings(memory, proxy, context);
    const findings = [
      ...proxyTroubles(proxy, sites, memory, context).map((trouble) => ({ trouble, ids: [] })),
      ...downFindings(sites, proxy, memory, context),
      ...certificateFindings(sites, proxy, memory, context),
    ];
    const troubles = findings.map(({ trouble }) => trouble);
    const ends = endsOf(memory.posted, sites, proxy, context);
    memory.posted = Object.fromEntries(findings.map(({ trouble, ids }) => [trouble.key, [...ids]]));
    if (!proxy && sites.length === 0) return undefined;
    return {
      ...reportOf(sites, proxy, troubles, context),
      ...ends,
      troubles,
      news: nodeNotes(sites, proxy, memory, context),
    };
  },
};

/**
 * One question covers all its sites. Finding the guests reads every config of the cluster, so that is asked for seldom.
 */
function proxyQueries({ proxy, sites }: WebMemory, { at, world }: Scene): Ask[] {
  const { systems, pace, withAgent } = world.limits;
  const guest = world.guests[systems.web?.proxy ?? 0];
  if (!guest || guest.status === 'stopped' || ignoringTag('web', guest.vmid, world)) return [];
  if (!withAgent.includes(guest.node) || world.nodes[guest.node]?.online === false) return [];
  const isOld = Math.abs(at - (proxy?.guestsAt ?? 0)) >= pace.health;
  const guests = isOld || Object.values(sites).some((site) => isOfProxy(site) && site.owners === undefined);
  const every = proxy?.unread?.status === ANSWERED.refused ? Math.max(pace.systems, pace.health) : pace.systems;
  return [{ endpoint: nodeEndpoint(guest.node, SITES_QUESTION), every, fields: { vmid: guest.vmid, guests } }];
}
