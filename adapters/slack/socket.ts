import { setTimeout as delay } from 'node:timers/promises';
import type { ReceiverEvent } from '@slack/bolt';
import { WebSocket } from 'ws';
import { isRecord, parseJson } from '../../src/core/basics/json.ts';
import { toMs } from '../../src/core/basics/time-units.ts';
import { RECONNECT_GRACE_MS } from '../../src/core/chat/chat.ts';
import { type Failure, failure } from '../../src/core/failure.ts';
import { webSocketConnection } from '../../src/core/network/connectors.ts';
import { describeConnectionError } from '../../src/core/network/explain.ts';
import type { DoctorFinding } from '../../src/core/site/doctor-finding.ts';
import { asCode, cardText } from '../../src/core/text/card-text.ts';
import type { EventProcessor, SlackReceiver } from './ack-first.ts';
import { createDeduplicator } from './deduplicate.ts';
import { redactedReason, type SlackLog } from './log.ts';

/**
 * This receiver loses nothing when Slack refreshes a Socket Mode connection. Bolt's own keeps one connection, and
 * opens the next only when Slack has announced the end of that one, or it is lost (@slack/socket-mode 3.2).
 * Here two connections are open at all times: when Slack ends one, its replacement is opened at once while the
 * other carries on, the leaving one stays until Slack closes it, and each ack goes out on the socket its envelope
 * came from.
 */

export interface SocketOptions {
  /** Asks Slack for the address of a new connection (apps.connections.open). */
  readonly address: () => Promise<string>;
  readonly log: SlackLog;
  readonly now: () => number;
  /** How long a connection may be silent, pings included, before it counts as dead. */
  readonly silenceMs?: number;
}

interface Connection {
  readonly socket: WebSocket;
  /** Slack announced the end of this connection; it still carries acks. */
  leaving: boolean;
  /** When anything last arrived on it, by `performance.now()`. */
  heardAt: number;
  helloAt: number;
}

const WANTED_CONNECTIONS = 2;
const HELLO_WITHIN_MS = 10_000;
const FIRST_PAUSE_MS = 500;
const LONGEST_PAUSE_MS = 30_000;
/** Slack lets a connection live for hours. One that ends sooner than this was of no use. */
const SHORT_LIFE_MS = 30_000;
/** `setTimeout` takes no more. */
const LONGEST_TIMER_MS = 2 ** 31 - 1;

export const socketReceiver = (options: SocketOptions): SocketReceiver => new SocketReceiver(options);

class SocketReceiver implements SlackReceiver {
  readonly #options: SocketOptions;
  readonly #silenceMs: number;
  readonly #handleOnce: ReturnType<typeof createDeduplicator>;
  readonly #connections = new Set<Connection>();
  readonly #stopping = new AbortController();
  #bolt: EventProcessor | undefined;
  #opening = 0;
  #failures = 0;
  /** How many connections in a row ended right after their hello. */
  #shortLived = 0;
  /** Since when some connection has been open without a break; undefined while none is. */
  #connectedSince: number | undefined;
  /** When the last connection that was of any use ended. */
  #cutAt: number | undefined;
  /** Why the last try to open one failed. */
  #lastError: string | undefined;
  /** How many connections the last hello counted beyond ours. */
  #foreignConnections: number | undefined;
  #heartbeatTimer: NodeJS.Timeout | undefined;
  #staggerTimer: NodeJS.Timeout | undefined;

  constructor(options: SocketOptions) {
    this.#options = options;
    this.#silenceMs = options.silenceMs ?? 30_000;
    this.#handleOnce = createDeduplicator(options.now);
  }

  init(bolt: EventProcessor): void {
    this.#bolt = bolt;
  }

  /** Resolves once both connections are open; fails when the first cannot be opened. */
  async start(): Promise<void> {
    await this.#connect();
    this.#opening++;
    await this.#connect().catch((error: unknown) =>
      this.#options.log({ level: 'warn', says: 'second connection failed', reason: redactedReason(error) }),
    );
    this.#opening--;
    this.#replenish();
    this.#heartbeatTimer = setInterval(() => this.#checkHeartbeats(), this.#silenceMs / 3);
    this.#heartbeatTimer.unref();
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    clearInterval(this.#heartbeatTimer);
    clearTimeout(this.#staggerTimer);
    await Promise.all([...this.#connections].map(closeConnection));
    this.#connections.clear();
  }

  /** Why nothing arrives, once there has been no connection for longer than a routine reconnect takes. */
  lost(): Failure | undefined {
    if (this.#connectedSince !== undefined || this.#cutAt === undefined) return undefined;
    if (this.#options.now() - this.#cutAt < RECONNECT_GRACE_MS) return undefined;
    const reason = this.#lastError ? ` (${this.#lastError})` : '';
    return failure('unavailable', {
      what: 'Slack sends no commands and clicks',
      why: `Socket Mode has no connection${reason}`,
      next: cardText`run ${asCode('bascule doctor')}, which checks the app token and the way to Slack. The bot keeps trying`,
    });
  }

  /** Only a hello has Slack's count, so one that was too high is checked again with a connection for that purpose. */
  async findSecondCopy(): Promise<DoctorFinding | undefined> {
    if (this.#foreignConnections === undefined) return undefined;
    if (this.#foreignConnections > 0) {
      const probe = await this.#connect();
      probe.leaving = true;
      await closeConnection(probe);
    }
    const about = 'a second copy on Slack';
    if (this.#foreignConnections <= 0) return { about, state: 'ok', says: 'all connections are ours' };
    const says =
      'Slack counts more connections of the app than this copy has, and sends some commands to those. After a crash or a network fault, they can also be dead ones that Slack has yet to drop';
    return { about, state: 'warning', says };
  }

  #countOpen(): number {
    return [...this.#connections].filter((connection) => !connection.leaving).length;
  }

  /** Opens connections until there are enough. It runs whenever one is leaving, is gone or failed to open. */
  #replenish(): void {
    if (this.#countOpen() === 0) this.#noteCut();
    while (!this.#stopping.signal.aborted && this.#countOpen() + this.#opening < WANTED_CONNECTIONS)
      void this.#openReplacement();
  }

  /** Connections that end right after their hello do not interrupt an outage. */
  #noteCut(): void {
    if (this.#connectedSince === undefined) return;
    const now = this.#options.now();
    if (this.#cutAt === undefined || now - this.#connectedSince >= SHORT_LIFE_MS) this.#cutAt = now;
    this.#connectedSince = undefined;
  }

  async #openReplacement(): Promise<void> {
    const { signal } = this.#stopping;
    this.#opening++;
    try {
      // One cause may cut all connections, and they are replaced at once. Only if that keeps happening is there a pause.
      if (this.#shortLived > WANTED_CONNECTIONS)
        await this.#backOff('Slack ends each connection at once', this.#shortLived - WANTED_CONNECTIONS);
      await this.#connect();
      this.#failures = 0;
    } catch (error) {
      if (signal.aborted) return;
      this.#failures++;
      await this.#backOff(redactedReason(error), this.#failures);
    } finally {
      this.#opening--;
    }
    this.#replenish();
  }

  /** The pause grows with each failure, and is partly random so that two bots do not retry together. */
  async #backOff(reason: string, failures: number): Promise<void> {
    const longest = Math.min(FIRST_PAUSE_MS * 2 ** Math.min(failures - 1, 10), LONGEST_PAUSE_MS);
    const pauseMs = Math.round(longest * (0.75 + Math.random() / 2));
    this.#lastError = reason;
    this.#options.log({ level: 'warn', says: 'Socket Mode connection failed', reason, failures, pauseMs });
    await delay(pauseMs, undefined, { signal: this.#stopping.signal, ref: false }).catch(() => undefined);
  }

  #countShortLived(connection: Connection): void {
    const lifetimeMs = this.#options.now() - connection.helloAt;
    if (lifetimeMs < SHORT_LIFE_MS) this.#shortLived++;
    else this.#shortLived = 0;
  }

  /** Opens one connection, and resolves once Slack has said hello on it. */
  async #connect(): Promise<Connection> {
    const { signal } = this.#stopping;
    const address = await this.#options.address();
    signal.throwIfAborted();
    const socket = new WebSocket(address, { createConnection: webSocketConnection(address), perMessageDeflate: false });
    const connection: Connection = { socket, leaving: false, heardAt: performance.now(), helloAt: this.#options.now() };
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const timeout = setTimeout(() => reject(new Error('no hello')), HELLO_WITHIN_MS);
    const onStop = () => reject(new Error('stopped'));
    signal.addEventListener('abort', onStop);
    socket.on('error', (error) => reject(new Error(describeConnectionError(error) ?? 'the connection broke')));
    socket.on('close', () => {
      reject(new Error('closed before hello'));
      if (!this.#connections.delete(connection)) return;
      if (!connection.leaving) this.#countShortLived(connection);
      this.#replenish();
    });
    // Pings tell a dead connection from a quiet one; the pings of Slack count as well.
    for (const heartbeat of ['ping', 'pong'])
      socket.on(heartbeat, () => {
        connection.heardAt = performance.now();
      });
    socket.on('message', (data: Buffer) => this.#onMessage(connection, String(data), resolve));
    try {
      await promise;
      return connection;
    } catch (error) {
      socket.close();
      throw error;
    } finally {
      clearTimeout(timeout);
      signal.removeEventListener('abort', onStop);
    }
  }

  #onMessage(connection: Connection, text: string, onHello: () => void): void {
    connection.heardAt = performance.now();
    const message = parseJson(text);
    if (!isRecord(message)) return;
    if (message.type === 'hello') {
      connection.helloAt = this.#options.now();
      this.#connections.add(connection);
      if (typeof message.num_connections === 'number')
        this.#foreignConnections = message.num_connections - this.#connections.size;
      this.#connectedSince ??= connection.helloAt;
      this.#lastError = undefined;
      onHello();
      this.#staggerLifetimes(message);
    } else if (message.type === 'disconnect') this.#onDisconnect(connection, String(message.reason));
    else if (typeof message.envelope_id === 'string') void this.#onEnvelope(connection, message.envelope_id, message);
  }

  #onDisconnect(connection: Connection, reason: string): void {
    if (!connection.leaving) this.#countShortLived(connection);
    connection.leaving = true;
    if (reason === 'link_disabled')
      this.#options.log({ level: 'error', says: 'Socket Mode was switched off in the app settings' });
    this.#replenish();
  }

  /**
   * Slack lets a connection live for about the time it says in its hello. Two that were opened together would also
   * be refreshed together, so once, at half that time, a third is opened: from then on their ends never coincide.
   */
  #staggerLifetimes(hello: Record<string, unknown>): void {
    const { approximate_connection_time: seconds } = (hello.debug_info ?? {}) as Record<string, unknown>;
    if (this.#staggerTimer || typeof seconds !== 'number' || !(seconds > 0) || this.#stopping.signal.aborted) return;
    const open = () =>
      void this.#connect().catch((error: unknown) => {
        this.#options.log({ level: 'warn', says: 'Socket Mode connection failed', reason: redactedReason(error) });
      });
    this.#staggerTimer = setTimeout(open, Math.min(toMs(seconds) / 2, LONGEST_TIMER_MS));
    this.#staggerTimer.unref();
  }

  async #onEnvelope(connection: Connection, envelope: string, message: Record<string, unknown>): Promise<void> {
    const retry = message.retry_attempt;
    const event: ReceiverEvent = {
      body: (message.payload ?? {}) as ReceiverEvent['body'],
      ack: async (answer?: unknown) => this.#acknowledge(connection, envelope, answer),
    };
    if (typeof retry === 'number' && retry > 0) {
      event.retryNum = retry;
      event.retryReason = String(message.retry_reason);
    }
    try {
      await this.#handleOnce(event, (first) => this.#bolt?.processEvent(first) ?? Promise.resolve());
    } catch (error) {
      this.#options.log({ level: 'error', says: 'a delivery of Slack was not handled', reason: redactedReason(error) });
    }
  }

  #acknowledge(connection: Connection, envelope: string, answer: unknown): void {
    const payload = typeof answer === 'string' ? { text: answer } : answer;
    const text = JSON.stringify({ envelope_id: envelope, payload: payload || undefined });
    // A socket that is gone cannot take its ack; another one may.
    const isOpen = connection.socket.readyState === WebSocket.OPEN;
    const carrier = isOpen ? connection : [...this.#connections].find(({ leaving }) => !leaving);
    if (carrier) carrier.socket.send(text);
    else this.#options.log({ level: 'warn', says: 'an acknowledgement found no open connection' });
  }

  #checkHeartbeats(): void {
    for (const connection of this.#connections) {
      if (performance.now() - connection.heardAt > this.#silenceMs) {
        this.#options.log({ level: 'warn', says: 'a Socket Mode connection went silent' });
        this.#connections.delete(connection);
        connection.socket.close();
      } else connection.socket.ping();
    }
    this.#replenish();
  }
}

/** Closes and waits, but not for a peer that never answers. */
function closeConnection({ socket }: Connection): Promise<void> {
  if (socket.readyState === WebSocket.CLOSED) return Promise.resolve();
  return new Promise((resolve) => {
    const timeout = setTimeout(resolve, 1000);
    socket.on('close', () => {
      clearTimeout(timeout);
      resolve();
    });
    socket.close();
  });
}
