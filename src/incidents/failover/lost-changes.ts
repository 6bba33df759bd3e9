import { adviceLines, adviceOf, nextStep } from '../../core/alerts/advice.ts';
import type { Incident } from '../../core/alerts/incident.ts';
import { keepOffText, NO_ORDERS, type NodeOrders, restoredCopyWarning } from '../../core/alerts/keep-off.ts';
import type { GuestName } from '../../core/alerts/news.ts';
import type { CardText } from '../../core/chat/card.ts';
import { isCopyAtRisk } from '../../core/ha/endangered-copy.ts';
import { judgeRejoin, returnSecondLines } from '../../core/ha/rejoin.ts';
import { cardText, cardTextAsString } from '../../core/text/card-text.ts';
import { copyStateLines } from '../../core/text/copy-states.ts';
import { stated } from '../../core/text/stated.ts';
import {
  adviceForCopies,
  describeWorkLeft,
  switchedOffLines,
  withOrderApart,
} from '../../monitoring/detectors/ha/lost-changes-advice.ts';
import { nodeOfAlertKey } from '../kinds.ts';
import { clockWithZone, linkToAlert } from '../news-text.ts';
import { copiesOfAlert } from './alert-copies.ts';
import { nameOrCount } from './title.ts';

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

export function observedCopyLines(incident: Incident, zone: string) {
  const copies = copiesOfAlert(incident);
  const states = copyStateLines(copies, { formatTime: (at) => clockWithZone(at, zone) });
  const switches = switchedOffLines(copies);
  // A switch that protects other changes is a warning, and is never folded away.
  if (copies.some(({ protectsAnother }) => protectsAnother)) return { states: [...states, ...switches], switches: [] };
  return { states, switches };
}

interface LostChangesText {
  /** While the alert is open, the state of the changes stands apart from what to do about them. */
  readonly states?: readonly CardText[];
  readonly lines: readonly CardText[];
  readonly details: readonly CardText[];
}

/** Says whether the node still has the lost changes, and what to do about them. */
export function describeLostChanges(
  incident: Incident,
  zone: string,
  orders = NO_ORDERS,
  down: readonly GuestName[] = [],
): LostChangesText {
  const copies = copiesOfAlert(incident);
  const advice = adviceForCopies(copies);
  const { states, switches } = observedCopyLines(incident, zone);
  const lines = [...states, ...switches, ...adviceLines(advice)];
  const node = nodeOfAlertKey(incident.key);
  if (node === undefined) return { lines, details: [] };
  if (incident.state === 'open')
    return {
      states,
      lines: advice ? adviceLines(withOrderApart(advice, copies)) : rejoinLines(incident, node, orders, down),
      details: switches,
    };

  // The cleanup has a card of its own with the same sentences. Only what cannot wait stands on both.
  const cleanup = orders.cleanups?.[node];
  if (cleanup === undefined || !advice || copies.some(isCopyAtRisk)) return { lines, details: [] };
  return {
    lines: [cardText`What is left to do is in ${linkToAlert(cleanup)}.`],
    details: [...states, ...switches],
  };
}

function rejoinLines(incident: Incident, node: string, orders: NodeOrders, down: readonly GuestName[]) {
  // The node may hold more: from an earlier outage, of a guest that the reader may not see, or of one that HA is about to take.
  const order = orders.keepOff.find((one) => one.node === node);
  if (order) return [keepOffText(order)];
  const rejoin = judgeRejoin(copiesOfAlert(incident));
  if (rejoin?.is === 'second') return returnSecondLines(node, rejoin.after);
  const warning = restoredCopyWarning(node, orders);
  if (warning) return [warning];
  if (rejoin?.is !== 'safe') return [];
  // Without quorum it is unknown which nodes are up, so the card never says that one may be started.
  if (orders.hasNoQuorum)
    return [
      `The cluster has no quorum. If the node to which the guests moved is down too, bring it back before ${node}.`,
    ];
  const invitation = stated.rejoin({ kind: 'rejoin', node, isSafe: true });
  return adviceLines({ id: 'may-rejoin', says: recoverOrRejoin(node, down, invitation), needs: [node] });
}

export const BRING_NODE_BACK = 'bring-node-back';

/** Where nothing else can start the guests that are down, the leave to start their node becomes a request. */
export function asOnlyWay(line: CardText, node: string, keepsData: boolean): CardText {
  const advice = adviceOf(line);
  if (advice?.id !== 'may-rejoin') return line;
  const says = cardText`${stated.orderToRejoin(node)}${keepsData ? ', and delete nothing there' : ''}.`;
  return nextStep({ ...advice, id: BRING_NODE_BACK, says });
}

/**
 * Guests are started elsewhere only while their node is off, so the two ways are always named as a choice. The first is
 * tied to `recover`, and goes if that would be refused.
 */
export function recoverOrRejoin(node: string, down: readonly GuestName[], invitation: CardText): CardText {
  if (down.length === 0) return invitation;
  // Of several, the request may have to leave some out.
  const says = `start ${down.length === 1 ? nameOrCount(down) : 'the guests'} elsewhere, or bring the node back: `;
  return cardText`${{ says, command: 'recover', options: { vmid: node }, vmids: [], isAside: true }}${invitation}`;
}
