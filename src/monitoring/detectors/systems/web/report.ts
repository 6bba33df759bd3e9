import type { SystemAdvice } from '../../../../core/systems.ts';
import { count } from '../../../../core/text/format.ts';
import { endDay } from '../../certificates.ts';
import { guestName, someOf } from '../../guest-names.ts';
import { type Marked, ofGuest } from '../of-guest.ts';
import type { Judged, Scene, Trouble } from '../system.ts';
import { isEnding, isNotReloaded } from './certificates.ts';
import { CERTIFICATES } from './down.ts';
import { isOfProxy } from './memory.ts';
import { inProxy, onItsNode, PROXY_DOWN } from './proxy.ts';
import type { ProxyStanding, Standing } from './standing.ts';

/** What `system show web` says. */

type Report = Pick<Judged, 'state' | 'seenAt' | 'lines' | 'unknown' | 'table' | 'advice'>;

export function reportOf(
  all: readonly Standing[],
  proxy: ProxyStanding | undefined,
  troubles: readonly Trouble[],
  scene: Scene,
): Report {
  const unread = proxy && whyUnread(proxy, scene);
  const isUnknown = ({ site }: Standing) =>
    site.at === undefined || (isOfProxy(site) && (unread !== undefined || proxy?.isOut === true));
  const wordOf = (one: Standing) => (isUnknown(one) ? (one.excuse?.state ?? 'UNKNOWN') : answerWord(one));
  const rank = ({ site }: Standing) => (site.failing ? 0 : (site.certificate?.ends ?? Number.MAX_SAFE_INTEGER));
  const rows = all
    .toSorted((a, b) => rank(a) - rank(b))
    .map((one) =>
      ofGuest(ownerOf(one, proxy), [
        one.site.name,
        wordOf(one),
        one.guest ? guestName(one.guest) : '',
        one.site.certificate ? endDay(one.site.certificate.ends) : '',
      ]),
    );
  const unasked = all.filter(({ site }) => site.at === undefined && !unread && !proxy?.isOut);
  const unknown = [
    ...(unread ? [`Sites of the proxy: ${unread}`] : []),
    ...(unasked.length > 0 ? [`Not asked yet, for lack of time or of openssl in the proxy: ${namesOf(unasked)}`] : []),
  ];
  const times = all.filter(({ excuse }) => !excuse).flatMap(({ site }) => site.at ?? []);
  return {
    state: stateOf(all, troubles, unknown.length > 0),
    seenAt: Math.min(scene.at, ...times),
    unknown: unknown.map((line) => ofGuest(proxy?.guest.vmid, line)),
    lines: [...untrustedLines(all), ...(proxy ? skippedLines(proxy) : [])],
    table: { columns: ['Site', 'Answer', 'Guest', 'Certificate ends'], rows },
    advice: proxy ? adviceOf(all, proxy, scene) : [],
  };
}

const namesOf = (some: readonly Standing[]): string =>
  someOf(
    some.map(({ site }) => site.name),
    4,
  );

/** A site whose guest is unknown belongs to the proxy that serves it. */
const ownerOf = ({ site, guest }: Standing, proxy: ProxyStanding | undefined): number | undefined =>
  guest?.vmid ?? (isOfProxy(site) ? proxy?.guest.vmid : undefined);

function answerWord({ site, excuse }: Standing): string {
  if (!site.failing) return String(site.status ?? 'open');
  return excuse?.state ?? `DOWN, ${site.failure ?? String(site.status)}`;
}

function whyUnread({ memory, node, excuse, isOut }: ProxyStanding, { world }: Scene): string | undefined {
  if (excuse?.sort === 'off') return excuse.says;
  if (excuse?.sort === 'node') return `its node ${excuse.node} is away`;
  if (isOut) return undefined;
  if (memory.unread) return memory.unread.why;
  if (memory.invalid) return 'nginx refuses its configuration, and so does not list them';
  // A recording has no config, and so names no nodes with SSH access.
  if (!world.limits.systems.web) return undefined;
  if (node === undefined) return 'the cluster does not list the container of house.proxy';
  if (!world.limits.withAgent.includes(node)) return `that needs SSH access to ${node}. Or name them in systems.web`;
  return memory.at === undefined ? 'they were not asked yet' : undefined;
}

function stateOf(all: readonly Standing[], troubles: readonly Trouble[], hasUnknown: boolean): string {
  if (troubles.some(({ key }) => key === PROXY_DOWN)) return 'proxy DOWN';
  const down = all.filter(({ site, excuse }) => site.failing && excuse?.sort !== 'off').length;
  if (down > 0) return `${down} of ${all.length} DOWN`;
  const ending = troubles.filter(({ key }) => key.startsWith(CERTIFICATES));
  if (ending.some(({ severity }) => severity === 'critical')) return 'certificate EXPIRED';
  if (ending.length > 0) return 'certificate EXPIRES';
  if (all.some(({ excuse }) => excuse?.state === 'proxy down')) return 'proxy does NOT ANSWER';
  if (hasUnknown) return all.some(({ site }) => !isOfProxy(site)) ? 'partly UNKNOWN' : 'UNKNOWN, cannot be read';
  const up = all.filter(({ site }) => !site.failing).length;
  return up === all.length ? `OK, ${up} up` : `OK, ${up} up, ${all.length - up} off`;
}

function untrustedLines(all: readonly Standing[]): Marked<string>[] {
  return all.flatMap(({ site: { name, certificate, untrusted }, guest }) => {
    if (!certificate || !untrusted || untrusted === 'CERT_HAS_EXPIRED') return [];
    return [
      ofGuest(guest?.vmid, `The bot does not trust the certificate of ${name} (${untrusted}). That is no alert.`),
    ];
  });
}

const SKIPPED = {
  pattern: 'since the name is a pattern',
  listen: 'since nginx takes no plain request for it at an address of the proxy',
  closes: 'since nginx is told to close the connection',
} as const;

function skippedLines({ memory, guest }: ProxyStanding): Marked<string>[] {
  return [...Map.groupBy(memory.skipped ?? [], ({ why }) => why)].map(([why, sites]) => {
    const names = sites.map(({ name }) => name);
    return ofGuest(guest.vmid, `Not checked, ${SKIPPED[why]}: ${someOf(names, 4)}`);
  });
}

/** A renewal that nginx has missed is worth knowing weeks before it becomes an alert. */
function adviceOf(all: readonly Standing[], proxy: ProxyStanding, scene: Scene): SystemAdvice[] {
  const missed = all.filter(({ site }) => isNotReloaded(site) && !isEnding(site.certificate!, scene));
  if (missed.length === 0) return [];
  return [
    {
      key: 'web/reload',
      says: `nginx has not loaded the renewed certificate of ${count(missed.length, 'site')}: ${namesOf(missed)}`,
      next: `run ${onItsNode(proxy)}: ${inProxy(proxy, 'nginx -s reload')}`,
      vmid: proxy.guest.vmid,
    },
  ];
}
