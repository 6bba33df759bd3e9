import http from 'node:http';
import https from 'node:https';
import { setTimeout as delay } from 'node:timers/promises';
import type { ReceiverEvent } from '@slack/bolt';
import { WebSocket } from 'ws';
import { RECONNECT_MS } from '../../src/core/chat.ts';
import { type Failure, failure } from '../../src/core/failure.ts';
import type { OwnReceiver, Processor } from './ack-first.ts';
import { onceOnly } from './deduplicate.ts';
import { type Log, reasonOf } from './log.ts';

/**
 * Socket Mode that loses nothing when Slack refreshes a connection. Bolt's own receiver keeps one connection, is
 * deaf for five seconds after every `disconnect` and drops the acks of what it was handling (@slack/socket-mode 3.1).
 * Here two connections stand at all times: when one is told to leave, its replacement is opened at once while the
 * other carries on, the leaving one stays until Slack closes it, and each ack goes out on the socket its envelope
 * came from.
 */
export interface SocketOptions {
  /** Asks Slack for the address of a new connection (apps.connections.open). */
  readonly address: () => Promise<string>;
  readonly log: Log;
  readonly now: () => number;
  /** How long a connection may be silent, pings included, before it counts as dead. */
  readonly silenceMs?: number;
}

interface Link {
  readonly socket: WebSocket;
  /** Slack announced the end of this connection; it still carries acks. */
  leaving: boolean;
  heardAt: number;
  /** When it said hello. */
  since: number;
}

const WANTED = 2;
const HELLO_WITHIN_MS = 10_000;
const FIRST_PAUSE_MS = 500;
const LONGEST_PAUSE_MS = 30_000;
/** Slack lets a connection live for hours. One that ends sooner than this was of no use. */
const SHORT_MS = 30_000;

export const socketReceiver = (options: SocketOptions): SocketReceiver => new SocketReceiver(options);

class SocketReceiver implements OwnReceiver {
  readonly #options: SocketOptions;
  readonly #silenceMs: number;
  readonly #once: ReturnType<typeof onceOnly>;
  readonly #links = new Set<Link>();
  readonly #end = new AbortController();
  #app: Processor | undefined;
  #opening = 0;
  #failures = 0;
  /** Connections in a row that ended right after their hello. */
  #short = 0;
  /** Since when some connection stands without a break; undefined while none does. */
  #standsSince: number | undefined;
  /** When the last connection that was of any use ended. */
  #cutAt: number | undefined;
  /** Why the last try to open one failed. */
  #why: string | undefined;
  #watch: NodeJS.Timeout | undefined;
  #stagger: NodeJS.Timeout | undefined;

  constructor(options: SocketOptions) {
    this.#options = options;
    this.#silenceMs = options.silenceMs ?? 30_000;
    this.#once = onceOnly(options.now);
  }

  init(bolt: Processor): void {
    this.#app = bolt;
  }

  /** Resolves once both connections stand; fails when the first cannot be opened. */
  async start(): Promise<void> {
    await this.#connect();
    this.#opening++;
    await this.#connect().catch((error: unknown) =>
      this.#options.log({ level: 'warn', says: 'second connection failed', reason: reasonOf(error) }),
    );
    this.#opening--;
    this.#keep();
    this.#watch = setInterval(() => this.#check(), this.#silenceMs / 3);
    this.#watch.unref();
  }

  async stop(): Promise<void> {
    this.#end.abort();
    clearInterval(this.#watch);
    clearTimeout(this.#stagger);
    await Promise.all([...this.#links].map(closed));
    this.#links.clear();
  }

  /** Why nothing arrives, once no connection has stood for longer than a routine reconnect takes. */
  lost(): Failure | undefined {
    if (this.#standsSince !== undefined || this.#cutAt === undefined) return undefined;
    if (this.#options.now() - this.#cutAt < RECONNECT_MS) return undefined;
    return failure('unavailable', {
      what: 'Slack sends no commands and clicks',
      why: `Socket Mode has no connection${this.#why ? ` (${this.#why})` : ''}`,
      next: 'run bascule doctor, which checks the app token and the way to Slack. The bot keeps trying',
    });
  }

  #standing(): number {
    return [...this.#links].filter((link) => !link.leaving).length;
  }

  /** Opens connections until enough stand. Called whenever one is leaving, gone or failed to open. */
  #keep(): void {
    if (this.#standing() === 0) this.#noteCut();
    while (!this.#end.signal.aborted && this.#standing() + this.#opening < WANTED) void this.#replace();
  }

  /** Connections that end right after their hello do not interrupt an outage. */
  #noteCut(): void {
    if (this.#standsSince === undefined) return;
    const now = this.#options.now();
    if (this.#cutAt === undefined || now - this.#standsSince >= SHORT_MS) this.#cutAt = now;
    this.#standsSince = undefined;
  }

  async #replace(): Promise<void> {
    const { signal } = this.#end;
    this.#opening++;
    try {
      // One cause may cut all that stand: they are replaced at once, and only what goes on like that has to wait.
      if (this.#short > WANTED) await this.#pause('Slack ends each connection at once', this.#short - WANTED);
      await this.#connect();
      this.#failures = 0;
    } catch (error) {
      if (signal.aborted) return;
      this.#failures++;
      await this.#pause(reasonOf(error), this.#failures);
    } finally {
      this.#opening--;
    }
    this.#keep();
  }

  /** Longer after each failure, and never the same for two bots. */
  async #pause(reason: string, failures: number): Promise<void> {
    const longest = Math.min(FIRST_PAUSE_MS * 2 ** Math.min(failures - 1, 10), LONGEST_PAUSE_MS);
    const pauseMs = Math.round(longest * (0.75 + Math.random() / 2));
    this.#why = reason;
    this.#options.log({ level: 'warn', says: 'Socket Mode connection failed', reason, failures, pauseMs });
    await delay(pauseMs, undefined, { signal: this.#end.signal, ref: false }).catch(() => undefined);
  }

  /** A connection has ended, or is about to. */
  #ended(link: Link): void {
    this.#short = this.#options.now() - link.since < SHORT_MS ? this.#short + 1 : 0;
  }

  /** One connection that has said hello. */
  async #connect(): Promise<void> {
    const { signal } = this.#end;
    const address = await this.#options.address();
    signal.throwIfAborted();
    // Node's own agent knows the proxy of NODE_USE_ENV_PROXY.
    const agent = (address.startsWith('ws:') ? http : https).globalAgent;
    const socket = new WebSocket(address, { agent, perMessageDeflate: false });
    const link: Link = { socket, leaving: false, heardAt: performance.now(), since: this.#options.now() };
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const late = setTimeout(() => reject(new Error('no hello')), HELLO_WITHIN_MS);
    const stopped = () => reject(new Error('stopped'));
    signal.addEventListener('abort', stopped);
    socket.on('error', () => reject(new Error('the connection broke')));
    socket.on('close', () => {
      reject(new Error('closed before hello'));
      if (!this.#links.delete(link)) return;
      if (!link.leaving) this.#ended(link);
      this.#keep();
    });
    // Pings tell a dead connection from a quiet one; the pings of Slack count as well.
    for (const sign of ['ping', 'pong'])
      socket.on(sign, () => {
        link.heardAt = performance.now();
      });
    socket.on('message', (data: Buffer) => this.#hear(link, String(data), resolve));
    try {
      await promise;
    } catch (error) {
      socket.close();
      throw error;
    } finally {
      clearTimeout(late);
      signal.removeEventListener('abort', stopped);
    }
  }

  #hear(link: Link, text: string, ready: () => void): void {
    link.heardAt = performance.now();
    const message = parsed(text);
    if (message?.type === 'hello') {
      link.since = this.#options.now();
      this.#links.add(link);
      this.#standsSince ??= link.since;
      this.#why = undefined;
      ready();
      this.#spread(message);
    } else if (message?.type === 'disconnect') this.#leave(link, String(message.reason));
    else if (typeof message?.envelope_id === 'string') void this.#take(link, message.envelope_id, message);
  }

  #leave(link: Link, reason: string): void {
    if (!link.leaving) this.#ended(link);
    link.leaving = true;
    if (reason === 'link_disabled')
      this.#options.log({ level: 'error', says: 'Socket Mode was switched off in the app settings' });
    this.#keep();
  }

  /**
   * Slack lets a connection live for about the time it says in its hello. Two that were opened together would also
   * be refreshed together, so once, at half that time, a third is opened: from then on their ends never coincide.
   */
  #spread(hello: Record<string, unknown>): void {
    const { approximate_connection_time: seconds } = (hello.debug_info ?? {}) as Record<string, unknown>;
    if (this.#stagger || typeof seconds !== 'number' || !(seconds > 0) || this.#end.signal.aborted) return;
    const open = () =>
      void this.#connect().catch((error: unknown) => {
        this.#options.log({ level: 'warn', says: 'Socket Mode connection failed', reason: reasonOf(error) });
      });
    this.#stagger = setTimeout(open, Math.min(seconds * 500, 2 ** 31 - 1));
    this.#stagger.unref();
  }

  async #take(link: Link, envelope: string, message: Record<string, unknown>): Promise<void> {
    const retry = message.retry_attempt;
    const event: ReceiverEvent = {
      body: (message.payload ?? {}) as ReceiverEvent['body'],
      ack: async (answer?: unknown) => this.#acknowledge(link, envelope, answer),
      ...(typeof retry === 'number' && retry > 0 ? { retryNum: retry, retryReason: String(message.retry_reason) } : {}),
    };
    try {
      await this.#once(event, (first) => this.#app?.processEvent(first) ?? Promise.resolve());
    } catch (error) {
      this.#options.log({ level: 'error', says: 'a delivery of Slack was not handled', reason: reasonOf(error) });
    }
  }

  #acknowledge(link: Link, envelope: string, answer: unknown): void {
    const payload = typeof answer === 'string' ? { text: answer } : answer;
    const text = JSON.stringify({ envelope_id: envelope, ...(payload ? { payload } : {}) });
    // A socket that is gone cannot take its ack; another one may.
    const way = link.socket.readyState === WebSocket.OPEN ? link : [...this.#links].find((one) => !one.leaving);
    if (way) way.socket.send(text);
    else this.#options.log({ level: 'warn', says: 'an acknowledgement found no open connection' });
  }

  #check(): void {
    for (const link of this.#links) {
      if (performance.now() - link.heardAt > this.#silenceMs) {
        this.#options.log({ level: 'warn', says: 'a Socket Mode connection went silent' });
        this.#links.delete(link);
        link.socket.close();
      } else link.socket.ping();
    }
    this.#keep();
  }
}

/** Closes and waits, but not for a peer that never answers. */
function closed({ socket }: Link): Promise<void> {
  if (socket.readyState === WebSocket.CLOSED) return Promise.resolve();
  return new Promise((resolve) => {
    const late = setTimeout(resolve, 1000);
    socket.on('close', () => {
      clearTimeout(late);
      resolve();
    });
    socket.close();
  });
}

function parsed(text: string): Record<string, unknown> | undefined {
  try {
    const value: unknown = JSON.parse(text);
    return typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : undefined;
  } catch {
    return undefined;
  }
}
