import { count } from '../../../../core/text/format.ts';
import { someOf } from '../../guest-names.ts';
import type { Scene, Trouble } from '../system.ts';
import { diagnosis, isLocal, symptom } from './diagnosis.ts';
import { isOfProxy, type WebMemory } from './memory.ts';
import type { ProxyStanding, Standing } from './standing.ts';

/** Sites that are down: one trouble for all those of one machine. */

/** A trouble with the ids of its sites. */
export interface Finding {
  readonly trouble: Trouble;
  readonly ids: readonly string[];
}

export const PROXY_NETWORK = 'web/upstreams';
export const CERTIFICATES = 'web/certificate/';

const isUnreachable = ({ site }: Standing): boolean => site.upstream?.reach === 'unreachable';

export function downFindings(
  all: readonly Standing[],
  proxy: ProxyStanding | undefined,
  { posted }: WebMemory,
  scene: Scene,
): Finding[] {
  const postedUnder = new Map(
    Object.entries(posted).flatMap(([key, ids]) => (key.startsWith(CERTIFICATES) ? [] : ids.map((id) => [id, key]))),
  );
  const isCutOff = isProxyCutOff(all, scene);
  const keyOf = (one: Standing): string | undefined => {
    const { site, twin, excuse, isDue } = one;
    if (!site.failing || excuse?.sort === 'off') return undefined;
    const known = postedUnder.get(site.id);
    if (known !== undefined && (known !== PROXY_NETWORK || isUnreachable(one))) return known;
    if (!isDue || twin?.failing) return undefined;
    if (isCutOff && isUnreachable(one)) return PROXY_NETWORK;
    return site.upstream && !isLocal(site) ? `web/behind/${site.upstream.address}` : `web/${site.id}`;
  };
  const addresses = all.filter(({ site }) => !isOfProxy(site));
  const isAllDark = addresses.length > 2 && addresses.every(({ site }) => site.failure !== undefined);
  return [...Map.groupBy(all, keyOf)].flatMap(([key, down]) => {
    if (key === undefined) return [];
    const trouble = key === PROXY_NETWORK ? cutOff(down, proxy) : ofMachine(key, down, scene);
    const isOneOfAll = isAllDark && !isOfProxy(down[0]!.site);
    return [{ trouble: isOneOfAll ? asOneOfAll(trouble) : trouble, ids: down.map(({ site }) => site.id) }];
  });
}

/** It reaches none of the machines behind it, and at least two of them should answer. */
function isProxyCutOff(all: readonly Standing[], { world }: Scene): boolean {
  const remote = all.filter(({ site }) => site.upstream && !isLocal(site) && site.at !== undefined);
  // A login or a redirect may come from nginx itself.
  const isReached = ({ site }: Standing) =>
    site.failing ? /^(open|refused)$/.test(site.upstream?.reach ?? '') : (site.status ?? 0) < 300;
  const missed = remote.filter(
    (one) => isUnreachable(one) && !one.excuse && world.guests[one.guest?.vmid ?? 0]?.status !== 'stopped',
  );
  return !remote.some(isReached) && new Set(missed.map(({ site }) => site.upstream?.address)).size > 1;
}

/** What every trouble of sites that are down has. While all of them are excused or starting, nothing new is said. */
function common(key: string, down: readonly Standing[]) {
  const names = down.map(({ site }) => site.name);
  const some = someOf(names, 2);
  return {
    key,
    severity: 'error',
    since: Math.min(...down.map(({ site }) => site.failing!.since)),
    seenAt: Math.max(...down.map(({ site }) => site.at!)),
    after: down.some(({ isDue }) => isDue) ? 0 : 'shown',
    parts: names,
    subject: some,
    over: `${some} ${names.length === 1 ? 'answers' : 'answer'} again`,
    facts: { sites: names },
  } as const;
}

function ofMachine(key: string, down: readonly Standing[], scene: Scene): Trouble {
  const first = down[0]!;
  const { site, guest } = first;
  const base = common(key, down);
  const { means, ...advice } = diagnosis(first, scene);
  const one = site.address?.includes('://') === false ? 'Port' : 'Site';
  return {
    ...base,
    ...advice,
    title: `${down.length === 1 ? one : count(down.length, 'site')} DOWN: ${base.subject}`,
    means: [symptom(site, down.length > 1), ...means, ...(down.length > 3 ? [`Sites: ${someOf(base.parts, 12)}`] : [])],
    ...(guest ? { guest, cause: `guest/${guest.vmid}`, explainedBy: [`guest/${guest.vmid}`] } : {}),
  };
}

function cutOff(down: readonly Standing[], proxy: ProxyStanding | undefined): Trouble {
  const base = common(PROXY_NETWORK, down);
  return {
    ...base,
    severity: 'critical',
    title: `${count(down.length, 'site')} DOWN: the proxy cannot reach what is behind it`,
    means: [
      'nginx answers, but gets no connection to the machines of these sites.',
      `Sites: ${someOf(base.parts, 12)}`,
    ],
    next: 'check the network and the firewall of the proxy.',
    subject: 'the network of the proxy',
    over: 'The proxy reaches what is behind it again',
    guest: proxy?.guest,
    nodes: proxy?.node === undefined ? [] : [proxy.node],
  };
}

const asOneOfAll = (trouble: Trouble): Trouble => ({
  ...trouble,
  means: [...trouble.means, 'No address of the config answers: the network of the bot itself may be at fault.'],
  cause: 'web/addresses',
});
