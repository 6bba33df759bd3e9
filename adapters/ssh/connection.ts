import type { Duplex } from 'node:stream';
import type { Clock } from '../../src/core/clock.ts';
import type { ChangedKey } from '../../src/core/nodes.ts';
import { NoConnection, words } from './errors.ts';
import { addressOf, dial, type Host, type Link, type Login, loadLibrary } from './login.ts';
import type { Alarms } from './timeouts.ts';

/** Milliseconds. */
export interface Timings {
  /** Until logged in on one machine. */
  readonly connect: number;
  readonly keepalive: number;
  /** Until an asked-for channel is open. */
  readonly open: number;
  /** As long as refused channels are asked for again. */
  readonly refused: number;
  /** In the queue for one of the four channels. */
  readonly queue: number;
}

export const usualTimings: Timings = {
  connect: 10_000,
  keepalive: 10_000,
  open: 15_000,
  refused: 10_000,
  queue: 60_000,
};

/** Structured log as pino writes it. */
export interface SshLog {
  info(fields: object, text: string): void;
  warn(fields: object, text: string): void;
  error(fields: object, text: string): void;
}

export interface LineOptions {
  readonly name: string;
  readonly host: Host;
  readonly login: Login;
  readonly clock: Clock;
  readonly alarms: Alarms;
  readonly log: SshLog;
  readonly timings: Timings;
  readonly onChangedKey?: (changed: ChangedKey) => void;
  /** Opens the stream to dial through, instead of a socket of its own. */
  readonly through?: () => Promise<Duplex>;
}

/** RFC 4254 5.1: what sshd says when its sessions are all taken, and what others say for the same. */
const CONNECT_FAILED = 2;
const RESOURCE_SHORTAGE = 4;

/**
 * One persistent connection to one machine. It is made when first needed and again when it was lost; while it is
 * being made, all wait for the same one.
 */
export class Line {
  readonly #options: LineOptions;
  readonly #closing = new AbortController();
  #connecting: Promise<Link> | undefined;
  #live: Link | undefined;
  #generation = 0;

  constructor(options: LineOptions) {
    this.#options = options;
    loadLibrary(); // at the start, where it holds up no command
  }

  /** Another number for each connection that was made. */
  get generation(): number {
    return this.#generation;
  }

  /**
   * Opens a channel. A refused one is asked for again where that helps (sshd frees a session late), and one
   * connection that turns out to be dead is replaced: nothing was sent on it yet. Throws NoConnection.
   */
  async channel<C extends Destroyable>(opener: Opener<C>): Promise<C> {
    const { clock, timings, name } = this.#options;
    const until = clock.now() + timings.refused;
    let replaced = false;
    for (let pause = 50; ; ) {
      const link = this.#live ?? (await this.#link());
      const refusal = await this.#open(link, opener);
      if (!(refusal instanceof Refusal)) return refusal;
      const { reason, message } = refusal;
      const busy = reason === CONNECT_FAILED || reason === RESOURCE_SHORTAGE;
      if (busy && opener.patient && clock.now() + pause <= until) {
        await clock.wait(pause, this.#closing.signal);
        pause = Math.min(pause * 2, 1000);
      } else if (this.#isDead(link, message) && !replaced) {
        replaced = true;
        this.#forget(link);
      } else {
        const why = words(message.replace('(SSH) Channel open failure: ', '')) || 'refused';
        throw new NoConnection(
          'unavailable',
          `${name} refuses a new session: ${why}`,
          'check the load and the sshd log of that machine',
          refusal,
        );
      }
    }
  }

  /** Ends the connection; what is under way on it dies. */
  async close(): Promise<void> {
    this.#closing.abort();
    const link = this.#live;
    if (!link) return;
    const gone = new Promise<void>((resolve) => link.client.once('close', () => resolve()));
    const waited = new AbortController();
    link.client.end();
    await Promise.race([gone, this.#options.clock.wait(1000, waited.signal)]);
    waited.abort();
    link.drop();
  }

  #link(): Promise<Link> {
    if (this.#closing.signal.aborted) return Promise.reject(closed());
    this.#connecting ??= this.#connect().finally(() => {
      this.#connecting = undefined;
    });
    return this.#connecting;
  }

  async #connect(): Promise<Link> {
    const { name, host, login, clock, log, timings, through } = this.#options;
    const stream = await through?.();
    const link = await dial(host, login, {
      clock,
      connect: timings.connect,
      keepalive: timings.keepalive,
      through: stream,
      signal: this.#closing.signal,
      onChangedKey: (expected, seen) => {
        log.error({ node: name, expected, seen }, 'the host key is not the one in the config');
        this.#options.onChangedKey?.({ node: name, expected, seen });
      },
    });
    if (this.#closing.signal.aborted) {
      link.drop();
      throw closed();
    }
    this.#live = link;
    this.#generation += 1;
    link.client.once('close', () => {
      // Nothing is wrong yet: it is made again when it is needed, and whoever was waiting is told.
      if (!this.#closing.signal.aborted) log.info({ node: name }, 'the connection was lost');
      this.#forget(link);
    });
    log.info({ node: name, address: addressOf(host) }, 'connected');
    return link;
  }

  /** ssh2 throws "Not connected" when its socket can no longer be written to, before any event says so. */
  #isDead(link: Link, message: string): boolean {
    return this.#live !== link || !link.isAlive() || message === 'Not connected';
  }

  #forget(link: Link): void {
    if (this.#live !== link) return;
    this.#live = undefined;
    link.drop();
  }

  /** One try. Throws NoConnection when it takes too long. */
  async #open<C extends Destroyable>(link: Link, opener: Opener<C>): Promise<C | Refusal> {
    const { alarms, timings, name } = this.#options;
    const opening = opener.open(link).catch((error: Error) => new Refusal(error));
    const timeout = Promise.withResolvers<'late'>();
    const cancelTimeout = alarms.set(timings.open, () => timeout.resolve('late'));
    const result = await Promise.race([opening, timeout.promise]);
    cancelTimeout();
    if (result !== 'late') return result;

    void opening.then((lateChannel) => {
      if (!(lateChannel instanceof Refusal)) lateChannel.destroy();
    });
    throw new NoConnection('unavailable', `${name} starts no session in time`, 'check the load of that machine');
  }
}

/** No channel. `reason` is RFC 4254's number when the other side refused, anything else when the connection broke. */
class Refusal {
  readonly reason: unknown;
  readonly message: string;
  constructor(error: Error & { reason?: unknown }) {
    this.reason = error.reason;
    this.message = error.message;
  }
}

const closed = () => new NoConnection('internal', 'the connection to the nodes was closed', 'ask again later');

export interface Destroyable {
  destroy(): void;
}

export interface Opener<C extends Destroyable> {
  /** Refused for want of sessions, it is worth asking again. */
  readonly patient: boolean;
  /** It rejects, and never throws, when there is no channel. */
  open(link: Link): Promise<C>;
}

/** A stream to another machine, through this one. */
export const forward = ({ host, port = 22 }: Host): Opener<Duplex> => ({
  patient: false,
  open: async ({ ssh }) => ssh.forwardOut('127.0.0.1', 0, host, port),
});
