import type { Card, Text } from './card.ts';
import type { Failure } from './failure.ts';
import type { News } from './news.ts';
import type { SystemReport } from './systems.ts';
import { sentence } from './text/format.ts';
import { said, wordsOf } from './text/said.ts';

/**
 * One node, one order. While an alert says that a node must stay off, every other next step that leads to that node
 * gives way to the order. Nobody who writes a step has to know of this: it is enough to name the node.
 */

export interface KeepOff {
  readonly node: string;
  /** The id of the alert that says so. */
  readonly alert: string;
  /** HA has not taken its guests yet. It will have before the node could be up. */
  readonly isSoon: boolean;
}

export interface NodeOrders {
  readonly keepOff: readonly KeepOff[];
  /** Other nodes that are away, and may be started. */
  readonly away: readonly string[];
  /** Without quorum nobody knows which nodes are away. */
  readonly hasNoQuorum: boolean;
}

export const NO_ORDERS: NodeOrders = { keepOff: [], away: [], hasNoQuorum: false };

/** It stands first in a line, or after a sentence. */
const STEP = /(?<=^|\. )(?:Next|Then|To fix): /;

export const hasStep = (line: string): boolean => STEP.test(line);

/** The news with the order in place of its own step. It is the same object where nothing changes. */
export function heededNews<N extends Pick<News, 'text' | 'node' | 'nodes'>>(news: N, orders: NodeOrders): N {
  if (orders.keepOff.length === 0) return news;
  const concerns = [...(news.node ? [news.node] : []), ...(news.nodes ?? [])];
  const lines = news.text.split('\n').map((line) => heededLine(line, orders, concerns));
  const text = lines.join('\n');
  return text === news.text ? news : { ...news, text };
}

export function heededReport(report: SystemReport, orders: NodeOrders): SystemReport {
  if (orders.keepOff.length === 0) return report;
  const troubles = report.troubles.map((trouble) => {
    const next = heededStep(trouble.next, orders, trouble.nodes ?? []);
    if (next === trouble.next) return trouble;
    return { ...trouble, next, commands: trouble.commands?.filter((line) => namedIn(line, orders).length === 0) };
  });
  return { ...report, troubles };
}

/** A refusal whose reason is that node says the order too. It is the same object where nothing changes. */
export function heededFailure(failure: Failure, orders: NodeOrders): Failure {
  const named = namedIn(`${failure.what}\n${failure.why}`, orders);
  const next = failure.next && heededStep(failure.next, orders, []);
  if (next !== failure.next) return { ...failure, next };
  return named.length > 0 ? { ...failure, why: [failure.why, ...named.map(orderLine)].join('\n') } : failure;
}

/** Starting a node is the obvious way to regain quorum, whether the card names it or not. */
const NO_QUORUM = /\b(NO quorum|Quorum LOST)\b/;

/** Its steps give way, and a card of trouble that only names the node says the order too. Each leads to its alert. */
export function heededCard<C extends Card>(card: C, orders: NodeOrders): C {
  if (orders.keepOff.length === 0) return card;
  const heeded = (text: Text): Text => {
    const words = heededLine(wordsOf(text), orders, []);
    return words === wordsOf(text) ? text : words;
  };
  const lines = (card.lines ?? []).map(heeded);
  const details = card.details?.map(heeded);
  const isSaid = (order: KeepOff) => lines.some((line) => wordsOf(line).includes(pointerTo(order)));
  const isTrouble = card.tone === 'bad' || card.tone === 'warning';
  const concerned = NO_QUORUM.test(card.title) ? orders.keepOff : namedIn(wordsOn(card), orders);
  const unsaid = isTrouble ? concerned.filter((order) => !isSaid(order)) : [];
  const step = lines.findIndex((line) => hasStep(wordsOf(line)));
  const all = lines.toSpliced(step < 0 ? lines.length : step, 0, ...unsaid.map(orderLine));
  return {
    ...card,
    ...(all.length > 0 ? { lines: all.map((line) => linked(line, orders)) } : {}),
    ...(details ? { details: details.map((line) => linked(line, orders)) } : {}),
  };
}

/** The order as a line of its own. */
export const orderLine = (order: KeepOff): string => sentence(orderStep(order));

function orderStep(order: KeepOff): string {
  const { node, isSoon } = order;
  return isSoon
    ? `do not start ${node} yet. HA is about to take its guests, and then it must stay OFF ${pointerTo(order)}.`
    : `keep ${node} OFF. When it starts, the lost changes that only it has are deleted ${pointerTo(order)}.`;
}

const pointerTo = ({ alert }: KeepOff): string => `(alert ${alert})`;

function linked(text: Text, { keepOff }: NodeOrders): Text {
  if (typeof text !== 'string') return text;
  const order = keepOff.find((one) => text.includes(pointerTo(one)));
  if (!order) return text;
  const [before = '', ...after] = text.split(pointerTo(order));
  return said`${before}(${{ says: `alert ${order.alert}`, to: { alert: order.alert } }})${after.join(pointerTo(order))}`;
}

const wordsOn = ({ title, lines = [], facts = [], table }: Card): string =>
  [
    title,
    ...[...lines, ...facts.flatMap(({ label, value }) => [label, value])].map(wordsOf),
    ...(table?.rows.flat() ?? []),
  ].join('\n');

function heededLine(line: string, orders: NodeOrders, concerns: readonly string[]): string {
  const found = STEP.exec(line);
  if (!found) return line;
  const start = found.index + found[0].length;
  return line.slice(0, start) + heededStep(line.slice(start), orders, concerns);
}

/** `concerns` are the nodes that the trouble is about, where that is known. */
function heededStep(step: string, orders: NodeOrders, concerns: readonly string[]): string {
  if (orders.keepOff.some((order) => step.includes(pointerTo(order)))) return step;
  const overruling = new Set<KeepOff>();
  const kept: string[] = [];
  for (const clause of step.split(/(?<=\.) (?=\S)|; /)) {
    // What goes on from a step that was taken out makes no sense without it.
    if (overruling.size > 0 && GOES_ON.test(clause)) continue;
    const against = ordersAgainst(clause, orders, concerns, overruling.size > 0);
    for (const order of against) overruling.add(order);
    kept.push(...(against.length === 0 ? [clause] : restOf(clause, against, orders, concerns)));
  }
  if (overruling.size === 0) return step;
  const rest = kept.map((clause) => (/\.$|\{root\}/.test(clause) ? clause : `${clause}.`));
  return [...[...overruling].map(orderStep), ...rest.map(asSentence)].join(' ');
}

/** A name keeps its small letter. */
const asSentence = (clause: string): string => (/^[a-z]+ /.test(clause) ? sentence(clause) : clause);

const GOES_ON = /^(if|then|after|afterwards|otherwise|unless)\b/i;
/** What forbids, waits, or wants to see the node off agrees with the order. */
const AGREES = /^(do not|never|wait|(stop|delete) no(thing)?)\b|\b(is|stays|keep \S+) off\b/i;
/** These words matter only where a step does not say which node it means, and before the order is final. */
const STARTS = /\b(bring\b.*\bback|power|(switch|turn)\b.*\bon|(re)?boot|(re)?start|wake)\b/i;
/** The disks of Ceph come back with their node. */
const ANY_NODE = /\b(nodes?|disks|every disk)\b/i;

function ordersAgainst(
  clause: string,
  orders: NodeOrders,
  concerns: readonly string[],
  isAfterOverruled: boolean,
): readonly KeepOff[] {
  if (AGREES.test(clause)) return [];
  const starts = STARTS.test(clause);
  // Until its guests are taken, a node that is only cut off is best given its network back.
  const apply = (some: readonly KeepOff[]) => some.filter(({ isSoon }) => starts || !isSoon);
  const named = namedIn(clause, orders);
  if (named.length > 0) return apply(named);
  // No command of the bot switches a node on.
  if (clause.includes('{root}') || othersOf(orders, concerns).some((node) => names(clause, node))) return [];
  const concerned = orders.keepOff.filter(({ node }) => concerns.includes(node));
  if (concerns.length > 0) return starts || concerned.length === new Set(concerns).size ? apply(concerned) : [];
  return starts && (isAfterOverruled || ANY_NODE.test(clause)) ? orders.keepOff : [];
}

/** What is still right of a clause that is overruled: the same for other nodes, or the other way that it offers. */
function restOf(clause: string, against: readonly KeepOff[], orders: NodeOrders, concerns: readonly string[]) {
  const others = othersOf(orders, concerns);
  if (namedIn(clause, orders).length > 0) {
    const struck = against.reduce((text, { node }) => withoutInList(text, node, others), clause);
    if (namedIn(struck, orders).length === 0) return [struck];
  } else if (orders.hasNoQuorum || orders.away.length > 0) {
    const isOnlyOfThese = concerns.length > 0 && concerns.every((node) => !others.includes(node));
    if (!isOnlyOfThese) return [`for other nodes only: ${clause}`];
  }
  const [, otherWay] = clause.split(', or ');
  return otherWay && !STARTS.test(otherWay) && namedIn(otherWay, orders).length === 0 ? [`you can ${otherWay}`] : [];
}

/** `bring back ovh2, ovh4, which are unreachable` still holds for ovh4. */
function withoutInList(clause: string, node: string, others: readonly string[]): string {
  if (others.length === 0) return clause;
  const [own, other] = [patternOf(node), `(?:${others.map(patternOf).join('|')})`];
  return clause
    .replace(new RegExp(`${own}(?:, | and )(?=${other})`, 'i'), '')
    .replace(new RegExp(`(?<=${other})(?:, | and )${own}`, 'i'), '')
    .replace(new RegExp(`(?<!${other}, )(${other}, which) are\\b`, 'i'), '$1 is');
}

const othersOf = ({ keepOff, away }: NodeOrders, concerns: readonly string[]): readonly string[] =>
  [...new Set([...away, ...concerns])].filter((name) => keepOff.every(({ node }) => node !== name));

const namedIn = (text: string, { keepOff }: NodeOrders): readonly KeepOff[] =>
  keepOff.filter(({ node }) => names(text, node));

const names = (text: string, node: string): boolean => new RegExp(patternOf(node), 'i').test(text);

/** The name as a whole word: pve is not in pve-2, nor in /etc/pve. */
const patternOf = (node: string): string => `(?<![\\w/.-])${node.replace(/\W/g, '\\$&')}(?![\\w-])`;
