import { certificateSeverity, endDay } from '../../certificates.ts';
import { someOf } from '../../guest-names.ts';
import type { Scene, Trouble } from '../system.ts';
import { CERTIFICATES, type Finding } from './down.ts';
import { type Certificate, isOfProxy, type Site, type WebMemory } from './memory.ts';
import { inProxy, onItsNode } from './proxy.ts';
import type { ProxyStanding, Standing } from './standing.ts';

/** Finds certificates near their end, as they are served. One that many sites share is one trouble. */

type WithCertificate = Standing & { readonly site: { readonly certificate: Certificate } };

/**
 * A certificate that lives for days only is always near its end. Once it was seen renewed, only its last quarter
 * counts.
 */
function warningTimeOf({ starts, ends, isRenewal }: Certificate, { world }: Scene): number {
  if (isRenewal) return Math.min(world.limits.certificate, (ends - starts) / 4);
  return world.limits.certificate;
}

export const isEnding = (certificate: Certificate, context: Scene): boolean =>
  certificate.ends - certificate.at <= warningTimeOf(certificate, context);

/** Whether nginx would serve a later certificate if it read its files again. */
export const isNotReloaded = ({ certificate, fileEnds = 0 }: Site): boolean =>
  certificate !== undefined && fileEnds > Math.max(certificate.ends, certificate.at);

export function certificateFindings(
  sites: readonly Standing[],
  proxy: ProxyStanding | undefined,
  { posted }: WebMemory,
  context: Scene,
): Finding[] {
  const ending = sites.filter((standing): standing is WithCertificate => {
    const { site, excuse } = standing;
    return site.certificate !== undefined && excuse?.sort !== 'off' && isEnding(site.certificate, context);
  });
  const postedAlerts = Object.entries(posted).filter(([key]) => key.startsWith(CERTIFICATES));
  const byCertificate = Map.groupBy(ending, ({ site: { certificate } }) => `${certificate.starts}/${certificate.ends}`);
  const byKey = new Map<string, WithCertificate[]>();
  for (const group of byCertificate.values()) {
    const [postedKey] = postedAlerts.find(([, ids]) => group.some(({ site }) => ids.includes(site.id))) ?? [];
    // No group of groupBy is empty.
    const key = postedKey ?? `${CERTIFICATES}${group[0]!.site.name}`;
    byKey.set(key, [...(byKey.get(key) ?? []), ...group]);
  }
  return [...byKey].map(([key, group]) => ({
    trouble: certificateTrouble(key, group, proxy, context),
    ids: group.map(({ site }) => site.id),
  }));
}

function certificateTrouble(
  key: string,
  group: readonly WithCertificate[],
  proxy: ProxyStanding | undefined,
  context: Scene,
): Trouble {
  // The first to end decides, and of equal ones that of the proxy, whose file is known.
  const [first] = group.toSorted(
    (a, b) =>
      a.site.certificate.ends - b.site.certificate.ends || Number(isOfProxy(b.site)) - Number(isOfProxy(a.site)),
  );
  if (!first) throw new Error(`${key} has no site`);
  const { site, guest } = first;
  const { certificate } = site;
  const { ends, at } = certificate;
  const names = [...new Set(group.map(({ site }) => site.name))];
  const shortList = someOf(names, 2);
  const advice = proxy && isOfProxy(site) ? adviceForProxy(site, proxy) : adviceForAddress(site, guest);

  let title = `Certificate expires on ${endDay(ends)}: ${shortList}`;
  let consequence = 'From then on, browsers refuse the site.';
  if (ends <= at) {
    title = `Certificate EXPIRED: ${shortList}`;
    consequence = `It ended on ${endDay(ends)}. Browsers refuse the site.`;
  }
  const means = [consequence, ...advice.means];
  if (names.length > 3) means.push(`Sites: ${someOf(names, 12)}`);
  return {
    ...advice,
    key,
    kinds: { bad: 'certificate-expiring', ok: 'certificate-ok' },
    severity: certificateSeverity(ends - at, warningTimeOf(certificate, context)),
    title,
    means,
    parts: names,
    seenAt: at,
    after: 0,
    subject: `the certificate of ${shortList}`,
    over: `A renewed certificate is served for ${shortList}`,
    facts: { sites: names, notAfter: ends },
  };
}

type Advice = Pick<Trouble, 'means' | 'next' | 'commands' | 'guest' | 'nodes' | 'cause'>;

function adviceForProxy(site: Site, proxy: ProxyStanding): Advice {
  const about = { guest: proxy.guest, nodes: proxy.node === undefined ? [] : [proxy.node] };
  if (site.fileEnds !== undefined && isNotReloaded(site))
    return {
      ...about,
      means: [`Its file is renewed, until ${endDay(site.fileEnds)}, but nginx still serves the old one.`],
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

const adviceForAddress = ({ name, address = name }: Site, guest: Standing['guest']): Advice => ({
  means: [`It is served at ${address}.`],
  next: 'renew it, then reload the program that serves it.',
  guest,
});
