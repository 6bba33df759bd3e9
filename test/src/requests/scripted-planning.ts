import type { PlanContext } from '../../../src/core/commands/command.ts';
import type { Person } from '../../../src/core/people/person.ts';
import type { PolicyNeed, PolicyQuestion } from '../../../src/core/people/policy.ts';
import type { Plan } from '../../../src/core/plans/plan.ts';
import { Planning } from '../../../src/requests/planning.ts';
import { fakeView, fourNodes } from '../../support/commands/fake-cluster-reader.ts';
import { START } from '../runs/scripted.ts';
import { PLACE, PLAN, sample } from './samples.ts';

/** `Planning` with policies that answer as a case says, and record their questions. The clusters are off and lab. */

export const alice = { id: 'alice', name: 'Alice', roles: ['operator'], accounts: {} };
export const nightly = { ...alice, schedule: 'snapshots' } as Person;
export const asking = { person: alice, place: PLACE, cluster: 'off' };
/** START is 11:06 in UTC, and Tokyo is nine hours ahead. */
export const MINUTE_OF_START = 20 * 60 + 6;

export interface Scenario {
  /** A question is refused if this pattern matches `ACTION TYPE CLUSTER/NAME`. */
  readonly refuses?: RegExp;
  readonly needs?: (question: PolicyQuestion) => PolicyNeed[];
  readonly ignoresResource?: string;
  readonly asksProtection?: string;
  readonly identity?: object;
  readonly parts?: object;
  /** Further answers of the store. */
  readonly store?: object;
}

export function planningOf({
  refuses,
  needs: needsOf,
  ignoresResource,
  asksProtection,
  identity,
  parts,
  store,
}: Scenario = {}) {
  const asked: PolicyQuestion[] = [];
  function decide(question: PolicyQuestion) {
    asked.push(question);
    const { type, cluster, vmid, node } = question.resource as Record<string, unknown>;
    if (refuses?.test(`${question.action} ${type} ${cluster}/${vmid ?? node}`))
      return { answer: 'denied', needs: [], policies: [], why: 'forbidden' };
    const needs = needsOf?.(question) ?? [];
    return { answer: needs.length > 0 ? 'needs' : 'allowed', needs, policies: ['a', 'b'], why: '' };
  }
  const judge = {
    decide,
    pools: [],
    policiesReading: ({ tags = [] }: { tags?: string[] }) => tags.map((tag) => `reads ${tag}`),
    allows: (question: PolicyQuestion) => decide(question).answer === 'allowed',
    decideAll: (question: PolicyQuestion, [first]: PolicyQuestion[]) => ({
      verdict: decide({ ...question, action: first!.action, resource: first!.resource }),
    }),
    riskOf: (action: string) => (action === 'ct.start' ? 'routine' : undefined),
    ignoresResource: (action: string) => action === ignoresResource,
    asksProtection: (action: string) => action === asksProtection,
  };
  const readerOf = (name: string) => fakeView({ ...fourNodes(), name });
  const server = (cluster: string) => ({ cluster, url: 'https://pbs.example:8007', fingerprints: ['AA:BB'] });
  const planning = new Planning({
    ...{ judge, checks: [], clock: { now: () => START }, ssh: new Map(), defaults: new Map([['off', {}]]) },
    registry: { commands: new Map() },
    config: {
      ...{ clusters: { off: { zone: 'Asia/Tokyo' }, lab: {}, unconnected: {} }, roles: {}, store: { file: 'x' } },
      pbs: { near: server('off'), far: server('lab') },
    },
    clusters: new Map(['off', 'lab', 'unconfigured'].map((name) => [name, { reader: () => readerOf(name) }])),
    readOnly: { holdOn: (cluster: string) => (cluster === 'lab' ? {} : undefined) },
    people: { identify: () => ({ person: alice, ...identity }) },
    store: {
      setting: async () => undefined,
      keptRecords: async () => [],
      reserved: () => [],
      requests: async () => [sample(), sample({ id: 'r2', cluster: 'lab' })],
      searchAudit: () => ['off', 'lab'].map((cluster) => ({ body: { cluster } })),
      ...store,
    },
    ...parts,
  } as never);
  return { planning, asked, reader: readerOf('off') as never };
}

/** A command without steps, which keeps the context that it is planned with. */
export function commandOf(more: Partial<Plan> = {}) {
  const command = {
    ...{ name: 'ct start', action: 'ct.start', risk: 'routine', context: {} as PlanContext },
    plan(_values: object, context: PlanContext) {
      command.context = context;
      return { ...PLAN, steps: [], ...more };
    },
  };
  return command as typeof command & Parameters<Planning['plan']>[0];
}
