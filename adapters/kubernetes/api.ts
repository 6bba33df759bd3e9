import type { DetailedPeerCertificate, TLSSocket } from 'node:tls';
import { buildConnector } from 'undici';
import { z } from 'zod';
import { HttpClient } from '../../src/core/http.ts';

export interface ApiOptions {
  /** `https://k8s.example:6443`, with a path where a proxy such as Rancher is in front. */
  readonly url: string;
  readonly token: string;
  /** PEM. None: the system's certificate authorities. */
  readonly ca?: string;
  /** Milliseconds for an answer with all its pages. */
  readonly patience?: number;
}

/** `status` 0: no whole answer. 502: not one of Kubernetes. */
export class Unread extends Error {
  readonly status: number;
  constructor(status: number, why: string) {
    super(why);
    this.status = status;
  }
}

const PAGE = 500;
const MOST_PAGES = 100;
const LARGEST = 32 * 1024 * 1024;

export const UNKNOWN_FORM = 'its answer has a form that Bascule does not know';

const page = z.object({ metadata: z.object({ continue: z.string().optional() }), items: z.array(z.unknown()) });
const refusal = z.object({ message: z.string() });

/** GET over verified TLS, and nothing else. No redirect is followed. Throws Unread. */
export class Api {
  /** Epoch seconds: the first end in the chain that the server last showed. */
  certificateEnds: number | undefined;
  readonly #base: string;
  readonly #token: string;
  readonly #patience: number;
  readonly #http: HttpClient;

  constructor({ url, token, ca, patience = 30_000 }: ApiOptions) {
    this.#base = url.replace(/\/+$/, '');
    this.#token = token;
    this.#patience = patience;
    // A resumed session shows no certificate.
    const connect = buildConnector({ ca, rejectUnauthorized: true, allowH2: false, maxCachedSessions: 0 });
    this.#http = new HttpClient({
      maxBodyBytes: LARGEST,
      connect: (options, callback) =>
        connect(options, (error, socket) => {
          if (error) return callback(error, null);
          this.certificateEnds = firstEnd((socket as TLSSocket).getPeerCertificate(true));
          callback(null, socket);
        }),
    });
  }

  async get(path: string, signal = AbortSignal.timeout(this.#patience)): Promise<{ status: number; text: string }> {
    try {
      const { status, text } = await this.#http.get(`${this.#base}${path}`, {
        headers: { authorization: `Bearer ${this.#token}`, accept: 'application/json', 'user-agent': 'bascule' },
        signal,
      });
      return { status, text: text.replaceAll(this.#token, '***') };
    } catch (error) {
      const { message, code } = error as NodeJS.ErrnoException;
      throw new Unread(0, signal.aborted ? `no answer within ${this.#patience / 1000} s` : message || String(code));
    }
  }

  /** Each page is cut down by `item` before the next is asked for. */
  async list<T>(path: string, item: z.ZodType<T>): Promise<T[]> {
    const signal = AbortSignal.timeout(this.#patience);
    const all: T[] = [];
    let from = '';
    for (let pages = 0; pages < MOST_PAGES && all.length < PAGE * MOST_PAGES; pages += 1) {
      const answer = await this.get(`${path}?limit=${PAGE}${from}`, signal);
      if (answer.status !== 200) throw refused(answer);
      const { metadata, items } = checked(page, jsonOf(answer.text));
      for (const one of items) all.push(checked(item, one));
      if (!metadata.continue) return all;
      from = `&${new URLSearchParams({ continue: metadata.continue }).toString()}`;
    }
    throw new Unread(502, `the list is longer than ${MOST_PAGES} pages of ${PAGE}`);
  }

  close(): Promise<void> {
    return this.#http.close();
  }
}

export const refused = ({ status, text }: { status: number; text: string }): Unread =>
  new Unread(status, refusal.safeParse(jsonOf(text)).data?.message ?? `HTTP ${status}`);

function checked<T>(schema: z.ZodType<T>, data: unknown): T {
  const read = schema.safeParse(data);
  if (!read.success) throw new Unread(502, UNKNOWN_FORM);
  return read.data;
}

/** Undefined for what is no JSON: the parser's own words would quote it. */
function jsonOf(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

function firstEnd(leaf: DetailedPeerCertificate): number {
  const chain = new Set([leaf]);
  for (const { issuerCertificate } of chain) if (issuerCertificate) chain.add(issuerCertificate);
  return Math.min(...[...chain].map(({ valid_to }) => Date.parse(valid_to) / 1000));
}
