import { MINUTE } from '../../../src/core/basics/time-units.ts';
import type { ClusterReader } from '../../../src/core/cluster/cluster.ts';
import { formatPercent } from '../../../src/core/text/format.ts';
import { answerOf, attempt } from '../../cluster/reading/attempt.ts';

/** The newest minutes of a history may not be written yet. */
const CURRENT_FOR = 3 * MINUTE;

/**
 * Says how much of its time the node's processors wait for disks. Its status has that since the same API worker was last
 * asked, and 0 if it never was, so the recorded history fills in.
 */
export async function readIoDelay(node: string, reader: Pick<ClusterReader, 'node' | 'nodeHistory'>): Promise<string> {
  const [status, history] = await Promise.all([
    attempt(() => reader.node(node)),
    attempt(() => reader.nodeHistory(node, 'hour')),
  ]);
  const samples = answerOf(history) ?? [];
  const end = samples.at(-1)?.at ?? 0;
  const recorded = samples.findLast(({ at, ioDelay }) => ioDelay !== undefined && end - at <= CURRENT_FOR)?.ioDelay;
  const current = answerOf(status)?.ioDelay || recorded;
  if (current === undefined) return 'unknown';
  const peak = formatPercent(Math.max(current, ...samples.map(({ ioDelay = 0 }) => ioDelay)));
  return peak === formatPercent(current) ? peak : `${formatPercent(current)}, up to ${peak} in the last hour`;
}
