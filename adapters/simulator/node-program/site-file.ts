import { hash } from 'node:crypto';
import type { VerbArgs } from '../../../src/core/verbs/index.ts';
import { utf8Bytes } from './answer.ts';
import { directiveValues } from './nginx.ts';

/** Writes and reads the file that nginx has for one site. It lacks the real one's servers for names that no site lists. */

export const siteFile = (domain: string): string => `/etc/nginx/conf.d/bascule-${domain}.conf`;
export const certificateFolder = (domain: string): string => `/etc/letsencrypt/live/bascule-${domain}`;
const hashOfSiteText = (bytes: string): string => hash('sha256', Buffer.from(bytes, 'latin1'));

export const namesOfSite = ({ domain, aliases = [] }: VerbArgs<'proxy.certificate'>): string[] => [domain, ...aliases];

/** Returns bytes. */
export function siteText(args: VerbArgs<'proxy.site'>): string {
  const live = certificateFolder(args.domain);
  const values = {
    domain: args.domain,
    address: args.address,
    port: String(args.port),
    certificate: `${live}/fullchain.pem`,
    key: `${live}/privkey.pem`,
    challenge: 'location ^~ /.well-known/acme-challenge/ { root /var/lib/bascule-acme; auth_basic off; }',
  };
  let template = utf8Bytes(args.template);
  // The part that needs the certificate comes last, and is left out until there is one.
  if (!args.https) template = template.replace(/^#[ \t]*https[ \t]*\n[\s\S]*/im, '');
  const inServerName = /((?<![\w$])server_name[^;\n]*?[ \t])\{domain\}(?=[\s;])/g;
  template = template.replace(inServerName, `$1${namesOfSite(args).join(' ')}`);
  const placeholder = /(?<!\$)\{(domain|address|port|certificate|key|challenge)\}/g;
  let text = template.replace(placeholder, (_, name: keyof typeof values) => values[name]);
  if (args.aliases) text = `# Also named ${args.aliases.join(' ')}\n${text}`;
  const madeFor = args.guest === undefined ? 'an address' : `guest ${args.guest} (${args.owner ?? ''})`;
  const header = `# Made by Bascule for ${madeFor} at ${args.address}:${args.port}, ${args.marker}`;
  return `${header}, ${hashOfSiteText(text).slice(0, 16)}\n${text}`;
}

const SITE_HEADER =
  /^# Made by Bascule for (?:guest ([0-9]{3,9}) \(([0-9A-F:]{17})\)|an address) at ([0-9.]{7,15}):([0-9]{1,5}), (bascule:[A-Za-z0-9._:-]{1,64}), ([0-9a-f]{16})\n([\s\S]*)$/;

/** Parses the first line of a site's file. Returns undefined if Bascule did not make the file. */
export function siteFacts(text: string | undefined) {
  const [, guest, owner, address, port, marker = '', sum, rest = ''] = SITE_HEADER.exec(text ?? '') ?? [];
  if (address === undefined) return undefined;
  return {
    guest: guest === undefined ? undefined : Number(guest),
    owner,
    address,
    port: Number(port),
    marker,
    https: /^\s*ssl_certificate\s/m.test(rest),
    aliases: /^# Also named ([a-z0-9*. -]+)\n/.exec(rest)?.[1]?.split(' '),
    password: directiveValues(rest, 'auth_basic').some((realm) => realm !== 'off') || undefined,
    edited: hashOfSiteText(rest).slice(0, 16) !== sum,
  };
}
