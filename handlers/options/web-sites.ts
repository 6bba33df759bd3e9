import { domainToASCII } from 'node:url';
import { defineOption, integerReader, type OptionReading, quoteTyped } from './define.ts';

/** These options describe a web site behind the reverse proxy. */

const DOMAIN = /^(?=.{4,253}$)([a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?\.)+(?=[a-z])[a-z0-9-]{0,62}[a-z0-9]$/;

/** The value is as DNS has it: in lower case, and `münchen.example.org` as `xn--mnchen-3ya.example.org`. */
function readDomain(text: string): OptionReading<string> {
  const typed = text.replace(/^https?:\/\//i, '').replace(/\.?\/?$/, '');
  if (typed.includes('*')) return { problem: `${quoteTyped(text)} has a wildcard: name one domain` };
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

export const portOption = defineOption({
  summary: 'Port that the web site has in its container',
  example: 'port:8080',
  read: integerReader('a port', 1, 65_535),
});
