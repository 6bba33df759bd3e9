import { z } from 'zod';
import type { CardText } from '../chat/card.ts';
import { asCode, cardText } from '../text/card-text.ts';
import { BREAK, joinText } from '../text/parts.ts';

/**
 * If a node dies while it replicates a disk, `pvesm import` keeps waiting on the target. When TCP gives up, or the node
 * returns, it rolls that disk back, even under a running guest (seen on PVE 9.2 with OpenZFS 2.3).
 */

const Receives = z.array(z.object({ vmid: z.number().int(), volume: z.string().max(200) }));

/** The answer to the question `receives`. It has only those of guests that are on the node itself. */
export const ReceivesAnswer = z.object({
  receives: Receives,
  /** Only ZFS shows these. Without this list, as from 1.17, an empty `receives` proves nothing. */
  unrecognised: Receives.optional(),
});

/**
 * `pvesm` must die before its `zfs recv`, or it rolls back at once. The line succeeds if there is no receive. The slash
 * keeps the pattern from matching a sender's `ssh`, and the parentheses from matching the shell that runs it.
 */
export const endReceiveLine = (vmids: readonly number[]): string =>
  `for p in $(pgrep -f '/pvesm import .*replicate_(${vmids.join('|')})-'); do kill -9 $p $(pgrep -P $p); done`;

/** A receive that completes replaces the disk too, and ZFS logs no rollback for it. Each replication logs a `recv`. */
export const showRollbacksLine = (vmid?: number): string =>
  `zpool history | grep -E '(rollback|recv) .*-${vmid ?? '[0-9]+'}-'`;

export const describeUncheckedReceive = (node: string): string =>
  `Not checked: an unfinished replication on ${node} can roll a disk back at any moment, especially when the failed node returns.`;

/** Warns once, and has root's line for each node that these guests were moved to. */
export function uncheckedReceiveLines(moved: readonly Readonly<{ vmid: number; to: string }>[]): CardText[] {
  const byNode = [...Map.groupBy(moved, ({ to }) => to)];
  if (byNode.length === 0) return [];
  const ends = byNode.map(([node, guests]) => {
    const line = asCode(endReceiveLine(guests.map(({ vmid }) => vmid)));
    return byNode.length === 1 ? cardText` ${line}` : cardText`${BREAK}${node}: ${line}`;
  });
  const warning = describeUncheckedReceive(byNode.map(([node]) => node).join(' or '));
  return [cardText`${warning} First end any, as root there:${joinText(ends, '')}`];
}
