import type { z } from 'zod';
import type { Observation } from '../../core/alerts/news.ts';
import type { CardText } from '../../core/chat/card.ts';
import { type Failed, plainFailure } from '../../core/failure.ts';
import { cardText } from '../../core/text/card-text.ts';
import { listFirstNames } from '../../core/text/format.ts';
import { nodePart, quoted } from '../../core/text/parts.ts';
import type { SystemContext } from './system.ts';
import type { SystemQuery } from './system-query.ts';

/** Keeps what each node last answered to one question of the verb `system.facts`. */

/**
 * The status that an observation gets for each kind of answer. `refused`: the node does not allow the question.
 */
export const NODE_ANSWER_STATUS = {
  ok: 200,
  absent: 404,
  refused: 403,
  failed: 500,
  hangs: 504,
  unreachable: 0,
} as const;

export function nodeFailureAsAnswer({ failure }: Failed): Pick<Observation, 'status' | 'error' | 'isProgramRefused'> {
  const { kind, why, next, sent, reason } = plainFailure(failure);
  if (reason === 'refused-program')
    return { status: NODE_ANSWER_STATUS.unreachable, error: why, isProgramRefused: true };
  // What was never sent, as with a key that cannot be read, was not refused by the node.
  if (kind === 'forbidden' || (kind === 'bad-input' && sent !== 'no'))
    return { status: NODE_ANSWER_STATUS.refused, error: `${why}: ${next}` };
  return { status: NODE_ANSWER_STATUS.unreachable, error: why };
}

export const nodeQuestionEndpoint = (node: string, question: string): string => `ssh:${node}/${question}`;

export function parseNodeQuestion(endpoint: string): { readonly node: string; readonly question: string } | undefined {
  const [, node, question] = /^ssh:([A-Za-z0-9][\w.-]*)\/([a-z]+)$/.exec(endpoint) ?? [];
  return node && question ? { node, question } : undefined;
}
/** The node of an endpoint that is known to be a question to a node's program. */
export function askedNodeOf(endpoint: string): string {
  const question = parseNodeQuestion(endpoint);
  if (!question) throw new Error(`${endpoint} is no question to a node`);
  return question.node;
}

export const UNKNOWN_FORM = 'its answer has a form that Bascule does not know';

export interface LastReading<T> {
  /** The last answer that could be read. There is none where the node has no such thing. */
  readonly good?: { readonly at: number; readonly facts: T; wasAbsent?: true };
  /** The failures since that answer. */
  readonly failed?: { readonly since: number; readonly at: number; readonly status: number; readonly why: string };
}

/** By node. */
export type ReadingsByNode<T> = Record<string, LastReading<T>>;

const unreadableAnswers = new WeakSet<Observation>();

/** Whether a system could not read this answer, which then counts as none. */
export const wasUnreadable = (observation: Observation): boolean => unreadableAnswers.has(observation);

/** An answer counts only if `schema` holds for all of it. */
export function nextReading<T>(
  before: LastReading<T> | undefined,
  schema: z.ZodType<T>,
  observation: Observation,
): LastReading<T> {
  const { status, data, error, at } = observation;
  const facts = status === 200 ? schema.safeParse(data).data : undefined;
  if (facts !== undefined) return { good: { at, facts } };
  unreadableAnswers.add(observation);
  const why = error?.slice(0, 200) ?? UNKNOWN_FORM;
  return { ...before, failed: { since: before?.failed?.since ?? at, at, status, why } };
}

/**
 * Records the answer of a node's program, which may say that it has no such thing. Returns the facts if they were read.
 */
export function recordNodeReading<T>(
  readings: ReadingsByNode<T>,
  schema: z.ZodType<T>,
  observation: Observation,
): T | undefined {
  const node = askedNodeOf(observation.endpoint);
  const reading =
    observation.status === NODE_ANSWER_STATUS.absent ? {} : nextReading(readings[node], schema, observation);
  readings[node] = reading;
  return reading.failed ? undefined : reading.good?.facts;
}

/** Every node that is online is asked, but only seldom if it has no such thing or refuses. */
export function queryEachNode(
  question: string,
  readings: ReadingsByNode<unknown>,
  { world }: SystemContext,
  every = world.limits.pace.systems,
): SystemQuery[] {
  const { nodes, limits } = world;
  const seldom = Math.max(every, limits.pace.health);
  return limits.withAgent
    .filter((node) => nodes[node]?.online)
    .map((node) => ({
      endpoint: nodeQuestionEndpoint(node, question),
      every: isReadingAbsent(readings[node]) || isReadingRefused(readings[node]) ? seldom : every,
    }));
}

/** The node has answered that it has no such thing. */
export const isReadingAbsent = (reading: LastReading<unknown> | undefined): boolean =>
  reading !== undefined && !reading.good && !reading.failed;

export const isReadingRefused = (reading: LastReading<unknown> | undefined): boolean =>
  reading?.failed?.status === NODE_ANSWER_STATUS.refused;

/** A node that cannot be asked at all does not show that it has such a thing; a program that fails on it does. */
export const hasFailingProgram = (readings: ReadingsByNode<unknown>): boolean =>
  Object.values(readings).some(({ failed }) => failed && failed.status >= 500);

/** While no node is known, none counts as gone. */
export const hasLeftCluster = (node: string, { nodes }: SystemContext['world']): boolean =>
  !nodes[node] && Object.keys(nodes).length > 0;

/** A node that has left the cluster takes its troubles along. */
const readingsOfMembers = <T>(readings: ReadingsByNode<T>, { world }: SystemContext): [string, LastReading<T>][] =>
  Object.entries(readings)
    .filter(([node]) => !hasLeftCluster(node, world))
    .sort(([a], [b]) => (a < b ? -1 : 1));

/** The last good answer of each node, however old. */
export function lastGoodReadings<T>(
  readings: ReadingsByNode<T>,
  context: SystemContext,
): { node: string; at: number; facts: T }[] {
  return readingsOfMembers(readings, context).flatMap(([node, { good }]) => (good ? [{ node, ...good }] : []));
}

/** Says what could not be read, with a line for each reason: `Bonds of ovh2, ovh3: it hangs`. */
export function describeUnreadNodes(
  label: string,
  readings: ReadingsByNode<unknown>,
  context: SystemContext,
): CardText[] {
  const byReason = Map.groupBy(readingsOfMembers(readings, context), ([node, { good, failed }]) => {
    if (good && context.world.nodes[node]?.online === false) return 'the node is unreachable';
    return failed?.why;
  });
  return [...byReason].flatMap(([reason, group]) => {
    if (reason === undefined) return [];
    const nodes = group.map(([node]) => node);
    return [cardText`${label} of ${nodePart(nodes, listFirstNames(nodes, 3))}: ${quoted(reason)}`];
  });
}
