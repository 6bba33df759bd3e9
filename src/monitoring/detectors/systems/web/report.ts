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

/** Words what `system show web` says. */

type Report = Pick<Judged, 'state' | 'seenAt' | 'lines' | 'unknown' | 'table' | 'advice'>;

export function reportOf(
  sites: readonly Standing[],
  proxy: ProxyStanding | undefined,
  troubles: readonly Trouble[],
  context: Scene,
): Report {
  const unread = proxy && whyUnread(proxy, context);
  const isUnknown = ({ site }: Standing) =>
    site.at === undefined || (isOfProxy(site) && (unread !== undefined || proxy?.isOut === true));
  const wordOf = (standing: Standing) => {
    if (isUnknown(standing)) return standing.excuse?.state ?? 'UNKNOWN';
    return answerWord(standing);
  };
  const rank = ({ site }: Standing) => {
    if (site.failing) return 0;
    return site.certificate?.ends ?? Number.MAX_SAFE_INTEGER;
  };
  const rows = sites
    .toSorted((a, b) => rank(a) - rank(b))
    .map((standing) =>
      ofGuest(ownerOf(standing, proxy), [
        standing.site.name,
        wordOf(standing),
        standing.guest ? guestName(standing.guest) : '',
        standing.site.certificate ? endDay(standing.site.certificate.ends) : '',
      ]),
    );
  const unasked = sites.filter(({ site }) => site.at === undefined && !unread && !proxy?.isOut);
  const unknown: string[] = [];
  if (unread) unknown.push(`Sites of the proxy: ${unread}`);
  if (unasked.length > 0)
    unknown.push(`Not asked yet, for lack of time or of openssl in the proxy: ${namesOf(unasked)}`);
  const lines = untrustedLines(sites);
  if (proxy) lines.push(...skippedLines(proxy));
  const times = sites.filter(({ excuse }) => !excuse).flatMap(({ site }) => site.at ?? []);
  return {
    state: summarizeState(sites, troubles, unknown.length > 0),
    seenAt: Math.min(context.at, ...times),
    unknown: unknown.map((line) => ofGuest(proxy?.guest.vmid, line)),
    lines,
    table: { columns: ['Site', 'Answer', 'Guest', 'Certificate ends'], rows },
    advice: proxy ? reloadAdvice(sites, proxy, context) : [],
  };
}

function namesOf(sites: readonly Standing[]): string {
  const names = sites.map(({ site }) => site.name);
  return someOf(names, 4);
}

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
  if (memory.at === undefined) return 'they were not asked yet';
  return undefined;
}

function summarizeState(sites: readonly Standing[], troubles: readonly Trouble[], hasUnknown: boolean): string {
  if (troubles.some(({ key }) => key === PROXY_DOWN)) return 'proxy DOWN';
  const down = sites.filter(({ site, excuse }) => site.failing && excuse?.sort !== 'off').length;
  if (down > 0) return `${down} of ${sites.length} DOWN`;
  const ending = troubles.filter(({ key }) => key.startsWith(CERTIFICATES));
  if (ending.some(({ severity }) => severity === 'critical')) return 'certificate EXPIRED';
  if (ending.length > 0) return 'certificate EXPIRES';
  if (sites.some(({ excuse }) => excuse?.state === 'proxy down')) return 'proxy does NOT ANSWER';
  if (hasUnknown) return sites.some(({ site }) => !isOfProxy(site)) ? 'partly UNKNOWN' : 'UNKNOWN, cannot be read';
  const up = sites.filter(({ site }) => !site.failing).length;
  if (up === sites.length) return `OK, ${up} up`;
  return `OK, ${up} up, ${sites.length - up} off`;
}

function untrustedLines(sites: readonly Standing[]): Marked<string>[] {
  return sites.flatMap(({ site: { name, certificate, untrusted }, guest }) => {
    if (!certificate || !untrusted || untrusted === 'CERT_HAS_EXPIRED') return [];
    return [
      ofGuest(guest?.vmid, `The bot does not trust the certificate of ${name} (${untrusted}). That is no alert.`),
    ];
  });
}

const WHY_SKIPPED = {
  pattern: 'since the name is a pattern',
  listen: 'since nginx takes no plain request for it at an address of the proxy',
  closes: 'since nginx is told to close the connection',
} as const;

function skippedLines({ memory, guest }: ProxyStanding): Marked<string>[] {
  return [...Map.groupBy(memory.skipped ?? [], ({ why }) => why)].map(([why, sites]) => {
    const names = sites.map(({ name }) => name);
    return ofGuest(guest.vmid, `Not checked, ${WHY_SKIPPED[why]}: ${someOf(names, 4)}`);
  });
}

/** A renewal that nginx has missed is worth knowing weeks before it becomes an alert. */
function reloadAdvice(sites: readonly Standing[], proxy: ProxyStanding, context: Scene): SystemAdvice[] {
  const missed = sites.filter(
    ({ site }) => site.certificate && isNotReloaded(site) && !isEnding(site.certificate, context),
  );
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
