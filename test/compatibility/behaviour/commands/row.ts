import { createHash } from 'node:crypto';
import { canonicalJson } from '../../../../src/core/basics/json.ts';
import type { PolicyQuestion, PolicyVerdict } from '../../../../src/core/people/policy.ts';
import { type Effect, isApiCall, isNodeCall, type Plan } from '../../../../src/core/plans/plan.ts';
import type { Release } from './release.ts';

export const PRESETS = ['solo', 'team', 'strict'] as const;
export const ROLES = ['viewer', 'operator', 'admin'] as const;

/** What one line did. Nothing in it is wording. */
export type CommandRow = {
  /** `SITE: LINE`, or `SITE, a node down: LINE`. */
  readonly id: string;
  /** It is missing if the line was not understood. */
  readonly command?: string;
  /** `planned`, `answered`, or `refused` with the kind of failure. */
  readonly outcome: string;
  /** The options as a script finds them in the audit. */
  readonly audited?: readonly string[];
  /** The changing calls in their order, and then those that would undo them. */
  readonly calls?: readonly string[];
  /** For each action and resource that the policies are asked about, what they can read. */
  readonly seen?: Readonly<Record<string, readonly string[]>>;
  /** For each preset, what a viewer, an operator and an admin need. */
  readonly needs?: Readonly<Record<string, readonly string[]>>;
};

export function callsOf({ steps }: Plan): string[] {
  const undoing = steps.flatMap(({ undo = [] }) => undo.map(({ call }) => `undo ${callText(call)}`));
  return [...steps.map(({ call }) => callText(call)), ...undoing];
}

function callText(call: Effect): string {
  if (isApiCall(call)) return `${call.method} ${call.path} ${short({ ...call.params, members: call.members })}`.trim();
  if (isNodeCall(call)) return `SSH ${call.node} ${call.verb} ${short(call.args)}`.trim();
  return `RECORD ${call.shelf} ${call.key} ${short(call.value)}`.trim();
}

/** Writes `name=value` for each field. A long text, such as a script, is kept as its hash. */
function short(value: unknown): string {
  if (value === null || typeof value !== 'object') return String(value);
  const hashed = (_name: string, one: unknown) =>
    typeof one === 'string' && one.length > 120
      ? `#${createHash('sha256').update(one).digest('hex').slice(0, 8)}`
      : one;
  const fields = Object.entries(JSON.parse(canonicalJson(value), hashed) as object);
  return fields.map(([name, one]) => `${name}=${typeof one === 'object' ? JSON.stringify(one) : one}`).join(' ');
}

/** Lists what Cedar gets for these questions. It leaves out what is empty, false or 0, since policies test for the rest. */
export function seenIn(questions: readonly PolicyQuestion[], release: Release): Record<string, string[]> {
  const seen = new Map<string, Set<string>>();
  const add = (about: string, facts: readonly string[]) =>
    seen.set(about, new Set([...(seen.get(about) ?? []), ...facts]));
  for (const question of questions) {
    const { type, id } = release.resourceUid(question.resource);
    const [, entity] = release.entitiesFor(question, new Map());
    const { platform, channel, weekday, minuteOfDay, ...context } = release.contextFor(question.context, []);
    // The id of a request is random.
    const { id: _, ...attributes } = entity!.attrs;
    add('any', factsOf({ platform, channel, weekday, minuteOfDay }));
    add(`${question.action} ${type === 'Request' ? type : `${type} ${id}`}`, [
      ...factsOf(context),
      ...factsOf(attributes),
    ]);
  }
  return Object.fromEntries([...seen].map(([about, facts]) => [about, [...facts].sort()]));
}

const factsOf = (fields: object): string[] =>
  Object.entries(fields).flatMap(([name, value]) =>
    [value].flat().flatMap((one) => (one && typeof one !== 'object' ? [`${name}=${one}`] : [])),
  );

/** Gives `allowed`, `denied`, or the needs, as in `approvals:admin:2 typed-confirmation`. */
export function needsText({ answer, needs }: Pick<PolicyVerdict, 'answer' | 'needs'>): string {
  if (answer !== 'needs') return answer;
  const words = needs.map((need) => {
    if (need.kind === 'approvals') return `approvals:${need.role}:${need.need}${need.orProof ? ':or-proof' : ''}`;
    return need.kind === 'second-factor' ? `second-factor:${need.of}` : need.kind;
  });
  return words.sort().join(' ');
}
