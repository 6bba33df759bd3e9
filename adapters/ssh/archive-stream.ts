/** Streams archives to and from nodes. No archive is ever held in memory as a whole. */

import type { Writable } from 'node:stream';
import { inspect } from 'node:util';
import type { ClientChannel } from 'ssh2';
import { toMs } from '../../src/core/basics/time-units.ts';
import type { Clock } from '../../src/core/clock.ts';
import { Failed, type PlainFailure, plainFailure } from '../../src/core/failure.ts';
import { type ChannelOutput, readNodeResult } from './answer.ts';
import type { ChannelOpener } from './connection.ts';
import { noAnswerFailure, type RequestSummary, refusedByNodeFailure, safeNodeText } from './errors.ts';
import { FORCED_COMMAND } from './forced-command.ts';
import type { Timeouts } from './timeouts.ts';

/**
 * Writes a request and the archive behind it, as fast as the node takes them. The request's length goes first, since
 * the node must not read a byte beyond it. This never throws: it resolves with the error that interrupted the archive,
 * if there was one, and the node then sees that the archive is too short.
 */
export async function writeRequestAndArchive(
  stdin: Writable,
  request: string,
  archive: AsyncIterable<Uint8Array>,
): Promise<unknown> {
  const write = async (piece: string | Uint8Array): Promise<void> => {
    if (!stdin.write(piece)) await waitForDrain(stdin);
  };
  try {
    await write(`+${Buffer.byteLength(request)}\n${request}`);
    for await (const piece of archive) {
      if (!stdin.writable) break; // The node has answered already.
      await write(piece);
    }
    return undefined;
  } catch (error) {
    return error;
  } finally {
    stdin.end();
  }
}

function waitForDrain(stdin: Writable): Promise<void> {
  return new Promise((resolve) => {
    const done = (): void => {
      stdin.off('drain', done).off('close', done);
      resolve();
    };
    stdin.on('drain', done).on('close', done);
    if (stdin.destroyed) done();
  });
}

/** When the node refuses an archive that ended early on our side, people need our reason and not the node's. */
export function explainBrokenUpload(request: RequestSummary, error: unknown, uploadError: unknown): unknown {
  const isRefusal = error instanceof Failed && error.failure.sent === 'refused';
  if (uploadError === undefined || !isRefusal) return error;
  const { why, next, kind } = describeUploadError(uploadError);
  return new Failed(refusedByNodeFailure(request, `what was to be sent broke off: ${why}`, next, kind), {
    cause: uploadError,
  });
}

function describeUploadError(error: unknown): Pick<PlainFailure, 'why' | 'next' | 'kind'> {
  if (error instanceof Failed) return plainFailure(error.failure);
  const [firstLine = ''] = inspect(error, { depth: 0 }).split('\n');
  return { why: safeNodeText(firstLine), next: 'check the log of the bot, and report this', kind: 'internal' };
}

/**
 * Starts the node program for a download. This alone uses node-ssh's `connection`: `execCommand` keeps all output in
 * memory, and an archive can be larger than the bot's memory.
 */
export const downloadOpener: ChannelOpener<ClientChannel> = {
  retriesWhenBusy: true,
  open: ({ client }) =>
    new Promise((resolve, reject) => {
      client.exec(FORCED_COMMAND, (error, channel) => {
        if (error) reject(error);
        else resolve(channel);
      });
    }),
};

/** The answer is the first line of a download, and may be this long. */
const MAX_ANSWER_BYTES = 64 * 1024;

/** Yields the archive that follows the answer on a channel. Throws Failed for a refusal, and when it ends early. */
export async function* readDownload(
  channel: ClientChannel,
  request: RequestSummary,
  timeoutMs: number,
  alarms: Timeouts,
): AsyncGenerator<Uint8Array> {
  const closed = waitForExit(channel);
  let stderr = '';
  channel.stderr.on('data', (text: Buffer) => {
    if (stderr.length < 4096) stderr += text.toString();
  });
  const cancelTimeout = alarms.set(timeoutMs, () => channel.destroy());
  let head = Buffer.alloc(0);
  let isAnswered = false;
  try {
    for await (const piece of channel as AsyncIterable<Buffer>) {
      if (isAnswered) {
        yield piece;
        continue;
      }
      head = Buffer.concat([head, piece]);
      const lineEnd = head.indexOf('\n') + 1;
      if (lineEnd === 0 && head.length > MAX_ANSWER_BYTES)
        throw new Failed(noAnswerFailure(request, `${request.node} sent no answer first`));
      // A refusal is read below, together with its exit code.
      if (lineEnd === 0 || !/"ok":true/.test(head.toString('latin1', 0, lineEnd))) continue;
      readNodeResult({ stdout: head.subarray(0, lineEnd), stderr, end: 'closed', code: 0 }, request);
      isAnswered = true;
      const rest = head.subarray(lineEnd);
      if (rest.length > 0) yield rest;
    }
    const exit = await closed;
    if (!isAnswered) readNodeResult({ stdout: head, stderr, end: 'closed', ...exit }, request);
    if (exit.code !== 0)
      throw new Failed(
        noAnswerFailure(request, `${request.node} broke off in the middle${stderr && `: ${safeNodeText(stderr)}`}`),
      );
  } catch (error) {
    if (error instanceof Failed) throw error;
    throw new Failed(
      noAnswerFailure(request, `the connection to ${request.node} died: ${safeNodeText(String(error))}`),
      {
        cause: error,
      },
    );
  } finally {
    cancelTimeout();
    channel.destroy();
  }
}

function waitForExit(channel: ClientChannel): Promise<Pick<ChannelOutput, 'code' | 'signal'>> {
  return new Promise((resolve) => {
    channel.on('close', (code?: number | null, signal?: string) =>
      resolve({ code: code ?? undefined, signal: signal || undefined }),
    );
  });
}

const PROGRESS_INTERVAL_MS = toMs(2);
const MiB = 1024 * 1024;

/** Passes the archive on unchanged, and logs now and then how much of it has been sent. */
export async function* withUploadProgress(
  archive: AsyncIterable<Uint8Array>,
  totalBytes: number,
  clock: Clock,
  onLog: (line: string) => void,
): AsyncGenerator<Uint8Array> {
  let sentBytes = 0;
  let loggedAt = clock.now();
  for await (const piece of archive) {
    yield piece;
    sentBytes += piece.length;
    if (clock.now() - loggedAt < PROGRESS_INTERVAL_MS) continue;
    loggedAt = clock.now();
    onLog(`${Math.floor(sentBytes / MiB)} of ${Math.ceil(totalBytes / MiB)} MiB sent`);
  }
}
