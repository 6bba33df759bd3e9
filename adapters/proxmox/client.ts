import { Agent, type Dispatcher } from 'undici';
import { Failed, fail } from '../../src/core/failure.ts';
import type { Call } from '../../src/core/plan.ts';
import { badAddress, baseUrl, checkPath, checkToken, isClean } from './addresses.ts';
import { type Read, reads } from './endpoints.ts';
import { type Attempt, closed, messageOf, refused, unanswered, unreadable } from './errors.ts';
import { encode, exchange, type Params, parseBody, type Raw, statusOf } from './http.ts';
import { type Held, heldOf, missingRight, tokenId } from './missing-privileges.ts';
import { cannotBegin, entryBroken, sentOf, wasCut } from './retry.ts';
import { Permissions } from './schema.ts';
import { connectorFor, NotConnected, PinMismatch, type Trust } from './tls.ts';

/** Milliseconds. */
export interface Timings {
  readonly connect: number;
  /** Until an answer begins that the asked node gives by itself: everything outside /nodes. */
  readonly local: number;
  /** Until any other read's answer begins. Proxmox itself waits 30 s for another node before it says 596. */
  readonly read: number;
  readonly write: number;
}

export const usualTimings: Timings = { connect: 5_000, local: 10_000, read: 35_000, write: 65_000 };

/** What the connection noticed, for logs and metrics. Holds no secrets. */
export type ProxmoxEvent =
  | { readonly kind: 'unreachable'; readonly url: string; readonly why: string }
  | { readonly kind: 'switched'; readonly from: string; readonly to: string }
  | { readonly kind: 'pin-mismatch'; readonly url: string; readonly seen: string };

export interface ClientOptions {
  readonly name: string;
  readonly urls: readonly string[];
  readonly token: string;
  readonly tls: Trust;
  readonly timings?: Partial<Timings>;
  readonly onEvent?: (event: ProxmoxEvent) => void;
}

/** A success: `data`, and `total` beside it for paged lists. */
export interface Answered {
  readonly data: unknown;
  readonly total?: unknown;
  /** The base URL that answered. */
  readonly url: string;
}

const answerLimit = 64 * 1024 * 1024;

/**
 * Speaks the API with a token. Reads go to the next base URL when one is out of reach and are repeated once when
 * the server cut a kept-alive connection (it does after every answer from 400 on). Writes use a fresh connection
 * each, so that a stale one can never leave them in doubt, and go to the next URL only if nothing of them left.
 */
export class Client {
  readonly #options: ClientOptions;
  readonly #timings: Timings;
  readonly #urls: readonly string[];
  readonly #reading: Agent;
  readonly #writing: Agent;
  /** Without a limit: whoever reads keeps one. */
  readonly #streaming: Agent;
  readonly #closing = new AbortController();
  #good = 0;

  constructor(options: ClientOptions) {
    this.#options = options;
    this.#timings = { ...usualTimings, ...options.timings };
    this.#urls = options.urls.map(baseUrl);
    if (this.#urls.length === 0) badAddress('', 'no address is given');
    checkToken(options.token);
    const common = {
      connect: connectorFor(options.tls, this.#timings.connect),
      bodyTimeout: this.#timings.read,
      maxResponseSize: answerLimit,
    };
    // The server drops idle connections after 5 s; leave before it does.
    this.#reading = new Agent({
      ...common,
      headersTimeout: this.#timings.read,
      keepAliveTimeout: 3_500,
      connections: 32,
    });
    this.#streaming = new Agent({
      ...common,
      maxResponseSize: -1,
      headersTimeout: this.#timings.read,
      keepAliveTimeout: 1,
    });
    this.#writing = new Agent({ ...common, headersTimeout: this.#timings.write, pipelining: 0 });
  }

  get name(): string {
    return this.#options.name;
  }

  /** `user@realm!id`, without the secret. */
  get tokenId(): string {
    return tokenId(this.#options.token);
  }

  /** Aborts when the connection is closed: nobody should wait for it any longer. */
  get closing(): AbortSignal {
    return this.#closing.signal;
  }

  /** The base URLs, the one that answered last first. */
  get urls(): readonly string[] {
    return [...this.#urls.slice(this.#good), ...this.#urls.slice(0, this.#good)];
  }

  /** Ask this URL first from now on. */
  prefer(url: string): void {
    const index = this.#urls.indexOf(url);
    if (index < 0 || index === this.#good) return;
    this.#options.onEvent?.({ kind: 'switched', from: this.#urls[this.#good]!, to: url });
    this.#good = index;
  }

  attempt(read: Read): Attempt {
    const { name, token } = this.#options;
    return { cluster: name, method: 'GET', path: read.path, says: read.says, token };
  }

  /** Asks. With `url` only that one is asked. Throws Failed. */
  async get(read: Read, url?: string): Promise<Answered> {
    const { answer, base } = await this.#asked(read, url, (base, attempt) => this.#once(base, attempt, read.query));
    return this.#success(this.attempt(read), answer, base);
  }

  /** The bytes of a file, at most `limit` of them. Throws Failed. */
  async download(read: Read, limit: number): Promise<Uint8Array> {
    const { answer } = await this.#asked(read, undefined, (base, attempt) =>
      this.#bytes(base, attempt, read.query, limit),
    );
    return answer.bytes;
  }

  /** The bytes of a file of any size, as they come. Throws Failed, also half way. */
  async *stream(read: Read): AsyncIterable<Uint8Array> {
    const { answer, base } = await this.#asked(read, undefined, (base, attempt) =>
      this.#opened(base, attempt, read.query),
    );
    try {
      yield* answer.pieces;
    } catch (error) {
      throw new Failed(unanswered(this.attempt(read), base, error, 'unknown'), { cause: error });
    }
  }

  /** Asks one base URL after the other until one gives an answer of its own. */
  async #asked<T extends Raw>(
    read: Read,
    url: string | undefined,
    ask: (base: string, attempt: Attempt) => Promise<T>,
  ): Promise<{ readonly answer: T; readonly base: string }> {
    checkPath(read.path);
    const attempt = this.attempt(read);
    const urls = url === undefined ? this.urls : [url];
    for (const [index, base] of urls.entries()) {
      const last = index === urls.length - 1;
      try {
        const answer = await ask(base, attempt);
        const broken = entryBroken(answer, read.path);
        if (url === undefined && !broken) this.prefer(base);
        if (answer.status === 200) return { answer, base };
        if (last || !broken) throw await this.#refused(attempt, answer, base);
        this.#report(base, new Error(`${answer.status} ${answer.reason}`));
      } catch (error) {
        if (error instanceof Failed) throw error;
        if (this.#closing.signal.aborted) throw new Failed(closed(attempt), { cause: error });
        this.#report(base, error);
        if (last) throw new Failed(unanswered(attempt, base, error, sentOf(error)), { cause: error });
      }
    }
    return fail('internal', { what: 'nothing was asked', why: 'no address', next: 'configure one' });
  }

  /**
   * One answer as it came, of the first base URL that gives one of its own; those in `skip` are not asked. Without an
   * answer: the first URL's trouble. Never throws. `patience`: milliseconds until an answer must begin.
   */
  async raw(read: Read, skip: ReadonlySet<string>, patience: number, prefers = true): Promise<RawAnswer> {
    if (!isClean(read.path)) return { url: this.urls[0]!, error: `the path is not clean: ${read.path.slice(0, 200)}` };
    const attempt = this.attempt(read);
    let trouble: RawAnswer | undefined;
    for (const base of this.urls) {
      if (skip.has(base)) continue;
      try {
        const answer = await this.#once(base, attempt, read.query, patience);
        if (!entryBroken(answer, read.path)) {
          if (prefers) this.prefer(base);
          return { url: base, answer };
        }
        this.#report(base, new Error(`${answer.status} ${answer.reason}`));
        trouble ??= { url: base, answer };
      } catch (error) {
        this.#report(base, error);
        const { why } = unanswered(attempt, base, error, sentOf(error));
        trouble ??= { url: base, error: why };
      }
      if (this.#closing.signal.aborted) break;
    }
    return trouble ?? { url: this.urls[0]!, error: 'no address is left to ask' };
  }

  /** Changes something. Throws Failed whose `sent` tells how far it got. */
  async send(call: Call): Promise<Answered> {
    checkPath(call.path);
    const { name, token } = this.#options;
    const attempt: Attempt = { cluster: name, method: call.method, path: call.path, token, params: call.params };
    const urls = this.urls;
    for (const [index, base] of urls.entries()) {
      try {
        const answer = await this.#exchange(base, attempt, call.params, this.#writing);
        if (cannotBegin(answer) && index < urls.length - 1) {
          this.#report(base, new Error(answer.reason));
          continue;
        }
        if (answer.status !== 200) throw await this.#refused(attempt, answer, base);
        this.prefer(base);
        return this.#success(attempt, answer, base);
      } catch (error) {
        if (error instanceof Failed) throw error;
        this.#report(base, error);
        const never = error instanceof NotConnected;
        if (!never || index === urls.length - 1)
          throw new Failed(unanswered(attempt, base, error, sentOf(error)), { cause: error });
      }
    }
    return fail('internal', { what: 'nothing was sent', why: 'no address', next: 'configure one', sent: 'no' });
  }

  async close(): Promise<void> {
    this.#closing.abort();
    await Promise.all([this.#reading.destroy(), this.#writing.destroy(), this.#streaming.destroy()]);
  }

  /** The line that grants a right on guests must repeat what the token has from `/`, so its rights are read for that. */
  async #refused(attempt: Attempt, answer: Raw, base: string): Promise<Failed> {
    const isOfGuests = missingRight(messageOf(answer))?.path?.startsWith('/vms');
    return new Failed(refused({ ...attempt, held: isOfGuests ? await this.#held(base) : undefined }, answer));
  }

  /** It never throws: the refusal is certain, whatever becomes of this question. */
  async #held(base: string): Promise<Held | undefined> {
    const read = reads.permissions();
    const answer = await this.#once(base, this.attempt(read), read.query).catch(() => undefined);
    const rights = Permissions.safeParse((answer?.body as { data?: unknown } | null | undefined)?.data).data;
    return rights && heldOf(rights);
  }

  /** One read, repeated once on the same URL when the connection was cut under it. */
  async #once(base: string, attempt: Attempt, query: Params, patience?: number): Promise<Raw> {
    try {
      return await this.#exchange(base, attempt, query, this.#reading, patience);
    } catch (error) {
      if (!wasCut(error)) throw error;
      return await this.#exchange(base, attempt, query, this.#reading, patience);
    }
  }

  #exchange(base: string, attempt: Attempt, params: Params, dispatcher: Dispatcher, patience?: number): Promise<Raw> {
    return exchange(dispatcher, this.#call(base, attempt, params, patience));
  }

  /** What comes after the limit is not waited for. */
  async #bytes(base: string, attempt: Attempt, params: Params, limit: number): Promise<Raw & { bytes: Uint8Array }> {
    const response = await this.#reading.request(this.#call(base, attempt, params));
    const status = statusOf(response);
    if (status.status !== 200) return { ...status, body: parseBody(await response.body.text()), bytes: new Uint8Array() };
    const chunks: Buffer[] = [];
    let length = 0;
    for await (const chunk of response.body) {
      chunks.push(chunk as Buffer);
      length += (chunk as Buffer).length;
      if (length >= limit) break;
    }
    return { ...status, body: undefined, bytes: Buffer.concat(chunks).subarray(0, limit) };
  }

  async #opened(
    base: string,
    attempt: Attempt,
    params: Params,
  ): Promise<Raw & { readonly pieces: AsyncIterable<Uint8Array> }> {
    const response = await this.#streaming.request(this.#call(base, attempt, params));
    const status = statusOf(response);
    if (status.status === 200) return { ...status, body: undefined, pieces: response.body };
    return { ...status, body: parseBody(await response.body.text()), pieces: response.body };
  }

  #call(base: string, attempt: Attempt, params: Params, patience?: number): Dispatcher.DispatchOptions {
    const { method, path, token } = attempt;
    const form = encode(params);
    // A body in GET or DELETE is a 501, and so is a chunked one: strings only, and in the query.
    const inBody = method === 'POST' || method === 'PUT';
    const { origin, pathname, search } = new URL(`${base}/api2/json${path}${!inBody && form ? `?${form}` : ''}`);
    const headers = ['authorization', `PVEAPIToken=${token}`, 'accept', 'application/json'];
    if (inBody) headers.push('content-type', 'application/x-www-form-urlencoded');
    const isLocal = method === 'GET' && !path.startsWith('/nodes/');
    return {
      origin,
      path: pathname + search,
      method,
      headers,
      body: inBody ? form : null,
      headersTimeout: patience ?? (isLocal ? this.#timings.local : undefined),
      bodyTimeout: patience,
    };
  }

  #success(attempt: Attempt, answer: Raw, url: string): Answered {
    const body = answer.body as { data?: unknown; total?: unknown } | null | undefined;
    if (body === null || typeof body !== 'object' || !('data' in body))
      throw new Failed(unreadable(attempt, 'no JSON with data'));
    return { data: body.data, total: body.total, url };
  }

  #report(url: string, error: unknown): void {
    const why = error instanceof Error ? error.message : String(error);
    this.#options.onEvent?.(
      error instanceof PinMismatch
        ? { kind: 'pin-mismatch', url, seen: error.seen }
        : { kind: 'unreachable', url, why },
    );
  }
}

/** The part of a client that only looks. */
export type Asker = Pick<
  Client,
  'name' | 'tokenId' | 'urls' | 'closing' | 'prefer' | 'attempt' | 'get' | 'download' | 'stream'
>;

/** `answer`: of any status. */
export interface RawAnswer {
  readonly url: string;
  readonly answer?: Raw;
  readonly error?: string;
}
