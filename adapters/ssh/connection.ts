import type { Duplex } from 'node:stream';
import { MINUTE, toMs } from '../../src/core/basics/time-units.ts';
import { type Clock, hasElapsed } from '../../src/core/clock.ts';
import type { ChangedHostKey } from '../../src/core/node-program/nodes.ts';
import { cardText } from '../../src/core/text/card-text.ts';
import { within } from '../../src/core/waiting/within.ts';
import { SshConnectionError, safeNodeText } from './errors.ts';
import {
  formatSshAddress,
  type LoggedInConnection,
  loadNodeSsh,
  logInOverSsh,
  type SshCredentials,
  type SshHost,
} from './login.ts';
import type { Timeouts } from './timeouts.ts';

/** All of these are milliseconds. */
export interface SshTimings {
  /** How long the login on one machine may take. */
  readonly connectMs: number;
  /** How long a connection may be silent before a keepalive is sent. */
  readonly keepaliveMs: number;
  /** How long a channel may take to open. */
  readonly openMs: number;
  /** For how long a refused channel is asked for again. */
  readonly refusedMs: number;
  /** How long a request may wait for one of the four channels. */
  readonly queueMs: number;
}

export const DEFAULT_SSH_TIMINGS: SshTimings = {
  connectMs: toMs(10),
  keepaliveMs: toMs(10),
  openMs: toMs(15),
  refusedMs: toMs(10),
  queueMs: toMs(MINUTE),
};

/** The part of pino's logger that this adapter uses. */
export interface SshLog {
  debug?(fields: object, text: string): void;
  info(fields: object, text: string): void;
  warn(fields: object, text: string): void;
  error(fields: object, text: string): void;
}

export interface PersistentSshOptions {
  readonly name: string;
  readonly host: SshHost;
  readonly login: SshCredentials;
  readonly clock: Clock;
  readonly pauseClock: Clock;
  readonly alarms: Timeouts;
  readonly log: SshLog;
  readonly timings: SshTimings;
  readonly onChangedKey?: (changed: ChangedHostKey) => void;
  /** Opens the stream to dial through, instead of a socket of its own. */
  readonly through?: () => Promise<Duplex>;
}

/** When all sessions are taken, sshd gives the first of these reasons and other servers the second (RFC 4254 5.1). */
const CONNECT_FAILED = 2;
const RESOURCE_SHORTAGE = 4;

const FIRST_PAUSE_MS = 50;
const MAX_PAUSE_MS = toMs(1);
/** How long the other side gets to close the connection before we cut it. */
const CLOSE_TIMEOUT_MS = toMs(1);

/**
 * By default, fail2ban bans an address after five refused logins in ten minutes, and with it every admin who shares that
 * address. This pause keeps its count at three, which leaves room for `bascule doctor`.
 */
const MINUTES_AFTER_REFUSAL = 4;

/**
 * One persistent connection to one machine. It is made when first needed and again when it was lost; while it is
 * being made, all requests wait for the same attempt.
 */
export class PersistentSshConnection {
  readonly #options: PersistentSshOptions;
  readonly #closing = new AbortController();
  #connecting: Promise<LoggedInConnection> | undefined;
  #live: LoggedInConnection | undefined;
  #generation = 0;
  #lastRefusal: { readonly at: number; readonly error: SshConnectionError } | undefined;

  constructor(options: PersistentSshOptions) {
    this.#options = options;
    loadNodeSsh(); // Loading it at the start holds up no command.
  }

  /** It counts the connections made so far, so a caller can tell that its connection was replaced. */
  get generation(): number {
    return this.#generation;
  }

  get isConnected(): boolean {
    return this.#live !== undefined;
  }

  /** Resolves when no login is under way any more, and rejects if that login fails. */
  async loginEnded(): Promise<void> {
    await this.#connecting;
  }

  /**
   * Opens a channel. A refused one is asked for again where that helps (sshd frees a session late), and one
   * connection that turns out to be dead is replaced: nothing was sent on it yet. Throws NoConnection.
   */
  async openChannel<C extends Destroyable>(opener: ChannelOpener<C>): Promise<C> {
    const { clock, timings, name } = this.#options;
    const giveUpAt = clock.now() + timings.refusedMs;
    let pauseMs = FIRST_PAUSE_MS;
    let hasReconnected = false;
    for (;;) {
      const link = this.#live ?? (await this.#connectOnce());
      const result = await this.#open(link, opener);
      if (!(result instanceof Refusal)) return result;

      const { reason, message } = result;
      const isBusy = reason === CONNECT_FAILED || reason === RESOURCE_SHORTAGE;
      if (isBusy && opener.retriesWhenBusy && clock.now() + pauseMs <= giveUpAt) {
        await clock.wait(pauseMs, this.#closing.signal);
        pauseMs = Math.min(pauseMs * 2, MAX_PAUSE_MS);
        continue;
      }
      if (this.#isDead(link, message) && !hasReconnected) {
        hasReconnected = true;
        this.#forget(link);
        continue;
      }
      const why = safeNodeText(message.replace('(SSH) Channel open failure: ', '')) || 'refused';
      throw new SshConnectionError(
        'unavailable',
        `${name} refuses a new session: ${why}`,
        'check the load and the sshd log of that machine',
        result,
      );
    }
  }

  /** Ends the connection. Requests that are under way on it fail. */
  async close(): Promise<void> {
    this.#closing.abort();
    const link = this.#live;
    if (!link) return;
    const closed = new Promise<void>((resolve) => link.client.once('close', () => resolve()));
    link.client.end();
    await within(CLOSE_TIMEOUT_MS, closed, this.#options.clock);
    link.drop();
  }

  #connectOnce(): Promise<LoggedInConnection> {
    if (this.#closing.signal.aborted) return Promise.reject(closedError());
    const refusal = this.#lastRefusal;
    if (refusal && !hasElapsed(toMs(MINUTES_AFTER_REFUSAL * MINUTE), refusal.at, this.#options.pauseClock.now()))
      return Promise.reject(refusal.error);
    this.#connecting ??= this.#connect().finally(() => {
      this.#connecting = undefined;
    });
    return this.#connecting;
  }

  /** Only a refusal of the account or its key counts. A machine that is down or boots is tried again at once. */
  #pauseIfRefused(error: unknown): never {
    if (error instanceof SshConnectionError && error.kind === 'no-privilege') {
      const next = cardText`${error.next}. To avoid a ban, Bascule tries to log in only every ${MINUTES_AFTER_REFUSAL} minutes`;
      const again = new SshConnectionError(error.kind, error.why, next, error);
      this.#lastRefusal = { at: this.#options.pauseClock.now(), error: again };
    }
    throw error;
  }

  async #connect(): Promise<LoggedInConnection> {
    const { name, host, login, clock, log, timings, through } = this.#options;
    const stream = await through?.();
    const link = await logInOverSsh(host, login, {
      clock,
      timeoutMs: timings.connectMs,
      keepaliveMs: timings.keepaliveMs,
      through: stream,
      signal: this.#closing.signal,
      onChangedKey: (expected, seen) => {
        log.error({ node: name, expected, seen }, 'the host key is not the one in the config');
        this.#options.onChangedKey?.({ node: name, expected, seen });
      },
    }).catch((error: unknown) => this.#pauseIfRefused(error));
    if (this.#closing.signal.aborted) {
      link.drop();
      throw closedError();
    }
    this.#live = link;
    this.#generation += 1;
    link.client.once('close', () => {
      // This is no error yet. The next request connects again, and those under way report their own failure.
      if (!this.#closing.signal.aborted) log.info({ node: name }, 'the connection was lost');
      this.#forget(link);
    });
    log.info({ node: name, address: formatSshAddress(host) }, 'connected');
    return link;
  }

  /** ssh2 throws "Not connected" when its socket can no longer be written to, before any event says so. */
  #isDead(link: LoggedInConnection, message: string): boolean {
    return this.#live !== link || !link.isAlive() || message === 'Not connected';
  }

  #forget(link: LoggedInConnection): void {
    if (this.#live !== link) return;
    this.#live = undefined;
    link.drop();
  }

  /** Tries once to open a channel. Throws NoConnection when it takes too long. */
  async #open<C extends Destroyable>(link: LoggedInConnection, opener: ChannelOpener<C>): Promise<C | Refusal> {
    const { alarms, timings, name } = this.#options;
    const opening = opener.open(link).catch((error: Error) => new Refusal(error));
    const timeout = Promise.withResolvers<'late'>();
    const cancelTimeout = alarms.set(timings.openMs, () => timeout.resolve('late'));
    const result = await Promise.race([opening, timeout.promise]);
    cancelTimeout();
    if (result !== 'late') return result;

    void opening.then((lateChannel) => {
      if (!(lateChannel instanceof Refusal)) lateChannel.destroy();
    });
    throw new SshConnectionError('unavailable', `${name} starts no session in time`, 'check the load of that machine');
  }
}

/**
 * Why a channel was not opened. `reason` is RFC 4254's number when the other side refused, and anything else when the
 * connection broke.
 */
class Refusal {
  readonly reason: unknown;
  readonly message: string;
  constructor(error: Error & { reason?: unknown }) {
    this.reason = error.reason;
    this.message = error.message;
  }
}

const closedError = () =>
  new SshConnectionError('internal', 'the connection to the nodes was closed', 'ask again later');

export interface Destroyable {
  destroy(): void;
}

/** Opens one kind of channel: a command, a download or a tunnel. */
export interface ChannelOpener<C extends Destroyable> {
  /** Whether to ask again when sshd has no session free. */
  readonly retriesWhenBusy: boolean;
  /** It rejects, and never throws, when there is no channel. */
  open(link: LoggedInConnection): Promise<C>;
}

/** Opens a tunnel through a jump host to the SSH port of another machine. */
export const tunnelTo = ({ host, port = 22 }: SshHost): ChannelOpener<Duplex> => ({
  retriesWhenBusy: false,
  open: async ({ ssh }) => ssh.forwardOut('127.0.0.1', 0, host, port),
});
