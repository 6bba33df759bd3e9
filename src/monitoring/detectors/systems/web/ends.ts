import { someOf } from '../../guest-names.ts';
import type { Judged, Scene } from '../system.ts';
import { isEnding } from './certificates.ts';
import { CERTIFICATES, PROXY_NETWORK } from './down.ts';
import type { Site, WebMemory } from './memory.ts';
import { PROXY_CONFIG, PROXY_DOWN } from './proxy.ts';
import type { ProxyStanding, Standing } from './standing.ts';

/** Says how each posted trouble would end now: resolved where its very sites are healthy, else as no longer seen. */

interface AlertEnd {
  readonly isHealthy: boolean;
  readonly says?: string;
}

export function endsOf(
  posted: WebMemory['posted'],
  sites: readonly Standing[],
  proxy: ProxyStanding | undefined,
  context: Scene,
): Required<Pick<Judged, 'isHealthy' | 'ended'>> {
  const byId = new Map(sites.map((standing) => [standing.site.id, standing]));
  const ends = new Map(
    Object.entries(posted).map(([key, ids]) => {
      const isOfNginx = key === PROXY_DOWN || key === PROXY_CONFIG;
      return [key, isOfNginx ? endOfProxy(proxy) : endOfSites(key, ids, byId, context)];
    }),
  );
  const ended: Record<string, string> = {};
  for (const [key, { says }] of ends) {
    if (says) ended[key] = says;
  }
  return { isHealthy: (key) => ends.get(key)?.isHealthy ?? false, ended };
}

function endOfProxy(proxy: ProxyStanding | undefined): AlertEnd {
  if (proxy?.excuse?.sort === 'off') return { isHealthy: false, says: `proxy ${proxy.excuse.says}` };
  return { isHealthy: proxy?.memory.at !== undefined };
}

function endOfSites(
  key: string,
  ids: readonly string[],
  byId: ReadonlyMap<string, Standing>,
  context: Scene,
): AlertEnd {
  const remaining = ids.flatMap((id) => byId.get(id) ?? []);
  const gone = ids.filter((id) => !byId.has(id)).map((id) => id.replace(/^\w+\//, ''));
  if (remaining.every(({ site }) => isFixed(key, site, context))) {
    if (gone.length === 0) return { isHealthy: true };
    const others = remaining.length > 0 ? '; the other sites are OK' : '';
    const verb = gone.length > 1 ? 'were' : 'was';
    return { isHealthy: false, says: `${someOf(gone, 2)} ${verb} removed${others}` };
  }
  const says = remaining.map(({ excuse }) => excuse).find((excuse) => excuse?.sort === 'off')?.says;
  return { isHealthy: false, says };
}

function isFixed(key: string, { certificate, failing, upstream }: Site, context: Scene): boolean {
  if (key.startsWith(CERTIFICATES)) return certificate !== undefined && !isEnding(certificate, context);
  return !failing || (key === PROXY_NETWORK && (upstream?.reach === 'open' || upstream?.reach === 'refused'));
}
