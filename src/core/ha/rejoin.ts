import { adviceLines } from '../alerts/advice.ts';
import type { CardText } from '../chat/card.ts';
import { cardText } from '../text/card-text.ts';
import { nodePart } from '../text/parts.ts';
import { forbidsRejoin, type JudgedCopy } from './endangered-copy.ts';
import { type HaView, haFailoverOf, vmidOfService } from './ha-moves.ts';

/** Decides for alerts and results alike whether the disks of a failed node allow it to be started or reconnected. */

export type Rejoin =
  | { readonly is: 'safe' | 'forbidden' | 'unknown' }
  /** Its own disks are safe, but the nodes of `after` should return first. */
  | { readonly is: 'second'; readonly after: readonly string[] };

/** What is known of the node's other copies, which the caller may not name. */
export type OtherCopies = 'safe' | 'at-risk' | 'unknown';

/** `copies` are those on one node. The result is undefined if that node is not away. */
export function judgeRejoin(copies: readonly JudgedCopy[], others: OtherCopies = 'safe'): Rejoin | undefined {
  const away = copies.filter(({ nodeIs }) => nodeIs === 'away');
  if (away.length === 0) return undefined;
  if (others === 'at-risk' || away.some(forbidsRejoin)) return { is: 'forbidden' };
  const after = [...new Set(away.flatMap(({ awaited = [] }) => awaited))].sort();
  if (after.length > 0) return { is: 'second', after };
  return { is: others === 'unknown' || copies.some(({ state }) => state === 'unknown') ? 'unknown' : 'safe' };
}

/** If two nodes are down, this says which to bring back first. It is no order, since that one may be gone for good. */
export function returnSecondLines(node: string, after: readonly string[]): CardText[] {
  const names = nodePart(after);
  const risk = `If ${node} returns first, HA may start the waiting guests there without their newest changes.`;
  const says = cardText`bring ${names} back before ${node}, if you can.`;
  return [
    cardText`A failover waits for ${after.join(', ')}. ${risk}`,
    ...adviceLines({ id: 'other-node-first', says, needs: after }),
  ];
}

interface Whereabouts {
  readonly isAway: (node: string) => boolean;
  readonly isReplicated: (vmid: number) => boolean;
}

/**
 * Lists the other absent nodes that hold a guest which HA could start on `node` once that is back. It would start from
 * the disks there, without the changes that only its present node has. The result is undefined if there is none.
 */
export function findAwaitedNodes(view: HaView, node: string, known: Whereabouts): readonly string[] | undefined {
  const afterReturn = { ...view, available: [...new Set([...view.available, node])] };
  const awaited = new Set<string>();
  for (const { sid, node: host } of view.services) {
    const vmid = vmidOfService(sid);
    if (host === node || awaited.has(host) || !known.isAway(host) || !known.isReplicated(vmid)) continue;
    const failover = haFailoverOf(afterReturn, vmid);
    if (failover.will === 'unknown' || (failover.will === 'start-elsewhere' && failover.nodes.includes(node)))
      awaited.add(host);
  }
  return awaited.size > 0 ? [...awaited].sort() : undefined;
}
