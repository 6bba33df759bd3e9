import { type Clock, systemClock } from '../../src/core/clock.ts';
import { Failed, fail, plainFailure } from '../../src/core/failure.ts';
import type { RefusedCertificate } from '../../src/core/network/refused-certificate.ts';
import type { ApiCall } from '../../src/core/plans/plan.ts';
import { PermissionsAnswer } from '../../src/core/pve/answers/for-commands.ts';
import { type ApiRead, apiReads } from '../../src/core/pve/api-reads.ts';
import { assertCleanApiPath, assertTokenForm, failOnBadAddress, isCleanApiPath, parseBaseUrl } from './addresses.ts';
import { AgentGuard, FREEZE_STATUS_PATH, type GuardedLine } from './agent-guard.ts';
import { isEntryNodeBroken, isPmxcfsDown, isTimeoutAnswer, isTimeoutError, sentStateOf } from './error-kinds.ts';
import {
  type ApiAttempt,
  closedConnectionFailure,
  failureFromRefusal,
  refusalMessage,
  refusedCertificateOf,
  unansweredCallFailure,
  unreadableAnswerFailure,
} from './errors.ts';
import { HangingNodes } from './hanging-nodes.ts';
import { HeldBack } from './held-back.ts';
import type { ApiResponse } from './http.ts';
import { type PrivilegesByPath, parsePermissionError, privilegesByPathFrom, tokenIdOf } from './missing-privileges.ts';
import { ReadSlots } from './read-slots.ts';
import { ProxmoxWire, type WireOptions } from './timed-calls.ts';
import { NotConnected, PinMismatch } from './tls.ts';
import { WorkerGate } from './worker-gate.ts';
import type { LineTimer } from './worker-meter.ts';

/** The connection reports these events for logs and metrics. They hold no secrets. */
export type ProxmoxEvent =
  | { readonly kind: 'unreachable'; readonly url: string; readonly why: string }
  | { readonly kind: 'switched'; readonly from: string; readonly to: string }
  | { readonly kind: 'pin-mismatch'; readonly url: string; readonly seen: string };

export interface ProxmoxClientOptions extends WireOptions {
  /** Bascule's name for the cluster. */
  readonly name: string;
  /** Each reads like `https://ovh1.example:8006`. With several, the next is asked when one fails. */
  readonly urls: readonly string[];
  /** The token reads `user@realm!id=secret`. */
  readonly token: string;
  readonly clock?: Clock;
  readonly lineTimer?: LineTimer;
  readonly onEvent?: (event: ProxmoxEvent) => void;
}

/** A successful answer has `data`, and a paged list has `total` beside it. */
export interface SuccessfulAnswer {
  readonly data: unknown;
  readonly total?: unknown;
  /** The base URL that answered. */
  readonly url: string;
}

/**
 * The client speaks the API with a token, and chooses among the base URLs. Reads go to the next one when one is out of
 * reach, and writes only if nothing of them left.
 */
export class ProxmoxClient {
  /** Monitoring and commands share this client, so each knows what the other has waited for in vain. */
  readonly hangingNodes = new HangingNodes();
  readonly slots = new ReadSlots();
  readonly gate: WorkerGate;
  /** The node behind each base URL, as far as monitoring has learnt it. */
  readonly nodeNames = new Map<string, string>();
  readonly #options: ProxmoxClientOptions;
  readonly #wire: ProxmoxWire;
  readonly #agents: AgentGuard;
  readonly #urls: readonly string[];
  readonly #closing = new AbortController();
  /** The base URL that answered last. */
  #preferredUrl: string;

  constructor(options: ProxmoxClientOptions) {
    this.#options = options;
    this.#urls = options.urls.map(parseBaseUrl);
    this.#preferredUrl = this.#urls[0] ?? failOnBadAddress('', 'no address is given');
    assertTokenForm(options.token);
    this.#wire = new ProxmoxWire(options, this);
    this.gate = new WorkerGate(
      options.name,
      options.clock ?? systemClock,
      ({ path, query }, timeoutMs) =>
        this.#wire.readPastGate(this.#preferredUrl, this.attempt({ path, query: {}, says: path }), query, timeoutMs),
      options.lineTimer,
    );
    this.#agents = new AgentGuard(options.clock ?? systemClock);
  }

  get name(): string {
    return this.#options.name;
  }

  /** The id is `user@realm!id`, without the secret. */
  get tokenId(): string {
    return tokenIdOf(this.#options.token);
  }

  /** The signal aborts when the connection is closed: nobody should wait for it any longer. */
  get closing(): AbortSignal {
    return this.#closing.signal;
  }

  /** The base URL that answered last comes first. */
  get urls(): readonly string[] {
    const first = this.#urls.indexOf(this.#preferredUrl);
    return [...this.#urls.slice(first), ...this.#urls.slice(0, first)];
  }

  /** This URL is asked first from now on. */
  prefer(url: string): void {
    if (url === this.#preferredUrl || !this.#urls.includes(url)) return;
    this.#options.onEvent?.({ kind: 'switched', from: this.#preferredUrl, to: url });
    this.#preferredUrl = url;
  }

  attempt(read: ApiRead): ApiAttempt {
    const { name, token } = this.#options;
    const method = FREEZE_STATUS_PATH.test(read.path) ? 'POST' : 'GET';
    return { cluster: name, method, path: read.path, says: read.says, token };
  }

  /** This reads one answer, or throws Failed. With `url`, only that address is asked. */
  async get(read: ApiRead, url?: string): Promise<SuccessfulAnswer> {
    const { answer, base } = await this.#askInTurn(read, url, (base) => this.#agents.send(read, this.#lineTo(base)));
    return this.#unwrap(this.attempt(read), answer, base);
  }

  /** It never throws: where the cluster does not answer, that is the reason. */
  async whyLeaveAgentAlone(node: string, vmid: number): Promise<string | undefined> {
    try {
      const objection = await this.#agents.objection(node, vmid, this.#lineTo(this.#preferredUrl));
      return objection && (refusalMessage(objection) || `HTTP ${objection.status}`);
    } catch (error) {
      if (error instanceof Failed) return error.why;
      this.#reportUnreachable(this.#preferredUrl, error);
      return 'the API does not answer';
    }
  }

  #lineTo(base: string, timeoutMs?: number): GuardedLine {
    return { base, send: (read) => this.#wire.read(base, this.attempt(read), read.query, timeoutMs) };
  }

  /** This returns at most `limit` bytes of a file, or throws Failed. */
  async download(read: ApiRead, limit: number): Promise<Uint8Array> {
    const { answer } = await this.#askInTurn(read, undefined, (base, attempt) =>
      this.#wire.readBytes(base, attempt, read.query, limit),
    );
    return answer.bytes;
  }

  /** This yields the bytes of a file of any size as they come. It may throw Failed half way too. */
  async *stream(read: ApiRead): AsyncIterable<Uint8Array> {
    const { answer, base } = await this.#askInTurn(read, undefined, (base, attempt) =>
      this.#wire.openStream(base, attempt, read.query),
    );
    try {
      yield* answer.pieces;
    } catch (error) {
      throw new Failed(unansweredCallFailure(this.attempt(read), base, error, 'unknown'), { cause: error });
    }
  }

  /** One base URL after the other is asked, until one gives an answer of its own. */
  async #askInTurn<T extends ApiResponse>(
    read: ApiRead,
    url: string | undefined,
    ask: (base: string, attempt: ApiAttempt) => Promise<T>,
  ): Promise<{ readonly answer: T; readonly base: string }> {
    assertCleanApiPath(read.path);
    const attempt = this.attempt(read);
    const urls = url === undefined ? this.urls : [url];
    for (const [index, base] of urls.entries()) {
      const isLast = index === urls.length - 1;
      try {
        const answer = await ask(base, attempt);
        const isBroken = isEntryNodeBroken(answer, read.path);
        // A late answer must not lead back to an address that was left meanwhile.
        if (index > 0 && !isBroken) this.prefer(base);
        if (answer.status === 200) return { answer, base };
        if (isLast || !isBroken) throw await this.#refusalError(attempt, answer, base);
        this.#reportUnreachable(base, new Error(`${answer.status} ${answer.reason}`));
      } catch (error) {
        if (error instanceof Failed) throw error;
        if (this.#closing.signal.aborted) throw new Failed(closedConnectionFailure(attempt), { cause: error });
        this.#reportUnreachable(base, error);
        if (isLast) throw new Failed(unansweredCallFailure(attempt, base, error, sentStateOf(error)), { cause: error });
      }
    }
    return fail('internal', { what: 'nothing was asked', why: 'no address', next: 'configure one' });
  }

  /**
   * This returns the answer, as it came, of the first base URL that gives one of its own. URLs in `skip` are not asked.
   * Without such an answer it returns what went wrong at the first URL, and it never throws. An answer must begin within
   * `timeoutMs`. With `isSlow`, a question that ran out of time is not sent again: it is as slow behind every address.
   */
  async raw(
    read: ApiRead,
    skip: ReadonlySet<string>,
    timeoutMs: number,
    { mayPreferUrl = true, isSlow = false } = {},
  ): Promise<AnswerOrError> {
    if (!isCleanApiPath(read.path))
      return { url: this.#preferredUrl, error: `the path is not clean: ${read.path.slice(0, 200)}` };
    const attempt = this.attempt(read);
    let firstFailure: AnswerOrError | undefined;
    const { urls } = this;
    for (const base of urls) {
      if (skip.has(base)) continue;
      try {
        const answer = await this.#agents.send(read, this.#lineTo(base, timeoutMs));
        if (isSlow && isTimeoutAnswer(answer)) return { url: base, answer };
        if (!isEntryNodeBroken(answer, read.path)) {
          // A late answer must not lead back to an address that was left meanwhile.
          if (mayPreferUrl && base !== urls[0]) this.prefer(base);
          return { url: base, answer };
        }
        this.#reportUnreachable(base, new Error(`${answer.status} ${answer.reason}`));
        firstFailure ??= { url: base, answer };
      } catch (error) {
        if (error instanceof HeldBack) return { url: base, error: error.why, isHeldBack: true };
        const { why } = plainFailure(unansweredCallFailure(attempt, base, error, sentStateOf(error)));
        if (isSlow && isTimeoutError(error)) return { url: base, error: why };
        this.#reportUnreachable(base, error);
        const certificate = refusedCertificateOf(base, error);
        // A node that shows a certificate is running, which says more than one that is silent.
        if (certificate && !firstFailure?.certificate && !firstFailure?.answer) firstFailure = undefined;
        firstFailure ??= { url: base, error: why, certificate };
      }
      if (this.#closing.signal.aborted) break;
    }
    return firstFailure ?? { url: this.#preferredUrl, error: 'no address is left to ask' };
  }

  /** This changes something, or throws Failed, whose `sent` says how far the call got. */
  async send(call: ApiCall): Promise<SuccessfulAnswer> {
    assertCleanApiPath(call.path);
    const { name, token } = this.#options;
    const attempt: ApiAttempt = { cluster: name, method: call.method, path: call.path, token, params: call.params };
    const urls = this.urls;
    for (const [index, base] of urls.entries()) {
      try {
        const answer = await this.#wire.write(base, attempt, call.params);
        if (isPmxcfsDown(answer) && index < urls.length - 1) {
          this.#reportUnreachable(base, new Error(answer.reason));
          continue;
        }
        if (answer.status !== 200) throw await this.#refusalError(attempt, answer, base);
        this.prefer(base);
        return this.#unwrap(attempt, answer, base);
      } catch (error) {
        if (error instanceof Failed) throw error;
        this.#reportUnreachable(base, error);
        const wasNotSent = error instanceof NotConnected;
        if (!wasNotSent || index === urls.length - 1)
          throw new Failed(unansweredCallFailure(attempt, base, error, sentStateOf(error)), { cause: error });
      }
    }
    return fail('internal', { what: 'nothing was sent', why: 'no address', next: 'configure one', sent: 'no' });
  }

  async close(): Promise<void> {
    this.#closing.abort();
    await this.#wire.close();
    await this.gate.saved();
  }

  /** The line that grants a right on guests must repeat what the token has from `/`, so its rights are read for that. */
  async #refusalError(attempt: ApiAttempt, answer: ApiResponse, base: string): Promise<Failed> {
    const isOfGuests = parsePermissionError(refusalMessage(answer))?.path?.startsWith('/vms');
    if (!isOfGuests) return new Failed(failureFromRefusal(attempt, answer));
    return new Failed(failureFromRefusal({ ...attempt, held: await this.#readPrivileges(base) }, answer));
  }

  /** It never throws: the refusal is certain, whatever becomes of this question. */
  async #readPrivileges(base: string): Promise<PrivilegesByPath | undefined> {
    const read = apiReads.permissions();
    const answer = await this.#wire.read(base, this.attempt(read), read.query).catch(() => undefined);
    const rights = PermissionsAnswer.safeParse((answer?.body as { data?: unknown } | null | undefined)?.data).data;
    return rights && privilegesByPathFrom(rights);
  }

  #unwrap(attempt: ApiAttempt, answer: ApiResponse, url: string): SuccessfulAnswer {
    const body = answer.body as { data?: unknown; total?: unknown } | null | undefined;
    if (body === null || typeof body !== 'object' || !('data' in body))
      throw new Failed(unreadableAnswerFailure(attempt, 'no JSON with data'));
    return { data: body.data, total: body.total, url };
  }

  #reportUnreachable(url: string, error: unknown): void {
    if (error instanceof PinMismatch) {
      this.#options.onEvent?.({ kind: 'pin-mismatch', url, seen: error.seen });
      return;
    }
    const why = error instanceof Error ? error.message : String(error);
    this.#options.onEvent?.({ kind: 'unreachable', url, why });
  }
}

export type ReadOnlyClient = Pick<
  ProxmoxClient,
  | 'name'
  | 'tokenId'
  | 'urls'
  | 'closing'
  | 'prefer'
  | 'attempt'
  | 'get'
  | 'download'
  | 'stream'
  | 'hangingNodes'
  | 'slots'
  | 'nodeNames'
> & { readonly gate: Pick<WorkerGate, 'isSlow' | 'underWayMs' | 'keepsBack'> };

/** The answer may have any status. Without one, `error` says why. */
export interface AnswerOrError {
  readonly url: string;
  readonly answer?: ApiResponse;
  readonly certificate?: RefusedCertificate;
  readonly error?: string;
  readonly isHeldBack?: true;
}
