import type { GuestName } from '../../../../core/news.ts';
import { readAddress } from '../../../../core/web.ts';
import { isIgnored } from '../detector.ts';
import type { Scene } from '../system.ts';
import { type Excuse, excuseOf, guestBehind, hasCrashed, hasLasted, hasStarted, named } from './excuses.ts';
import { isOfProxy, type ProxyMemory, type Site, sitesOf, type WebMemory } from './memory.ts';

/** The proxy and each site, held against what is known of the cluster now. */

export interface ProxyStanding {
  readonly memory: ProxyMemory;
  readonly guest: GuestName;
  /** It is undefined where the cluster does not list the container. */
  readonly node?: string;
  readonly excuse?: Excuse;
  /** Whether nginx is dead or its container stopped, for whatever reason. */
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

export function proxyStanding({ proxy }: WebMemory, scene: Scene): ProxyStanding | undefined {
  if (!proxy) return undefined;
  const now = scene.world.guests[proxy.vmid];
  const guest = now ? named(now) : { vmid: proxy.vmid };
  // A recording may hold the answers of the proxy alone.
  const isGone = !now && proxy.at !== undefined && Object.keys(scene.world.guests).length > 0;
  const excuse = now || isGone ? excuseOf(guest, scene) : undefined;
  const isStopped = now?.status === 'stopped';
  if (excuse) proxy.excusedAt = scene.at;
  if (isStopped || excuse?.sort === 'node') proxy.awayAt = scene.at;
  proxy.stoppedSince = isStopped && !excuse ? (proxy.stoppedSince ?? scene.at) : undefined;
  return { memory: proxy, guest, node: now?.node, excuse, isOut: isStopped || proxy.dead !== undefined };
}

export function standings(memory: WebMemory, proxy: ProxyStanding | undefined, scene: Scene): Standing[] {
  const sites = sitesOf(memory);
  for (const site of sites) site.guest = guestBehind(site, scene);
  return sites.map((site) => {
    const twin = twinOf(site, memory);
    const guest = site.guest ?? twin?.guest;
    const excuse = excuseFor(site, guest, isOfProxy(site) || twin ? proxy : undefined, scene);
    if (excuse) site.excusedAt = scene.at;
    if (guest && scene.world.guests[guest.vmid]?.status === 'stopped') site.stoppedAt = scene.at;
    return { site, twin, guest, excuse, isDue: !excuse && isDue(site, guest, scene) };
  });
}

function isDue(site: Site, guest: GuestName | undefined, scene: Scene): boolean {
  const { name, failing, at = 0, excusedAt } = site;
  // What is behind a wildcard may know only some of its names, and not the one that was made up to ask it.
  if (!failing || (name.startsWith('*') && site.usualStatus === undefined)) return false;
  if (guest && scene.world.guests[guest.vmid]?.status === 'stopped')
    return hasCrashed(guest, scene) && hasStarted(excusedAt, at, scene);
  return hasStarted(site.stoppedAt, at, scene) && hasLasted(failing, at, excusedAt, scene);
}

function twinOf({ address }: Site, { sites }: WebMemory): Site | undefined {
  const read = readAddress(address ?? '');
  if (!read) return undefined;
  const { host, port } = read;
  return sites[port === 443 || port === 80 ? `site/${host}` : `site/${host}:${port}`];
}

function excuseFor(
  site: Site,
  guest: GuestName | undefined,
  proxy: ProxyStanding | undefined,
  scene: Scene,
): Excuse | undefined {
  if (isIgnored(`web/${site.id}`, scene))
    return { sort: 'off', says: `${site.name} is ignored in the config`, state: 'ignored' };
  if (proxy?.excuse?.sort === 'off') return { ...proxy.excuse, state: 'proxy off' };
  const own = guest && excuseOf(guest, scene);
  if (own || !proxy) return own;
  if (proxy.isOut || proxy.excuse?.sort === 'node') return { sort: 'busy', state: 'proxy down' };
  // While the proxy is backed up and still answers, what it says of other guests holds.
  return proxy.excuse && !isOfProxy(site) ? { sort: 'busy', state: 'proxy busy' } : undefined;
}
