import type { GuestName, Observation } from '../../../../core/news.ts';
import {
  addressAnswer,
  addressName,
  type ProxyAnswer,
  type ProxySite,
  proxyAnswer,
  type Visit,
} from '../../../../core/web.ts';
import { nextReading } from '../readings.ts';
import type { Scene } from '../system.ts';

/** What the sites last answered. Times are epoch seconds. */
export interface WebMemory {
  proxy?: ProxyMemory;
  /** By `site/NAME` for those of the proxy, and `address/NAME` for those of the config. */
  sites: Record<string, Site>;
  /** By the key of a trouble that was posted, the ids of its sites. */
  posted: Record<string, string[]>;
  /** By vmid, the sites that the card of its node names. */
  onNodeCards: Record<number, { readonly node: string; readonly names: readonly string[] }>;
}

export interface ProxyMemory {
  readonly vmid: number;
  /** Of its last answer. */
  at?: number;
  /** Why the last question got no answer. */
  unread?: { readonly why: string; readonly status: number };
  /** No site gets anything from nginx. */
  dead?: Failing & { readonly runs: boolean };
  /** nginx refuses its files. */
  invalid?: Failing;
  /** Its container is stopped, and nobody did that. */
  stoppedSince?: number;
  /** When its container was last seen stopped, or on a node that is away. */
  awayAt?: number;
  excusedAt?: number;
  skipped?: ProxyAnswer['skipped'];
  /** When the guests behind the upstreams were last looked for. */
  guestsAt?: number;
}

/** Answers in a row that were bad. */
export interface Failing {
  readonly since: number;
  readonly count: number;
}

export interface Site extends Pick<ProxySite, 'upstream' | 'fileEnds' | 'status' | 'failure'> {
  readonly id: string;
  readonly name: string;
  /** Only those of the config have one. */
  address?: string;
  /** Of its last answer. */
  at?: number;
  failing?: Failing;
  /** The last status with which it counted as up. */
  usualStatus?: number;
  certificate?: Certificate;
  untrusted?: string;
  /** The guests that have its address. It is undefined until they were looked for. */
  owners?: readonly number[];
  /** The one that was last seen behind it, which may have been removed since. */
  guest?: GuestName;
  /** When its guest was last seen stopped. */
  stoppedAt?: number;
  /** When its guest was last moved, backed up or on a lost node. */
  excusedAt?: number;
}

export interface Certificate {
  readonly starts: number;
  readonly ends: number;
  /** When it was last served. */
  readonly at: number;
  /** It took the place of an earlier one, so something renews it. */
  readonly isRenewal: boolean;
}

export const isOfProxy = ({ id }: Site): boolean => id.startsWith('site/');

export const sitesOf = ({ sites }: WebMemory): Site[] =>
  Object.values(sites).sort((a, b) => (a.name < b.name ? -1 : 1));

const failedAgain = (before: Failing | undefined, at: number): Failing => ({
  since: before?.since ?? at,
  count: (before?.count ?? 0) + 1,
});

export function remember(memory: WebMemory, seen: Observation): void {
  const name = addressName(seen.endpoint);
  if (name === undefined) seeProxy(memory, seen);
  else seeAddress(memory, name, seen);
}

function seeAddress(memory: WebMemory, name: string, seen: Observation): void {
  const answer = nextReading(undefined, addressAnswer, seen).good?.facts;
  if (!answer) return;
  const site = siteNamed(memory, 'address', name);
  if (site.address !== answer.address) site.certificate = undefined;
  if (site.guest?.vmid !== answer.guest) site.guest = undefined;
  site.address = answer.address;
  site.owners = answer.guest === undefined ? [] : [answer.guest];
  if (answer.certificate) site.untrusted = answer.untrusted;
  seeVisit(site, answer, seen.at);
}

function siteNamed({ sites }: WebMemory, sort: 'site' | 'address', name: string): Site {
  const id = `${sort}/${name}`;
  sites[id] ??= { id, name };
  return sites[id];
}

export const wasAsked = ({ status, failure }: Visit): boolean => status !== undefined || failure !== undefined;

function seeProxy(memory: WebMemory, seen: Observation): void {
  const { at } = seen;
  const { good, failed } = nextReading(undefined, proxyAnswer, seen);
  if (!good) {
    if (memory.proxy && failed) memory.proxy.unread = { why: failed.why, status: failed.status };
    return;
  }
  const answer = good.facts;
  if (memory.proxy?.vmid !== answer.vmid) memory.proxy = { vmid: answer.vmid };
  const { proxy } = memory;
  proxy.at = at;
  proxy.unread = undefined;
  proxy.invalid = answer.valid ? undefined : failedAgain(proxy.invalid, at);
  proxy.dead = isDead(answer) ? { ...failedAgain(proxy.dead, at), runs: answer.runs } : undefined;
  if (!answer.valid) return;
  proxy.skipped = answer.skipped;
  if (answer.guests) proxy.guestsAt = at;
  const listed = new Set(answer.sites.map(({ name }) => name));
  for (const site of Object.values(memory.sites))
    if (isOfProxy(site) && !listed.has(site.name)) delete memory.sites[site.id];
  for (const one of answer.sites) {
    const site = siteNamed(memory, 'site', one.name);
    // A dead proxy says nothing of what is behind it.
    const isVisited = wasAsked(one) && !proxy.dead;
    if (isVisited) seeVisit(site, one, at);
    if (isVisited) site.fileEnds = one.fileEnds;
    if (isVisited || !site.upstream) seeUpstream(site, one);
    if (!one.tls) site.certificate = undefined;
    if (answer.guests) seeOwners(site, answer.guests);
  }
}

/** Over plain http, silence may as well come from a guest. A TLS handshake needs nginx alone. */
function isDead({ runs, sites }: ProxyAnswer): boolean {
  const asked = sites.filter(wasAsked);
  if (asked.some(({ status, certificate }) => status !== undefined || certificate !== undefined)) return false;
  if (!runs) return true;
  return asked.length > 0 && (asked.every(({ failure }) => failure === 'refused') || asked.some(({ tls }) => tls));
}

function seeUpstream(site: Site, { upstream }: ProxySite): void {
  if (site.upstream?.address !== upstream?.address) Object.assign(site, { owners: undefined, guest: undefined });
  site.upstream = upstream;
}

/** A guest that is down or removed no longer has its address, and is still the one that the site waits for. */
function seeOwners(site: Site, guests: NonNullable<ProxyAnswer['guests']>): void {
  const found = new Map(Object.entries(guests)).get(site.upstream?.address ?? '') ?? [];
  if (found.length === 0 && site.failing && site.owners) return;
  site.owners = found;
  if (site.guest && !found.includes(site.guest.vmid)) site.guest = undefined;
}

/** 520 to 524 are what Cloudflare says for 502 to 504. */
const GATEWAY_ERRORS = /^5(0[2-4]|2[0-4])$/;

export const hasFailed = ({ status = 0, failure }: Visit): boolean =>
  failure !== undefined || GATEWAY_ERRORS.test(String(status));

/** Another error of the server opens no alert. But it does not end one either, unless the site always answered so. */
function isDown(site: Site, visit: Visit): boolean {
  if (hasFailed(visit)) return true;
  const { status = 0 } = visit;
  return site.failing !== undefined && status >= 500 && status !== site.usualStatus;
}

function seeVisit(site: Site, visit: Visit, at: number): void {
  const { status, failure, certificate } = visit;
  site.failing = isDown(site, visit) ? failedAgain(site.failing, at) : undefined;
  Object.assign(site, { at, status, failure });
  if (!site.failing) site.usualStatus = status;
  if (!certificate) return;
  const before = site.certificate;
  const isRenewal =
    before?.ends === certificate.ends ? before.isRenewal : certificate.ends > (before?.ends ?? Infinity);
  site.certificate = { ...certificate, at, isRenewal };
}

/** What the config no longer names is forgotten. Without a config, all that a recording holds counts. */
export function followConfig(memory: WebMemory, { world }: Scene): void {
  const settings = world.limits.systems.web;
  if (!settings) return;
  const isSameProxy = memory.proxy?.vmid === settings.proxy;
  if (!isSameProxy) memory.proxy = settings.proxy === undefined ? undefined : { vmid: settings.proxy };
  const named = new Set(settings.addresses);
  for (const site of Object.values(memory.sites))
    if (isOfProxy(site) ? !isSameProxy : !named.has(site.name)) delete memory.sites[site.id];
}
