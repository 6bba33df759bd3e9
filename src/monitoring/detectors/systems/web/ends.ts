import { someOf } from '../../guest-names.ts';
import type { Judged, Scene } from '../system.ts';
import { isEnding } from './certificates.ts';
import { CERTIFICATES, PROXY_NETWORK } from './down.ts';
import type { Site, WebMemory } from './memory.ts';
import { PROXY_CONFIG, PROXY_DOWN } from './proxy.ts';
import type { ProxyStanding, Standing } from './standing.ts';

/** How each trouble that was posted would end now: resolved where its very sites are well, else as no longer seen. */

interface End {
  readonly isWell: boolean;
  readonly says?: string;
}

export function endsOf(
  posted: WebMemory['posted'],
  all: readonly Standing[],
  proxy: ProxyStanding | undefined,
  scene: Scene,
): Required<Pick<Judged, 'isWell' | 'ended'>> {
  const byId = new Map(all.map((one) => [one.site.id, one]));
  const ends = new Map(
    Object.entries(posted).map(([key, ids]) => {
      const isOfNginx = key === PROXY_DOWN || key === PROXY_CONFIG;
      return [key, isOfNginx ? endOfProxy(proxy) : endOfSites(key, ids, byId, scene)];
    }),
  );
  return {
    isWell: (key) => ends.get(key)?.isWell ?? false,
    ended: Object.fromEntries([...ends].flatMap(([key, { says }]) => (says ? [[key, says]] : []))),
  };
}

function endOfProxy(proxy: ProxyStanding | undefined): End {
  if (proxy?.excuse?.sort === 'off') return { isWell: false, says: `proxy ${proxy.excuse.says}` };
  return { isWell: proxy?.memory.at !== undefined };
}

function endOfSites(key: string, ids: readonly string[], byId: ReadonlyMap<string, Standing>, scene: Scene): End {
  const left = ids.flatMap((id) => byId.get(id) ?? []);
  const gone = ids.filter((id) => !byId.has(id)).map((id) => id.replace(/^\w+\//, ''));
  if (left.every(({ site }) => isMended(key, site, scene))) {
    if (gone.length === 0) return { isWell: true };
    const others = left.length > 0 ? '; the other sites are OK' : '';
    return { isWell: false, says: `${someOf(gone, 2)} ${gone.length > 1 ? 'were' : 'was'} removed${others}` };
  }
  const [says] = left.flatMap(({ excuse }) => (excuse?.sort === 'off' ? excuse.says : []));
  return { isWell: false, says };
}

function isMended(key: string, { certificate, failing, upstream }: Site, scene: Scene): boolean {
  if (key.startsWith(CERTIFICATES)) return certificate !== undefined && !isEnding(certificate, scene);
  return !failing || (key === PROXY_NETWORK && (upstream?.reach === 'open' || upstream?.reach === 'refused'));
}
