import { createHash } from 'node:crypto';
import { catchAllServers } from './default-servers.ts';
import { directiveValues } from './nginx.ts';

/** Writes and reads the file that nginx has for one site. */

export const SITES = '/etc/nginx/conf.d';
export const WEBROOT = '/var/lib/bascule-acme';
export const LIVE = '/etc/letsencrypt/live';

export const siteFile = (domain: string): string => `${SITES}/bascule-${domain}.conf`;
export const certificateName = (domain: string): string => `bascule-${domain}`;
export const hashOfSiteText = (bytes: string): string =>
  createHash('sha256').update(Buffer.from(bytes, 'latin1')).digest('hex');

export interface DomainArgs {
  readonly vmid: number;
  readonly domain: string;
  readonly aliases?: readonly string[];
  readonly mac?: string;
}

export const namesOfSite = ({ domain, aliases = [] }: DomainArgs): string[] => [domain, ...aliases];

export interface SiteArgs extends DomainArgs {
  readonly marker: string;
  readonly guest?: number;
  /** This is the MAC address of that guest. */
  readonly owner?: string;
  readonly address: string;
  readonly port: number;
  /** The template is bytes. */
  readonly template: string;
  readonly https: boolean;
}

export function siteText(args: SiteArgs): string {
  const live = `${LIVE}/${certificateName(args.domain)}`;
  const values = {
    domain: args.domain,
    address: args.address,
    port: String(args.port),
    certificate: `${live}/fullchain.pem`,
    key: `${live}/privkey.pem`,
    challenge: `location ^~ /.well-known/acme-challenge/ { root ${WEBROOT}; default_type text/plain; auth_basic off; }`,
  };
  let template = args.template;
  // The part that needs the certificate comes last, and is left out until there is one.
  if (!args.https) template = template.replace(/^#[ \t]*https[ \t]*\n[\s\S]*/im, '');
  const inServerName = /((?<![\w$])server_name[^;\n]*?[ \t])\{domain\}(?=[\s;])/g;
  template = template.replace(inServerName, `$1${namesOfSite(args).join(' ')}`);
  const placeholder = /(?<!\$)\{(domain|address|port|certificate|key|challenge)\}/g;
  const filled = template.replace(placeholder, (_, name: keyof typeof values) => values[name]);
  let text = catchAllServers(filled) + (filled.endsWith('\n') ? filled : `${filled}\n`);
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
