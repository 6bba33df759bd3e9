import type { Client, ClientChannel } from 'ssh2';
import type { Opener } from './connection.ts';

type Done = (error: Error | undefined, channel: ClientChannel) => void;
type Start = (done: Done) => void;

/**
 * Starts a command, always the same. A connection that falls idle opens the session for the next time, which saves one
 * round trip of three. Nothing runs in that session until it is taken.
 */
export function execWithSpare(command: string): Opener<ClientChannel> {
  const known = new WeakMap<Client, Sessions>();
  return {
    patient: true,
    open(connection, done) {
      const sessions = known.get(connection) ?? new Sessions(connection, command);
      known.set(connection, sessions);
      sessions.start(done);
    },
  };
}

class Sessions {
  readonly #connection: Client;
  readonly #command: string;
  #inUse = 0;
  #spare: Start | undefined;

  constructor(connection: Client, command: string) {
    this.#connection = connection;
    this.#command = command;
  }

  start(done: Done): void {
    const spare = this.#spare;
    this.#spare = undefined;
    this.#inUse += 1;
    const started: Done = (error, channel) => {
      if (error) this.#inUse -= 1;
      // Whoever waits for the answer comes first.
      else channel.once('close', () => setImmediate(() => this.#ended()));
      done(error, channel);
    };
    const afresh = () => exec(this.#connection, this.#command, started);
    // sshd may have refused the spare one, or closed it since. No request was sent on it.
    if (spare) spare((error, channel) => (error ? afresh() : started(undefined, channel)));
    else afresh();
  }

  #ended(): void {
    this.#inUse -= 1;
    if (this.#inUse === 0) this.#spare = openAhead(this.#connection, this.#command);
  }
}

function exec(connection: Client, command: string, done: Done): void {
  try {
    connection.exec(command, done);
  } catch (error) {
    done(error as Error, undefined as never); // ssh2 throws when the connection is no longer writable
  }
}

/** Where ssh2 1.17 notes what to do once a channel is open. Not of its public interface. */
interface ChannelTable {
  add(whenOpen: (...outcome: unknown[]) => void): number;
}

/**
 * ssh2 opens a session and starts its command in one call, so the second half of that call is held back here.
 * Undefined with an ssh2 that is built otherwise.
 */
function openAhead(connection: Client, command: string): Start | undefined {
  const table = (connection as { _chanMgr?: ChannelTable })._chanMgr;
  if (typeof table?.add !== 'function') return undefined;
  const { promise: taken, resolve: take } = Promise.withResolvers<Done>();
  let taker: Done | undefined;
  const holding: ChannelTable = {
    add(whenOpen) {
      const held = (...outcome: unknown[]) =>
        void taken.then(() => whenOpen(...outcome)).catch((error) => tell(error, undefined as never));
      return table.add(Object.assign(held, whenOpen));
    },
  };
  const tell: Done = (error, channel) => {
    if (taker) taker(error, channel);
    else void taken.then((done) => done(error, channel));
  };
  exec(Object.create(connection, { _chanMgr: { value: holding } }), command, tell);
  return (done) => {
    taker = done;
    take(done);
  };
}
