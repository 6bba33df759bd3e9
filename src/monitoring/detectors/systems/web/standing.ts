import type { GuestName } from '../../../../core/news.ts';
import { readAddress } from '../../../../core/web.ts';
import { bareGuestName } from '../bare-guest-name.ts';
import { isIgnored } from '../detector.ts';
import type { Scene } from '../system.ts';
import { type Excuse, excuseOf, guestBehind, hasCrashed, hasLasted, hasStarted } from './excuses.ts';
import { isOfProxy, type ProxyMemory, type Site, sitesOf, type WebMemory } from './memory.ts';

/** Holds the proxy and each site against what is known of the cluster now. */

export interface ProxyStanding {
  readonly memory: ProxyMemory;
  readonly guest: GuestName;
  /** It is undefined where the cluster does not list the container. */
  readonly node?: string;
  readonly excuse?: Excuse;
  /** Whether nginx is down or its container stopped, for whatever reason. */
  readonly isOut: boolean;
}

export interface Standing {
  readonly site: Site;
  /** For an address of the config, the site of the proxy that has the same name. */
  readonly twin?: Site;
  readonly guest?: GuestName;
  readonly excuse?: Excuse;
  /** Whether it has failed for long enough, and nothing excuses it. */
  readonly isDue: boolean;
}

export function proxyStanding({ proxy }: WebMemory, context: Scene): ProxyStanding | undefined {
  if (!proxy) return undefined;
  const listed = context.world.guests[proxy.vmid];
  const guest = listed ? bareGuestName(listed) : { vmid: proxy.vmid };
  // A recording may hold the answers of the proxy alone.
  const isGone = !listed && proxy.at !== undefined && Object.keys(context.world.guests).length > 0;
  const excuse = listed || isGone ? excuseOf(guest, context) : undefined;
  const isStopped = listed?.status === 'stopped';
  if (excuse) proxy.excusedAt = context.at;
  if (isStopped || excuse?.sort === 'node') proxy.awayAt = context.at;
  if (isStopped && !excuse) proxy.stoppedSince ??= context.at;
  else proxy.stoppedSince = undefined;
  return { memory: proxy, guest, node: listed?.node, excuse, isOut: isStopped || proxy.dead !== undefined };
}

export function standings(memory: WebMemory, proxy: ProxyStanding | undefined, context: Scene): Standing[] {
  const sites = sitesOf(memory);
  for (const site of sites) site.guest = guestBehind(site, context);
  return sites.map((site) => {
    const twin = twinOf(site, memory);
    const guest = site.guest ?? twin?.guest;
    const itsProxy = isOfProxy(site) || twin ? proxy : undefined;
    const excuse = excuseFor(site, guest, itsProxy, context);
    if (excuse) site.excusedAt = context.at;
    if (guest && context.world.guests[guest.vmid]?.status === 'stopped') site.stoppedAt = context.at;
    return { site, twin, guest, excuse, isDue: !excuse && isDue(site, guest, context) };
  });
}

function isDue(site: Site, guest: GuestName | undefined, context: Scene): boolean {
  const { name, failing, at = 0, excusedAt } = site;
  // What is behind a wildcard may know only some of its names, and not the one that was made up to ask it.
  if (!failing || (name.startsWith('*') && site.usualStatus === undefined)) return false;
  if (guest && context.world.guests[guest.vmid]?.status === 'stopped')
    return hasCrashed(guest, context) && hasStarted(excusedAt, at, context);
  return hasStarted(site.stoppedAt, at, context) && hasLasted(failing, at, excusedAt, context);
}

function twinOf({ address }: Site, { sites }: WebMemory): Site | undefined {
  const parsed = readAddress(address ?? '');
  if (!parsed) return undefined;
  const { host, port } = parsed;
  return sites[port === 443 || port === 80 ? `site/${host}` : `site/${host}:${port}`];
}

function excuseFor(
  site: Site,
  guest: GuestName | undefined,
  proxy: ProxyStanding | undefined,
  context: Scene,
): Excuse | undefined {
  if (isIgnored(`web/${site.id}`, context))
    return { sort: 'off', says: `${site.name} is ignored in the config`, state: 'ignored' };
  if (proxy?.excuse?.sort === 'off') return { ...proxy.excuse, state: 'proxy off' };
  const guestExcuse = guest && excuseOf(guest, context);
  if (guestExcuse || !proxy) return guestExcuse;
  if (proxy.isOut || proxy.excuse?.sort === 'node') return { sort: 'busy', state: 'proxy down' };
  // While the proxy is backed up and still answers, what it says of other guests holds.
  if (proxy.excuse && !isOfProxy(site)) return { sort: 'busy', state: 'proxy busy' };
  return undefined;
}
