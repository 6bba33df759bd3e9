import { z } from 'zod';

/** What is learnt by asking a site or a port once: by the node program inside the proxy, or by the bot itself. */

/** An entry of `systems.web`, taken apart. */
export interface Address {
  readonly protocol: 'https' | 'http' | 'tcp';
  /** An IPv6 address has no brackets. */
  readonly host: string;
  readonly port: number;
  /** It may hold a secret, and is never shown. */
  readonly path: string;
  /** `https://shop.example.org` or `10.1.0.104:5432`. */
  readonly shown: string;
}

const PORTS = { https: 443, http: 80 } as const;

/** It is undefined for anything but `https://…`, `http://…` and `host:port`. */
export function readAddress(text: string): Address | undefined {
  const isPort = /^[^/]+:\d+$/.test(text);
  const url = URL.parse(isPort ? `tcp://${text}` : text);
  if (!url || /\s/.test(text) || !/^([\w.-]+|\[[\da-f:]+\])$/i.test(url.hostname) || url.port === '0') return undefined;
  const common = { host: url.hostname.replace(/^\[|\]$/g, ''), path: url.pathname };
  if (isPort) return { ...common, protocol: 'tcp', port: Number(url.port), shown: url.host };
  const protocol = url.protocol.slice(0, -1);
  if (protocol !== 'https' && protocol !== 'http') return undefined;
  return { ...common, protocol, port: Number(url.port || PORTS[protocol]), shown: url.origin };
}

export const addressEndpoint = (name: string): string => `web:${name}`;
export const addressName = (endpoint: string): string | undefined => /^web:([\w.-]+)$/.exec(endpoint)?.[1];

/** The question to the node of the proxy. */
export const SITES_QUESTION = 'sites';

/** It is written as 2026-10-20T08:00:00Z, and read as epoch seconds. */
const time = z.iso.datetime().transform((text) => Math.floor(Date.parse(text) / 1000));

const visit = z.object({
  status: z.int().min(100).max(599).optional(),
  /** closed: the connection ended without a status line. handshake: TLS was not agreed on. */
  failure: z.enum(['refused', 'silent', 'closed', 'unreachable', 'unresolved', 'handshake']).optional(),
  /** The one that was served. */
  certificate: z.object({ starts: time, ends: time }).optional().catch(undefined),
});
export type Visit = z.output<typeof visit>;

/** A port that takes connections has neither a status nor a failure. */
export const addressAnswer = visit.extend({
  address: z.string().max(300),
  guest: z.int().optional(),
  /** Why the bot's machine would not trust the certificate, as the code of OpenSSL. */
  untrusted: z.string().max(60).optional(),
});

/** It never throws: that nobody answers is an answer. */
export type AskAddress = (address: string) => Promise<z.input<typeof addressAnswer>>;

const siteName = z.string().min(1).max(300);

/** One with neither a status nor a failure was not asked this time. */
const proxySite = visit.extend({
  name: siteName,
  tls: z.boolean(),
  /** The end of the certificate in the file that nginx would read now. */
  fileEnds: time.optional().catch(undefined),
  /** `reach` says how a connection from inside the proxy fared. It is tried only when the site fails. */
  upstream: z
    .object({ address: siteName, port: z.int(), reach: z.enum(['open', 'refused', 'unreachable']).optional() })
    .optional(),
});
export type ProxySite = z.output<typeof proxySite>;

export const proxyAnswer = z.object({
  vmid: z.int(),
  /** Whether nginx accepts its files. If it does not, it lists no sites. */
  valid: z.boolean(),
  runs: z.boolean(),
  sites: z.array(proxySite),
  skipped: z.array(z.object({ name: siteName, why: z.enum(['pattern', 'listen', 'closes']) })).default([]),
  /** By the address of an upstream, the guests that have it. It is there only when it was asked for. */
  guests: z.record(z.string(), z.array(z.int())).optional(),
});
export type ProxyAnswer = z.output<typeof proxyAnswer>;
