import { certificateSeverity, endDay } from '../../certificates.ts';
import { someOf } from '../../guest-names.ts';
import type { Scene, Trouble } from '../system.ts';
import { CERTIFICATES, type Finding } from './down.ts';
import { type Certificate, isOfProxy, type Site, type WebMemory } from './memory.ts';
import { inProxy, onItsNode } from './proxy.ts';
import type { ProxyStanding, Standing } from './standing.ts';

/** Certificates near their end, as they are served. One that many sites share is one trouble. */

/** One that lives for days only is always near its end. Once it was seen renewed, only its last quarter counts. */
function limitOf({ starts, ends, isRenewal }: Certificate, { world }: Scene): number {
  return isRenewal ? Math.min(world.limits.certificate, (ends - starts) / 4) : world.limits.certificate;
}

export const isEnding = (certificate: Certificate, scene: Scene): boolean =>
  certificate.ends - certificate.at <= limitOf(certificate, scene);

/** Whether nginx would serve a later certificate if it read its files again. */
export const isNotReloaded = ({ certificate, fileEnds = 0 }: Site): boolean =>
  certificate !== undefined && fileEnds > Math.max(certificate.ends, certificate.at);

export function certificateFindings(
  all: readonly Standing[],
  proxy: ProxyStanding | undefined,
  { posted }: WebMemory,
  scene: Scene,
): Finding[] {
  const ending = all.filter(
    ({ site, excuse }) => site.certificate && excuse?.sort !== 'off' && isEnding(site.certificate, scene),
  );
  const postedKeys = Object.keys(posted).filter((key) => key.startsWith(CERTIFICATES));
  const same = Map.groupBy(ending, ({ site: { certificate } }) => `${certificate!.starts}/${certificate!.ends}`);
  const byKey = new Map<string, Standing[]>();
  for (const group of same.values()) {
    const known = postedKeys.find((key) => group.some(({ site }) => posted[key]!.includes(site.id)));
    const key = known ?? `${CERTIFICATES}${group[0]!.site.name}`;
    byKey.set(key, [...(byKey.get(key) ?? []), ...group]);
  }
  return [...byKey].map(([key, group]) => ({
    trouble: troubleOf(key, group, proxy, scene),
    ids: group.map(({ site }) => site.id),
  }));
}

function troubleOf(key: string, group: readonly Standing[], proxy: ProxyStanding | undefined, scene: Scene): Trouble {
  // The first to end decides, and of equal ones that of the proxy, whose file is known.
  const { site, guest } = group.toSorted(
    (a, b) =>
      a.site.certificate!.ends - b.site.certificate!.ends || Number(isOfProxy(b.site)) - Number(isOfProxy(a.site)),
  )[0]!;
  const certificate = site.certificate!;
  const { ends, at } = certificate;
  const names = [...new Set(group.map((one) => one.site.name))];
  const some = someOf(names, 2);
  const isExpired = ends <= at;
  const { means, ...advice } = proxy && isOfProxy(site) ? inNginx(site, proxy) : elsewhere(site, guest);
  return {
    ...advice,
    key,
    kinds: { bad: 'certificate-expiring', ok: 'certificate-ok' },
    severity: certificateSeverity(ends - at, limitOf(certificate, scene)),
    title: isExpired ? `Certificate EXPIRED: ${some}` : `Certificate expires on ${endDay(ends)}: ${some}`,
    means: [
      isExpired ? `It ended on ${endDay(ends)}. Browsers refuse the site.` : 'From then on, browsers refuse the site.',
      ...means,
      ...(names.length > 3 ? [`Sites: ${someOf(names, 12)}`] : []),
    ],
    parts: names,
    seenAt: at,
    after: 0,
    subject: `the certificate of ${some}`,
    over: `A renewed certificate is served for ${some}`,
    facts: { sites: names, notAfter: ends },
  };
}

type Advice = Pick<Trouble, 'means' | 'next' | 'commands' | 'guest' | 'nodes' | 'cause'>;

function inNginx(site: Site, proxy: ProxyStanding): Advice {
  const about = { guest: proxy.guest, nodes: proxy.node === undefined ? [] : [proxy.node] };
  if (isNotReloaded(site))
    return {
      ...about,
      means: [`Its file is renewed, until ${endDay(site.fileEnds!)}, but nginx still serves the old one.`],
      next: `reload nginx. Run ${onItsNode(proxy)}:`,
      commands: [inProxy(proxy, 'nginx -s reload')],
      cause: 'web/reload',
    };
  return {
    ...about,
    means: site.fileEnds === undefined ? [] : ['Its file in the proxy is not renewed either.'],
    next: `renew it in the proxy, then reload nginx. If it comes from certbot, run ${onItsNode(proxy)}:`,
    commands: [inProxy(proxy, 'certbot renew'), inProxy(proxy, 'nginx -s reload')],
  };
}

const elsewhere = ({ name, address = name }: Site, guest: Standing['guest']): Advice => ({
  means: [`It is served at ${address}.`],
  next: 'renew it, then reload the program that serves it.',
  guest,
});
