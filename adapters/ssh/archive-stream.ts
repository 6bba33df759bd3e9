import type { Writable } from 'node:stream';
import { inspect } from 'node:util';
import type { ClientChannel } from 'ssh2';
import type { Clock } from '../../src/core/clock.ts';
import { Failed } from '../../src/core/failure.ts';
import { COMMAND } from './agent-command.ts';
import { read } from './answer.ts';
import type { Opener } from './connection.ts';
import { type Errand, lost, refused, words } from './errors.ts';
import type { Alarms } from './timeouts.ts';

/** Archives on their way from and to nodes, piece by piece: none is ever held as a whole. */

/**
 * Writes a request and the archive behind it, as fast as the node takes them. The node is told first how long the
 * request is, since it must not read a byte more of it. Resolves with what broke the archive off, if something did:
 * the node then sees that it is too short. Never throws.
 */
export async function feed(stdin: Writable, request: string, archive: AsyncIterable<Uint8Array>): Promise<unknown> {
  const put = async (piece: string | Uint8Array): Promise<void> => {
    if (!stdin.write(piece)) await drained(stdin);
  };
  try {
    await put(`+${Buffer.byteLength(request)}\n${request}`);
    for await (const piece of archive) {
      if (!stdin.writable) break; // it has its answer already
      await put(piece);
    }
    return undefined;
  } catch (error) {
    return error;
  } finally {
    stdin.end();
  }
}

function drained(stdin: Writable): Promise<void> {
  return new Promise((resolve) => {
    const done = (): void => {
      stdin.off('drain', done).off('close', done);
      resolve();
    };
    stdin.on('drain', done).on('close', done);
    if (stdin.destroyed) done();
  });
}

/** The node's refusal of an archive that we broke off: what broke it is the reason. */
export function brokenOff(errand: Errand, error: unknown, trouble: unknown): unknown {
  if (trouble === undefined || !(error instanceof Failed) || error.failure.sent !== 'refused') return error;
  const [why, next, kind] =
    trouble instanceof Failed
      ? [trouble.failure.why, trouble.failure.next, trouble.failure.kind]
      : [
          words(inspect(trouble, { depth: 0 }).split('\n')[0]!),
          'check the log of the bot, and report this',
          'internal' as const,
        ];
  return new Failed(refused(errand, `what was to be sent broke off: ${why}`, next, kind), { cause: trouble });
}

/**
 * Starts the node program for a download. This alone uses node-ssh's `connection`: `execCommand` keeps all output in
 * memory, and an archive can be larger than the bot's memory.
 */
export const downloadOpener: Opener<ClientChannel> = {
  patient: true,
  open: ({ client }) =>
    new Promise((resolve, reject) => {
      client.exec(COMMAND, (error, channel) => {
        if (error) reject(error);
        else resolve(channel);
      });
    }),
};

/** Of an answer's first line. */
const HEAD = 64 * 1024;

/** What follows the answer on a channel. Throws Failed for a refusal, and for an end that is none. */
export async function* behindAnswer(
  channel: ClientChannel,
  errand: Errand,
  time: number,
  alarms: Alarms,
): AsyncGenerator<Uint8Array> {
  const closed = new Promise<{ code?: number; signal?: string }>((resolve) =>
    channel.on('close', (code?: number | null, signal?: string) =>
      resolve({ ...(typeof code === 'number' ? { code } : {}), ...(signal ? { signal } : {}) }),
    ),
  );
  let stderr = '';
  channel.stderr.on('data', (text: Buffer) => {
    if (stderr.length < 4096) stderr += text.toString();
  });
  const cancel = alarms.set(time, () => channel.destroy());
  let head: Buffer | undefined = Buffer.alloc(0);
  try {
    for await (const piece of channel as AsyncIterable<Buffer>) {
      if (!head) {
        yield piece;
        continue;
      }
      head = Buffer.concat([head, piece]);
      const end = head.indexOf('\n') + 1;
      if (end === 0 && head.length > HEAD) throw new Failed(lost(errand, `${errand.node} sent no answer first`));
      if (end === 0 || !/"ok":true/.test(head.toString('latin1', 0, end))) continue;
      read({ stdout: head.subarray(0, end), stderr, end: 'closed', code: 0 }, errand);
      const rest = head.subarray(end);
      head = undefined;
      if (rest.length > 0) yield rest;
    }
    const exit = await closed;
    if (head) read({ stdout: head, stderr, end: 'closed', ...exit }, errand);
    if (exit.code !== 0)
      throw new Failed(lost(errand, `${errand.node} broke off in the middle${stderr && `: ${words(stderr)}`}`));
  } catch (error) {
    if (error instanceof Failed) throw error;
    throw new Failed(lost(errand, `the connection to ${errand.node} died: ${words(String(error))}`), { cause: error });
  } finally {
    cancel();
    channel.destroy();
  }
}

/** Milliseconds between two lines about how far an archive has come. */
const TELL = 2000;
const MiB = 1024 * 1024;

/** The same pieces, and a line now and then. */
export async function* telling(
  archive: AsyncIterable<Uint8Array>,
  bytes: number,
  clock: Clock,
  onLog: (line: string) => void,
): AsyncGenerator<Uint8Array> {
  let [sent, last] = [0, clock.now()];
  for await (const piece of archive) {
    yield piece;
    sent += piece.length;
    if (clock.now() - last < TELL) continue;
    last = clock.now();
    onLog(`${Math.floor(sent / MiB)} of ${Math.ceil(bytes / MiB)} MiB sent`);
  }
}
