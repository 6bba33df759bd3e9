import { isDeepStrictEqual } from 'node:util';
import type { Advice, Card, CardText, NeededNodes } from '../chat/card.ts';
import type { SystemReport } from '../systems/systems.ts';
import { cardText, cardTextAsString, cardTextParts } from '../text/card-text.ts';
import { belongsInDetails } from '../text/folded.ts';
import { joinText, nodePart, nodesIn } from '../text/parts.ts';
import { stated } from '../text/stated.ts';
import { adviceOf, nextStep, type Wording, worded } from './advice.ts';
import type { News } from './news.ts';

/** While an alert says that a node must not rejoin, advice that needs this node gives way to that order on every card. */

/** An alert's order to keep a node out of the cluster, whether it is switched off or only cut off. */
export interface KeepOffOrder {
  readonly node: string;
  /** The id of the alert that says so. */
  readonly alert: string;
  /** HA has not taken over the node's guests yet, but will have done so before the node could be up. */
  readonly isSoon: boolean;
  /** The node's return would make an unfinished receive give up, and roll a disk back. */
  readonly isForReceive?: true;
}

/** Which nodes of a cluster must stay off, and which may be started. */
export interface NodeOrders {
  readonly keepOff: readonly KeepOffOrder[];
  /** The other unreachable nodes, which may be started. */
  readonly away: readonly string[];
  /** Without quorum it is unknown which nodes are unreachable. */
  readonly hasNoQuorum: boolean;
  /** By node, the id of the open alert about what is left to do after its outage. */
  readonly cleanups?: Readonly<Record<string, string>>;
  /** The guests that an open alert warns of, since their restored copy runs. */
  readonly restored?: readonly Readonly<{ node: string | undefined; vmid: number | undefined; alert: string }>[];
}

export const NO_ORDERS: NodeOrders = { keepOff: [], away: [], hasNoQuorum: false };

const ordersFor = (nodes: NeededNodes, { keepOff }: NodeOrders): readonly KeepOffOrder[] =>
  keepOff.filter(({ node }) => nodes === 'any' || nodes.includes(node));

/** If the advice breaks no order, this returns the same object. */
function applyOrdersToAdvice(advice: Advice, orders: NodeOrders): Advice {
  const broken = ordersFor(advice.needs, orders);
  if (broken.length === 0) return advice;
  const sentences = broken.map((order, index) => keepOffText(order, index === 0));
  const rest = forOtherNodes(advice, broken, orders) ?? advice.otherwise;
  if (rest) sentences.push(rest);
  const certain = broken.find(({ isSoon }) => !isSoon);
  const urgent = certain && cardTextAsString(doNotRejoinText(certain.node));
  return { id: 'keep-off', says: joinText(sentences, ' '), needs: [], urgent };
}

function forOtherNodes({ needs, says }: Advice, broken: readonly KeepOffOrder[], orders: NodeOrders) {
  const mayStart = (name: string) => broken.every(({ node }) => node !== name);
  const hasOthers = needs === 'any' ? orders.hasNoQuorum || orders.away.length > 0 : needs.some(mayStart);
  if (!hasOthers) return undefined;
  const parts = cardTextParts(says).map((part) => {
    const nodes = nodesIn([part]);
    return nodes.every(mayStart) || !nodes.some(mayStart) ? part : nodePart(nodes.filter(mayStart));
  });
  // Advice for several certain nodes is kept only if its words can be narrowed to the others.
  const named = nodesIn(parts);
  if (!named.every(mayStart) || (needs !== 'any' && named.length === 0)) return undefined;
  return cardText`For other nodes only: ${parts}`;
}

/** The button of advice goes with it. If nothing changes, this returns the same object. */
export function applyOrdersToNews<N extends Wording & Pick<News, 'offers'>>(news: N, orders: NodeOrders): N {
  const advice = news.advice && applyOrdersToAdvice(news.advice, orders);
  if (advice === news.advice) return news;
  const offers = news.offers?.filter((offer) => !isDeepStrictEqual(offer, news.advice?.command));
  return { ...news, ...worded(news.title, news.lines, advice), offers };
}

export function applyOrdersToReport(report: SystemReport, orders: NodeOrders): SystemReport {
  const troubles = report.troubles.map((trouble) => ({ ...trouble, next: applyOrdersToAdvice(trouble.next, orders) }));
  return { ...report, troubles };
}

/** Replaces the card's advice that breaks an order. A card about a problem that merely names the node states the order too. */
export function applyOrdersToCard<C extends Card>(card: C, orders: NodeOrders): C {
  if (orders.keepOff.length === 0) return card;
  const lines = (card.lines ?? []).map((line) => applyOrdersToLine(line, orders));
  if (card.tone === 'bad' || card.tone === 'warning') {
    const { nodes = [], facts = [] } = card;
    const named = [...lines, ...facts.map(({ value }) => value)].flatMap(nodesIn);
    const inSight = lines.filter((line) => !belongsInDetails(line));
    const ordered = nodesIn(
      inSight.flatMap(cardTextParts).filter((part) => typeof part !== 'string' && 'staysOff' in part),
    );
    const due = ordersFor(nodes === 'any' ? nodes : [...nodes, ...named], orders);
    const missing = due.filter(({ node }) => !ordered.includes(node)).map((order) => keepOffText(order));
    const firstStep = lines.findIndex(adviceOf);
    lines.splice(firstStep < 0 ? lines.length : firstStep, 0, ...missing);
  }
  return { ...card, lines, details: card.details?.map((line) => applyOrdersToLine(line, orders)) };
}

function applyOrdersToLine(line: CardText, orders: NodeOrders): CardText {
  const advice = adviceOf(line);
  const allowed = advice && applyOrdersToAdvice(advice, orders);
  if (!allowed || allowed === advice) return line;
  const parts = cardTextParts(line);
  const labelAt = parts.findIndex((part) => adviceOf([part]));
  return cardText`${parts.slice(0, labelAt)}${nextStep(allowed, cardTextAsString(parts.slice(labelAt, labelAt + 1)))}`;
}

export const rejoinClaimsOf = (line: CardText) =>
  cardTextParts(line)
    .flatMap((part) => (typeof part === 'object' && 'claims' in part ? part.claims : []))
    .filter((claim) => claim.kind === 'rejoin');

/** Returns the node of which the line says that it may be started. */
export const nodeInvitedBy = (line: CardText) => rejoinClaimsOf(line).find(({ isSafe }) => isSafe)?.node;

/** Alerts and results say this in place of “may be started”, although the node's disks are safe. */
export function restoredCopyWarning(node: string | undefined, { restored }: NodeOrders): CardText | undefined {
  const alert = restored?.find((guest) => guest.node === node)?.alert;
  if (!node || !alert) return undefined;
  const link = { says: `alert ${alert}`, to: { alert } };
  return cardText`A guest of ${node} may start beside its restored copy. Prevent that before ${node} returns: see ${link}.`;
}

export const removedNodeText = (node: string): string =>
  `${node} was removed from the cluster. Do not connect it to the cluster’s network again, which can break the cluster.`;

export const doNotRejoinText = (node: string, beginsSentence = false): CardText =>
  stated.rejoin({ kind: 'rejoin', node, isSafe: false }, beginsSentence);

/** Why a node must not rejoin although HA has not taken its guests yet. */
export const SOON_AT_RISK =
  'If HA starts the guests from their replicas, the node’s return will delete their newest changes';

/** Words the order, with a link to its alert. */
export function keepOffText({ node, alert, isSoon, isForReceive }: KeepOffOrder, followsLabel = false): CardText {
  const order = doNotRejoinText(node, !followsLabel);
  const link = { says: `alert ${alert}`, to: { alert } };
  if (isForReceive) return cardText`${order} yet: an unfinished replication would roll back a disk (${link}).`;
  if (isSoon) return cardText`${order} yet. ${SOON_AT_RISK} (${link}).`;
  return cardText`${order}. When it rejoins the cluster, the lost changes that only it has can be deleted (${link}).`;
}

/** The order for places that take plain words only. */
export const keepOffLine = (order: KeepOffOrder): string => cardTextAsString(keepOffText(order));
