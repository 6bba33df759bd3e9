/** Runs the node program through node-ssh: one request goes to its standard input, and its output is collected. */

import { PassThrough } from 'node:stream';
import type { NodeSSH } from 'node-ssh';
import type { ClientChannel } from 'ssh2';
import type { ChannelOutput } from './answer.ts';
import { writeRequestAndArchive } from './archive-stream.ts';
import { FORCED_COMMAND } from './forced-command.ts';
import type { Timeouts } from './timeouts.ts';

/** How much of standard error is kept. People see less still. */
const STDERR_KEPT_BYTES = 4096;

/** The node program after it has started. It does nothing until it gets a request. */
export interface WaitingProgram {
  /**
   * Sends the request, and the archive behind it, and waits for the program to end. It never throws. When the program
   * takes too long or prints too much, we close the channel, and the node's own time limit ends the program.
   */
  send(request: string, timeoutMs: number, archive?: AsyncIterable<Uint8Array>): Promise<ChannelOutput>;
  /** Ends the program without a request. */
  destroy(): void;
}

/**
 * Starts the node program. When this rejects, no request has been sent. `maxBytes` limits standard output and standard
 * error, each by itself.
 *
 * The result of `execCommand` is not used (node-ssh 13.2). It decodes each chunk by itself, which damages a character
 * that two chunks share, and it misses the exit code of a command that ends in the packet that starts it.
 */
export async function startNodeProgram(ssh: NodeSSH, maxBytes: number, alarms: Timeouts): Promise<WaitingProgram> {
  const started = Promise.withResolvers<ClientChannel>();
  const ended = Promise.withResolvers<ChannelOutput['end']>();
  const stdin = new PassThrough();
  const stdout = collectBytes(maxBytes, maxBytes, () => ended.resolve('flood'));
  const stderr = collectBytes(STDERR_KEPT_BYTES, maxBytes, () => ended.resolve('flood'));
  const exit: { code?: number; signal?: string; uploadError?: unknown } = {};

  function onChannel(channel: ClientChannel): void {
    channel.on('error', () => ended.resolve('closed'));
    // Unlike `exit`, the event `close` cannot be missed, and it waits until all output has been read.
    channel.on('close', (code?: number | null, signal?: string) => {
      if (typeof code === 'number') exit.code = code;
      else if (signal) exit.signal = signal;
      ended.resolve('closed');
    });
    started.resolve(channel);
  }

  ssh
    .execCommand(FORCED_COMMAND, { stdin, onChannel, onStdout: stdout.add, onStderr: stderr.add })
    .catch(started.reject);
  const channel = await started.promise;

  async function sendArchive(request: string, archive: AsyncIterable<Uint8Array>): Promise<void> {
    const uploadError = await writeRequestAndArchive(stdin, request, archive);
    if (uploadError !== undefined) exit.uploadError = uploadError;
  }

  return {
    async send(request, timeoutMs, archive) {
      if (archive === undefined) stdin.end(request);
      else void sendArchive(request, archive);

      const cancelTimeout = alarms.set(timeoutMs, () => ended.resolve('late'));
      const end = await ended.promise;
      cancelTimeout();
      stdin.destroy();
      if (end !== 'closed') {
        discardOutput(channel);
        channel.close();
      }
      return { stdout: stdout.bytes(), stderr: stderr.bytes().toString('utf8'), end, ...exit };
    },
    destroy() {
      stdin.destroy();
      discardOutput(channel);
      channel.destroy();
    },
  };
}

/**
 * node-ssh keeps all output, with no limit, until the other side closes the channel, and a node may never do that. The
 * streams must still flow, because a full window would stall the connection.
 */
function discardOutput(channel: ClientChannel): void {
  channel.removeAllListeners('data').resume();
  channel.stderr.removeAllListeners('data').resume();
}

/** Keeps the first `keepBytes`, and calls `onTooMuch` when more than `maxBytes` have arrived. */
function collectBytes(keepBytes: number, maxBytes: number, onTooMuch: () => void) {
  const chunks: Buffer[] = [];
  let kept = 0;
  let received = 0;
  return {
    add: (chunk: Buffer) => {
      received += chunk.length;
      if (received > maxBytes) onTooMuch();
      if (kept >= keepBytes) return;
      const part = chunk.subarray(0, keepBytes - kept);
      kept += part.length;
      chunks.push(part);
    },
    bytes: () => Buffer.concat(chunks),
  };
}
