import { z } from 'zod';
import { toSeconds } from '../basics/time-units.ts';

/** The results of probing a site or a port once, either by the node program inside the proxy or by the bot itself. */

/** A parsed entry of `systems.web`. */
export interface WebAddress {
  readonly protocol: 'https' | 'http' | 'tcp';
  /** An IPv6 address has no brackets. */
  readonly host: string;
  readonly port: number;
  /** It may hold a secret, and is never shown. */
  readonly path: string;
  /** The address for cards: `https://shop.example.org` or `10.1.0.104:5432`. */
  readonly shown: string;
}

const DEFAULT_PORTS = { https: 443, http: 80 } as const;
/** It matches a name, an IPv4 address, or an IPv6 address in brackets. */
const HOST = /^([\w.-]+|\[[\da-f:]+\])$/i;

/** It returns undefined for anything but `https://…`, `http://…` and `host:port`. */
export function parseWebAddress(text: string): WebAddress | undefined {
  if (/\s/.test(text)) return undefined;
  const isHostAndPort = /^[^/]+:\d+$/.test(text);
  const url = URL.parse(isHostAndPort ? `tcp://${text}` : text);
  if (!url || !HOST.test(url.hostname) || url.port === '0') return undefined;

  const host = url.hostname.replace(/^\[|\]$/g, '');
  const path = url.pathname;
  if (isHostAndPort) return { host, path, protocol: 'tcp', port: Number(url.port), shown: url.host };
  const protocol = url.protocol.slice(0, -1);
  if (protocol !== 'https' && protocol !== 'http') return undefined;
  return { host, path, protocol, port: Number(url.port || DEFAULT_PORTS[protocol]), shown: url.origin };
}

export const webEndpoint = (name: string): string => `web:${name}`;
export const nameInWebEndpoint = (endpoint: string): string | undefined => /^web:([\w.-]+)$/.exec(endpoint)?.[1];

/** The name of the question that the proxy's node is asked. */
export const SITES_QUESTION = 'sites';

/** It is written as 2026-10-20T08:00:00Z, and read as epoch seconds. */
const time = z.iso.datetime().transform((text) => Math.floor(toSeconds(Date.parse(text))));

const visit = z.object({
  status: z.int().min(100).max(599).optional(),
  /**
   * `closed` means that the connection ended without a status line, and `handshake` that TLS could not be agreed on.
   */
  failure: z.enum(['refused', 'silent', 'closed', 'unreachable', 'unresolved', 'handshake']).optional(),
  certificate: z.object({ starts: time, ends: time }).optional().catch(undefined),
  /** The certificate is not for the site's host name. A site that is called by an IP address never has this. */
  otherName: z.boolean().optional(),
});
export type WebVisit = z.output<typeof visit>;

/** A port that takes connections has neither a status nor a failure. */
export const addressAnswerSchema = visit.extend({
  address: z.string().max(300),
  guest: z.int().optional(),
  /** If the bot's machine would not trust the certificate, this is OpenSSL's code for the reason. */
  untrusted: z.string().max(60).optional(),
});

/** It never throws, because getting no answer is a result too. */
export type ProbeAddress = (address: string) => Promise<z.input<typeof addressAnswerSchema>>;

const siteName = z.string().min(1).max(300);

/** A site with neither a status nor a failure was not probed this time. */
const proxySite = visit.extend({
  name: siteName,
  tls: z.boolean(),
  /** When the certificate ends that is in the file which nginx would read now. */
  fileEnds: time.optional().catch(undefined),
  /** `reach` says how a connection from inside the proxy fared. It is tried only when the site fails or asks for a password. */
  upstream: z
    .object({ address: siteName, port: z.int(), reach: z.enum(['open', 'refused', 'unreachable']).optional() })
    .optional(),
});
export type ProxySite = z.output<typeof proxySite>;

export const proxyAnswerSchema = z.object({
  vmid: z.int(),
  /** Whether nginx accepts its files. If it does not, it lists no sites. */
  valid: z.boolean(),
  runs: z.boolean(),
  sites: z.array(proxySite),
  skipped: z.array(z.object({ name: siteName, why: z.enum(['pattern', 'listen', 'closes']) })).default([]),
  /** The guests that have the address of each upstream. It is there only when it was asked for. */
  guests: z.record(z.string(), z.array(z.int())).optional(),
});
export type ProxyAnswer = z.output<typeof proxyAnswerSchema>;
