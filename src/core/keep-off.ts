import type { Card, CardText } from './card.ts';
import type { Failure } from './failure.ts';
import type { News } from './news.ts';
import type { SystemReport } from './systems.ts';
import { cardText, cardTextAsString } from './text/card-text.ts';
import { capitalize } from './text/format.ts';

/**
 * While an alert says that a node must stay off, no other card may advise people to start it. This file replaces such
 * next steps with the order to keep the node off. The author of a step need not know of this: naming the node is enough.
 */

/** An alert's order to keep a node off. */
export interface KeepOffOrder {
  readonly node: string;
  /** The id of the alert that says so. */
  readonly alert: string;
  /** HA has not taken over the node's guests yet, but will have done so before the node could be up. */
  readonly isSoon: boolean;
}

/** Which nodes of a cluster must stay off, and which may be started. */
export interface NodeOrders {
  readonly keepOff: readonly KeepOffOrder[];
  /** The other unreachable nodes, which may be started. */
  readonly away: readonly string[];
  /** Without quorum it is unknown which nodes are unreachable. */
  readonly hasNoQuorum: boolean;
}

export const NO_ORDERS: NodeOrders = { keepOff: [], away: [], hasNoQuorum: false };

/** The label of a next step stands at the start of a line, or after a sentence. */
const STEP_LABEL = /(?<=^|\. )(?:Next|Then|To fix): /;

export const hasNextStep = (line: string): boolean => STEP_LABEL.test(line);

/** Replaces the next steps that contradict an order. If nothing changes, it returns the same object. */
export function applyOrdersToNews<N extends Pick<News, 'text' | 'node' | 'nodes'>>(news: N, orders: NodeOrders): N {
  if (orders.keepOff.length === 0) return news;
  const affectedNodes = [...(news.nodes ?? [])];
  if (news.node) affectedNodes.unshift(news.node);
  const lines = news.text.split('\n').map((line) => rewriteLine(line, orders, affectedNodes));
  const text = lines.join('\n');
  if (text === news.text) return news;
  return { ...news, text };
}

/** A trouble whose next step is replaced also loses the commands that name a node which must stay off. */
export function applyOrdersToReport(report: SystemReport, orders: NodeOrders): SystemReport {
  if (orders.keepOff.length === 0) return report;
  const troubles = report.troubles.map((trouble) => {
    const before = cardTextAsString(trouble.next.says);
    const says = rewriteStep(before, orders, trouble.nodes ?? []);
    return says === before ? trouble : { ...trouble, next: { id: 'keep-off', says, needs: [] } };
  });
  return { ...report, troubles };
}

/** A refusal whose reason is such a node states the order too. If nothing changes, it returns the same object. */
export function applyOrdersToFailure(failure: Failure, orders: NodeOrders): Failure {
  const next = failure.next && rewriteStep(failure.next, orders, []);
  if (next !== failure.next) return { ...failure, next };
  const named = ordersNamedIn(`${failure.what}\n${failure.why}`, orders);
  if (named.length === 0) return failure;
  return { ...failure, why: [failure.why, ...named.map(keepOffLine)].join('\n') };
}

/**
 * Replaces the card's next steps that contradict an order. A card about a problem that merely names the node states
 * the order too. Each order links to its alert.
 */
export function applyOrdersToCard<C extends Card>(card: C, orders: NodeOrders): C {
  if (orders.keepOff.length === 0) return card;
  const lines = (card.lines ?? []).map((line) => rewriteText(line, orders));

  const isStated = (order: KeepOffOrder) =>
    lines.some((line) => cardTextAsString(line).includes(alertReference(order)));
  const missingOrders = ordersToState(card, orders).filter((order) => !isStated(order));
  const firstStep = lines.findIndex((line) => hasNextStep(cardTextAsString(line)));
  const insertAt = firstStep < 0 ? lines.length : firstStep;
  lines.splice(insertAt, 0, ...missingOrders.map(keepOffLine));

  let result = { ...card };
  if (lines.length > 0) result = { ...result, lines: lines.map((line) => linkToAlert(line, orders)) };
  if (card.details) {
    result = { ...result, details: card.details.map((line) => linkToAlert(rewriteText(line, orders), orders)) };
  }
  return result;
}

const NO_QUORUM_TITLE = /\b(NO quorum|Quorum LOST)\b/;

function ordersToState(card: Card, orders: NodeOrders): readonly KeepOffOrder[] {
  if (card.tone !== 'bad' && card.tone !== 'warning') return [];
  // Starting a node is the obvious way to regain quorum, whether the card names it or not.
  if (NO_QUORUM_TITLE.test(card.title)) return orders.keepOff;
  return ordersNamedIn(plainTextOfCard(card), orders);
}

/** Words the order as a line of its own. */
export const keepOffLine = (order: KeepOffOrder): string => capitalize(orderAsStep(order));

function orderAsStep(order: KeepOffOrder): string {
  const { node, isSoon } = order;
  const reference = alertReference(order);
  if (isSoon)
    return `do not start ${node} yet. HA is about to take its guests, and then it must stay OFF ${reference}.`;
  return `keep ${node} OFF. When it starts, the lost changes that only it has are deleted ${reference}.`;
}

const alertReference = ({ alert }: KeepOffOrder): string => `(alert ${alert})`;

function linkToAlert(text: CardText, { keepOff }: NodeOrders): CardText {
  if (typeof text !== 'string') return text;
  const order = keepOff.find((candidate) => text.includes(alertReference(candidate)));
  if (!order) return text;
  const reference = alertReference(order);
  const [before = '', ...after] = text.split(reference);
  const link = { says: `alert ${order.alert}`, to: { alert: order.alert } };
  return cardText`${before}(${link})${after.join(reference)}`;
}

function plainTextOfCard({ title, lines = [], facts = [], table, code = [] }: Card): string {
  const texts = [...lines, ...facts.flatMap(({ label, value }) => [label, value])];
  const cells = table?.rows.flat() ?? [];
  return [title, ...texts.map(cardTextAsString), ...cells, ...code].join('\n');
}

/** A text that needs no change keeps its times and links. */
function rewriteText(text: CardText, orders: NodeOrders): CardText {
  const original = cardTextAsString(text);
  const rewritten = rewriteLine(original, orders, []);
  return rewritten === original ? text : rewritten;
}

function rewriteLine(line: string, orders: NodeOrders, affectedNodes: readonly string[]): string {
  const label = STEP_LABEL.exec(line);
  if (!label) return line;
  const stepStart = label.index + label[0].length;
  return line.slice(0, stepStart) + rewriteStep(line.slice(stepStart), orders, affectedNodes);
}

/** `affectedNodes` are the nodes that the trouble is about. The list is empty if that is unknown. */
function rewriteStep(step: string, orders: NodeOrders, affectedNodes: readonly string[]): string {
  if (orders.keepOff.some((order) => step.includes(alertReference(order)))) return step;
  const contradicted = new Set<KeepOffOrder>();
  const keptClauses: string[] = [];
  for (const clause of step.split(/(?<=\.) (?=\S)|; /)) {
    const followsRemovedClause = contradicted.size > 0;
    // A clause that continues a removed one makes no sense without it.
    if (followsRemovedClause && CONTINUES_STEP.test(clause)) continue;
    const against = ordersAgainst(clause, orders, affectedNodes, followsRemovedClause);
    if (against.length === 0) {
      keptClauses.push(clause);
      continue;
    }
    for (const order of against) contradicted.add(order);
    const remainder = remainderOfClause(clause, against, orders, affectedNodes);
    if (remainder !== undefined) keptClauses.push(remainder);
  }
  if (contradicted.size === 0) return step;
  return [...[...contradicted].map(orderAsStep), ...keptClauses.map(asSentence)].join(' ');
}

/** A clause with a command gets no full stop, and one that begins with a name such as `ovh2` gets no capital. */
function asSentence(clause: string): string {
  let text = clause;
  if (!/\.$|\{root\}/.test(text)) text += '.';
  if (/^[a-z]+ /.test(text)) text = capitalize(text);
  return text;
}

const CONTINUES_STEP = /^(if|then|after|afterwards|otherwise|unless)\b/i;
/** A clause that forbids something, waits, or wants to see the node off agrees with the order. */
const AGREES_WITH_ORDER = /^(do not|never|wait|(stop|delete) no(thing)?)\b|\b(is|stays|keep \S+) off\b/i;
/** These words matter only if a step does not say which node it means, or if the order is not final yet. */
const STARTS_SOMETHING = /\b(bring\b.*\bback|power|(switch|turn)\b.*\bon|(re)?boot|(re)?start|wake)\b/i;
/** Disks count as nodes here, because those of Ceph come back with their node. */
const MEANS_ANY_NODE = /\b(nodes?|disks|every disk)\b/i;

/** The orders that somebody would break by following this clause. */
function ordersAgainst(
  clause: string,
  orders: NodeOrders,
  affectedNodes: readonly string[],
  followsRemovedClause: boolean,
): readonly KeepOffOrder[] {
  if (AGREES_WITH_ORDER.test(clause)) return [];
  const startsSomething = STARTS_SOMETHING.test(clause);
  // Until HA has taken its guests, the best thing for a node that is only cut off is to get its network back.
  const isBroken = ({ isSoon }: KeepOffOrder) => startsSomething || !isSoon;

  const named = ordersNamedIn(clause, orders);
  if (named.length > 0) return named.filter(isBroken);

  // No command of the bot switches a node on.
  if (clause.includes('{root}')) return [];
  if (startableNodes(orders, affectedNodes).some((node) => namesNode(clause, node))) return [];

  if (affectedNodes.length > 0) {
    const affected = orders.keepOff.filter(({ node }) => affectedNodes.includes(node));
    const allMustStayOff = affected.length === new Set(affectedNodes).size;
    if (startsSomething || allMustStayOff) return affected.filter(isBroken);
    return [];
  }
  if (startsSomething && (followsRemovedClause || MEANS_ANY_NODE.test(clause))) return orders.keepOff;
  return [];
}

/** What is still right in a clause that contradicts an order: the same advice for other nodes, or its alternative. */
function remainderOfClause(
  clause: string,
  against: readonly KeepOffOrder[],
  orders: NodeOrders,
  affectedNodes: readonly string[],
): string | undefined {
  const startable = startableNodes(orders, affectedNodes);
  if (ordersNamedIn(clause, orders).length > 0) {
    const shortened = against.reduce((text, { node }) => removeFromList(text, node, startable), clause);
    if (ordersNamedIn(shortened, orders).length === 0) return shortened;
  } else if (orders.hasNoQuorum || orders.away.length > 0) {
    const allMustStayOff = affectedNodes.length > 0 && affectedNodes.every((node) => !startable.includes(node));
    if (!allMustStayOff) return `for other nodes only: ${clause}`;
  }

  const [, alternative] = clause.split(', or ');
  if (!alternative || STARTS_SOMETHING.test(alternative)) return undefined;
  if (ordersNamedIn(alternative, orders).length > 0) return undefined;
  return `you can ${alternative}`;
}

/** Takes a node out of a list of nodes: `bring back ovh2, ovh4, which are unreachable` still holds for ovh4. */
function removeFromList(clause: string, node: string, otherNodes: readonly string[]): string {
  if (otherNodes.length === 0) return clause;
  const removed = nodePattern(node);
  const other = `(?:${otherNodes.map(nodePattern).join('|')})`;
  return clause
    .replace(new RegExp(`${removed}(?:, | and )(?=${other})`, 'i'), '')
    .replace(new RegExp(`(?<=${other})(?:, | and )${removed}`, 'i'), '')
    .replace(new RegExp(`(?<!${other}, )(${other}, which) are\\b`, 'i'), '$1 is');
}

/** The unreachable or affected nodes that no order keeps off. */
function startableNodes({ keepOff, away }: NodeOrders, affectedNodes: readonly string[]): readonly string[] {
  const candidates = [...new Set([...away, ...affectedNodes])];
  return candidates.filter((name) => keepOff.every(({ node }) => node !== name));
}

const ordersNamedIn = (text: string, { keepOff }: NodeOrders): readonly KeepOffOrder[] =>
  keepOff.filter(({ node }) => namesNode(text, node));

const namesNode = (text: string, node: string): boolean => new RegExp(nodePattern(node), 'i').test(text);

/** It matches the name only as a whole word: `pve` is found neither in `pve-2` nor in `/etc/pve`. */
const nodePattern = (node: string): string => `(?<![\\w/.-])${node.replace(/\W/g, '\\$&')}(?![\\w-])`;
