import { domainToASCII } from 'node:url';
import { parseIpAddress } from '../../src/core/network/ip-addresses.ts';
import { defineOption, type OptionReading, quoteTyped, wholeNumberBetween } from './define.ts';
import { readGuest } from './guests.ts';

const DOMAIN = /^(?=.{4,253}$)([a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?\.)+(?=[a-z])[a-z0-9-]{0,62}[a-z0-9]$/;

/** The value is as DNS has it: in lower case, and `münchen.example.org` as `xn--mnchen-3ya.example.org`. */
function readDomain(text: string): OptionReading<string> {
  const typed = text.replace(/^https?:\/\//i, '').replace(/\.?\/?$/, '');
  if (typed.includes(',')) return { problem: `${quoteTyped(text)} has a comma: one name of the site is enough` };
  if (/\.\S+\s+\S+\./.test(typed))
    return { problem: `${quoteTyped(text)} has several names: one name of the site is enough` };
  if (typed.includes('*')) return { problem: `${quoteTyped(text)} has a wildcard: name the site by its first domain` };
  if (/[/?#]/.test(typed))
    return { problem: `${quoteTyped(text)} has a path: a whole domain is published, without one` };
  if (/:\d*$/.test(typed)) return { problem: `${quoteTyped(text)} has a port: give the domain alone` };
  if (/^[\d.]+$/.test(typed)) return { problem: `${quoteTyped(text)} is an address, not a domain` };
  const ascii = /[\s@:%]/.test(typed) ? '' : domainToASCII(typed);
  if (DOMAIN.test(ascii)) return { value: ascii };
  return { problem: `${quoteTyped(text)} is not a domain` };
}

export const domainOption = defineOption({
  summary: 'Domain of the web site',
  example: 'domain:wiki.example.org',
  read: readDomain,
});

/** The node program takes this many. */
const MAX_NAMES = 20;

function readDomainOrWildcard(text: string): OptionReading<string> {
  const [, star = '', rest = ''] = /^(?:https?:\/\/)?(\*\.)?(.*)$/is.exec(text) ?? [];
  if (rest.includes('*')) return { problem: `${quoteTyped(text)} has a wildcard that is not its whole first part` };
  const reading = readDomain(star ? rest : text);
  return 'value' in reading ? { value: star + reading.value } : reading;
}

export interface SiteNames {
  /** It is the first name without a wildcard. The site's file and its certificate are called after it. */
  readonly domain: string;
  readonly aliases: readonly string[];
}

function readSiteNames(text: string): OptionReading<SiteNames> {
  const names = new Set<string>();
  for (const typed of text.split(/[\s,]+/).filter(Boolean)) {
    const reading = readDomainOrWildcard(typed);
    if ('problem' in reading) return reading;
    names.add(reading.value);
  }
  if (names.size === 0) return { problem: `${quoteTyped(text)} is not a domain` };
  if (names.size > MAX_NAMES) return { problem: `these are ${names.size} names, and a site may have ${MAX_NAMES}` };
  const domain = [...names].find((name) => !name.startsWith('*'));
  if (domain === undefined)
    return { problem: `${quoteTyped(text)} has a wildcard alone: add a name without one, after a comma` };
  return { value: { domain, aliases: [...names].filter((name) => name !== domain) } };
}

export const siteNamesOption = defineOption({
  summary: 'Domain of the web site, or several with commas between them',
  example: 'domain:wiki.example.org',
  longest: 2000,
  read: readSiteNames,
});

/** Only one spelling is taken, since nginx would read `010.0.0.1` or `0x0a000001` as another address than people do. */
export function readUpstreamAddress(text: string): OptionReading<string> {
  const address = parseIpAddress(text);
  if (address?.family === 4) return { value: text };
  if (address) return { problem: `${quoteTyped(text)} is an IPv6 address, and a site leads to IPv4` };
  const [, ip, port] = /^(?:http:\/\/)?([\d.]+):(\d+)\/?$/i.exec(text) ?? [];
  if (ip !== undefined && port !== undefined)
    return { problem: `${quoteTyped(text)} has a port: give the two apart, as address:${ip} port:${port}` };
  return { problem: `${quoteTyped(text)} is not an IPv4 address: four numbers, without a leading 0, port or prefix` };
}

function readSiteGuest(text: string): OptionReading<string> {
  if (/^https:\/\//i.test(text))
    return {
      problem: `${quoteTyped(text)} wants https behind the proxy, which is for the template to say: leave it out`,
    };
  const reading = readGuest(text.replace(/^http:\/\/([^/]+)\/?$/i, '$1'));
  if ('value' in reading || !/^[^:]+(?::\/\/[^:]+)?:\d+(?:\/|$)/.test(text)) return reading;
  return { problem: `${quoteTyped(text)} is more than a guest or an address: give its port as port:, and no path` };
}

export const siteGuestOption = defineOption({
  summary: 'Number or name of the container or VM that has the web site',
  example: 'vmid:…',
  completes: 'guest',
  read: readSiteGuest,
});

export const upstreamAddressOption = defineOption({
  summary: 'IPv4 address of the web site, if it is not in a guest or cannot be detected',
  example: 'address:10.1.0.50',
  read: readUpstreamAddress,
});

export const siteTemplateOption = defineOption({
  summary: 'Name of a template in the config, such as one with a password',
  example: 'template:password',
  read: (text) => ({ value: text.toLowerCase() }),
});

export const portOption = defineOption({
  summary: 'Port that the web site has in its guest, or at its address',
  example: 'port:8080',
  ...wholeNumberBetween('a port', 1, 65_535),
});
