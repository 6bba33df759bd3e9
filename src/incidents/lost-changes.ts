import { adviceLines } from '../core/alerts/advice.ts';
import type { Incident } from '../core/alerts/incident.ts';
import { keepOffText, NO_ORDERS, type NodeOrders } from '../core/alerts/keep-off.ts';
import type { CardText } from '../core/chat/card.ts';
import { cardTextAsString } from '../core/text/card-text.ts';
import { copyStateLines } from '../core/text/copy-states.ts';
import { stated } from '../core/text/stated.ts';
import { adviceForCopies, describeWorkLeft, switchedOffLines } from '../monitoring/detectors/ha/copy-text.ts';
import { copiesOfAlert } from './alert-copies.ts';
import { clockWithZone } from './card-text.ts';
import { nodeOfAlertKey } from './kinds.ts';

/** A failed node may still hold changes that no replica got. This file prints what monitoring has observed of them. */

/** Whether the node was taken out of the cluster, so that no button can reach it. */
export const wasNodeRemoved = ({ news }: Pick<Incident, 'news'>): boolean =>
  news.some(({ kind, facts }) => kind === 'node-back' && facts?.removed === true);

/** Says for a title what is left to do once the node is back. */
export function workLeftOfAlert(incident: Incident): string | undefined {
  const workLeft = wasNodeRemoved(incident) ? undefined : describeWorkLeft(copiesOfAlert(incident));
  return workLeft && cardTextAsString(workLeft);
}

/** Begins the title of an outage that is over. Its card is still edited while the node is away once more. */
export function describeEndedOutage(incident: Incident, node: string): string {
  const isAwayAgain = copiesOfAlert(incident).some(({ nodeIs }) => nodeIs === 'away');
  return isAwayAgain ? `After an earlier outage of ${node}` : `${node} is back`;
}

export function observedCopyLines(incident: Incident, zone: string): readonly CardText[] {
  const copies = copiesOfAlert(incident);
  return [...copyStateLines(copies, { formatTime: (at) => clockWithZone(at, zone) }), ...switchedOffLines(copies)];
}

/** Says whether the node still has the lost changes, and what to do about them. */
export function lostChangesLines(
  incident: Incident,
  zone: string,
  orders: NodeOrders = NO_ORDERS,
): readonly CardText[] {
  const copies = copiesOfAlert(incident);
  const advice = adviceForCopies(copies);
  const lines = [...observedCopyLines(incident, zone), ...adviceLines(advice)];
  const node = nodeOfAlertKey(incident.key);
  if (advice || node === undefined || incident.state === 'resolved') return lines;

  // The node may hold more: from an earlier outage, of a guest that the reader may not see, or of one that HA is about to take.
  const order = orders.keepOff.find((one) => one.node === node);
  if (order) return [...lines, keepOffText(order)];
  if (!copies.some(({ nodeIs }) => nodeIs === 'away') || copies.some(({ state }) => state === 'unknown')) return lines;
  const awaited = orders.awaited?.filter((other) => other !== node) ?? [];
  if (awaited.length > 0) {
    const risk = `If ${node} returns first, HA may start the waiting guests without their newest changes.`;
    return [...lines, `A failover waits for ${awaited.join(', ')}. ${risk}`];
  }
  const says = stated.rejoin({ kind: 'rejoin', node, isSafe: true });
  return [...lines, ...adviceLines({ id: 'may-rejoin', says, needs: [node] })];
}
