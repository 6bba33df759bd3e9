import { createHash } from 'node:crypto';
import { z } from 'zod';
import { toMs } from '../../src/core/basics/time-units.ts';
import type { Clock } from '../../src/core/clock.ts';
import { Failed } from '../../src/core/failure.ts';
import type { NodeProgramTransport } from '../../src/core/node-program/nodes.ts';
import type { Json, NodeCall } from '../../src/core/plans/plan.ts';
import type { VerbArgs } from '../../src/core/verbs/index.ts';

const POLL_INTERVAL_MS = toMs(2);

const folderSize = z.object({ entries: z.number(), bytes: z.number(), complete: z.boolean() });

/**
 * Logs the progress of a restore until `signal` aborts. The node program first copies into a folder beside the target
 * (Bascule::Files::Restore), so the size of that folder shows the progress. This never throws: a restore must not
 * fail because its progress cannot be read.
 */
export async function logRestoreProgress(
  ssh: NodeProgramTransport,
  call: NodeCall<'file.restore'>,
  run: string,
  clock: Clock,
  onLog: (line: string) => void,
  signal: AbortSignal,
): Promise<void> {
  const folder = restoreTempFolder(call.args);
  if (!folder) return;
  const args = { vmid: call.args.vmid, ...folder, from: 'live' };
  let lastLine = '';
  for (;;) {
    await clock.wait(POLL_INTERVAL_MS, signal);
    if (signal.aborted) return;
    try {
      const size = folderSize.safeParse(
        await ssh.ask(call.node, { verb: 'file.stat', mode: 'run', id: run, args }, { looks: true, seconds: 30 }),
      );
      if (signal.aborted) return;
      const line = size.success ? describeProgress(size.data) : '';
      if (line !== '' && line !== lastLine) onLog(line);
      lastLine = line;
    } catch (error) {
      if (signal.aborted) return;
      // The copy has not begun yet, or has just been moved into place.
      if (error instanceof Failed && error.failure.kind === 'not-found') continue;
      const why = error instanceof Failed ? error.why : String(error);
      onLog(`how far it has come cannot be told: ${why}`);
      return;
    }
  }
}

/** Returns the folder's path as the node program names it, or undefined for arguments that it would refuse. */
export function restoreTempFolder(args: Partial<VerbArgs<'file.restore'>>): Record<string, Json> | undefined {
  const { run, stamp } = args;
  const bytes = pathBytes(args);
  const slash = bytes.lastIndexOf('/');
  if (slash < 0 || typeof run !== 'string' || typeof stamp !== 'string') return undefined;
  const token = createHash('sha256').update(`${run} ${stamp}`).digest('hex').slice(0, 8);
  const folder = Buffer.concat([bytes.subarray(0, slash + 1), Buffer.from(`.restore-${stamp}-${token}`)]);
  return { pathBase64: folder.toString('base64') };
}

function pathBytes({ path, pathBase64 }: Partial<VerbArgs<'file.restore'>>): Buffer {
  if (typeof path === 'string') return Buffer.from(path);
  if (typeof pathBase64 === 'string') return Buffer.from(pathBase64, 'base64');
  return Buffer.alloc(0);
}

const formatInteger = (number: number) => number.toLocaleString('en', { maximumFractionDigits: 0 });
const MiB = 1024 * 1024;

function describeProgress({ entries, bytes, complete }: z.output<typeof folderSize>): string {
  const progress = `${formatInteger(entries)} entries, ${formatInteger(bytes / MiB)} MiB so far`;
  return complete ? progress : `more than ${progress}`;
}
