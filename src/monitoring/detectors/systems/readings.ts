import type { z } from 'zod';
import type { Observation } from '../../../core/news.ts';
import { someOf } from '../guest-names.ts';
import type { Ask, Scene } from './system.ts';

/** What each node last answered to one question of the verb `system.facts`. */

/** As the status of an observation. refused: the node's program is too old, or may not. */
export const ANSWERED = { ok: 200, absent: 404, refused: 403, failed: 500, hangs: 504, unreachable: 0 } as const;

export const nodeEndpoint = (node: string, question: string): string => `ssh:${node}/${question}`;

export function nodeQuestion(endpoint: string): { readonly node: string; readonly question: string } | undefined {
  const [, node, question] = /^ssh:([A-Za-z0-9][\w.-]*)\/([a-z]+)$/.exec(endpoint) ?? [];
  return node && question ? { node, question } : undefined;
}

export interface Reading<T> {
  /** The last answer that could be read; none where the node has no such thing. */
  readonly good?: { readonly at: number; readonly facts: T };
  /** What came after it. */
  readonly failed?: { readonly since: number; readonly at: number; readonly status: number; readonly why: string };
}

/** By node. */
export type Readings<T> = Record<string, Reading<T>>;

/** Half an answer is none: `schema` must hold for all of it. */
export function nextReading<T>(
  before: Reading<T> | undefined,
  schema: z.ZodType<T>,
  { status, data, error, at }: Observation,
): Reading<T> {
  const facts = status === 200 ? schema.safeParse(data).data : undefined;
  if (facts !== undefined) return { good: { at, facts } };
  const why = error?.slice(0, 200) ?? 'its answer has a form that Bascule does not know';
  return { ...before, failed: { since: before?.failed?.since ?? at, at, status, why } };
}

/** Of a node's program, which may say that it has no such thing. Returns the facts where they could be read. */
export function keep<T>(readings: Readings<T>, schema: z.ZodType<T>, seen: Observation): T | undefined {
  const { node } = nodeQuestion(seen.endpoint)!;
  const reading = seen.status === ANSWERED.absent ? {} : nextReading(readings[node], schema, seen);
  readings[node] = reading;
  return reading.failed ? undefined : reading.good?.facts;
}

/** Of every node that is there; seldom of those that have no such thing, or refuse. */
export function askNodes(
  question: string,
  readings: Readings<unknown>,
  { world }: Scene,
  every = world.limits.pace.systems,
): Ask[] {
  const { nodes, limits } = world;
  return limits.withAgent
    .filter((node) => nodes[node]?.online)
    .map((node) => {
      const known = readings[node];
      const isIdle = known && (known.failed ? known.failed.status === ANSWERED.refused : !known.good);
      return { endpoint: nodeEndpoint(node, question), every: isIdle ? Math.max(every, limits.pace.health) : every };
    });
}

/** A node that has left the cluster takes its troubles along. */
function ofMembers<T>(readings: Readings<T>, { world: { nodes } }: Scene): [string, Reading<T>][] {
  const all = Object.entries(readings).sort(([a], [b]) => (a < b ? -1 : 1));
  const members = all.filter(([node]) => nodes[node]);
  return members.length > 0 || all.length === 0 || Object.keys(nodes).length > 0 ? members : all;
}

/** The last good answer of each node, however old. */
export function lastGood<T>(readings: Readings<T>, scene: Scene): { node: string; at: number; facts: T }[] {
  return ofMembers(readings, scene).flatMap(([node, { good }]) => (good ? [{ node, ...good }] : []));
}

/** `Bonds of ovh2, ovh3: it hangs`, a line for each reason. */
export function unread(what: string, readings: Readings<unknown>, scene: Scene): string[] {
  const whyOf = ([node, { good, failed }]: [string, Reading<unknown>]) =>
    good && scene.world.nodes[node]?.online === false ? 'the node is unreachable' : failed?.why;
  return [...Map.groupBy(ofMembers(readings, scene), whyOf)].flatMap(([why, of]) =>
    why === undefined
      ? []
      : [
          `${what} of ${someOf(
            of.map(([node]) => node),
            3,
          )}: ${why}`,
        ],
  );
}
