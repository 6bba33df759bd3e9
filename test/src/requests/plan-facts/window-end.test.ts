import { expect, test } from 'vitest';
import { startStep } from '../../../../src/core/operations/guest/power.ts';
import type { PolicyNeed, PolicyVerdict } from '../../../../src/core/people/policy.ts';
import type { Plan } from '../../../../src/core/plans/plan.ts';
import { windowEndFacts } from '../../../../src/requests/plan-facts/window-end.ts';
import { CT, goldenRequest, move, VM } from '../../runs/scripted.ts';
import { approvals, PLAN } from '../samples.ts';

const verdict = (needs: PolicyNeed[], more = {}) =>
  ({ answer: 'needs', needs, policies: ['base'], why: '', ...more }) as PolicyVerdict;
const forbidden = verdict([], { answer: 'denied', policies: ['base', 'night'] });
const one = verdict([approvals(), { kind: 'reason' }]);
const many = { target: { kind: 'cluster', id: 'off', name: 'off' }, steps: [startStep(CT), startStep(VM)] } as const;
const lifted = [
  { ...startStep(CT), name: 'a', temporary: true },
  startStep(VM),
  { ...startStep(CT), goesWith: 'a' },
] as const;
const node = goldenRequest('node-reboot').plan;

// biome-ignore format: this is a table
test.each<[string, number, PolicyVerdict, Partial<Plan>, RegExp | undefined]>([
  ['is forbidden after a minute', 1, forbidden, {}, /00:01.*policy night forbids.*not stopped/],
  ['is forbidden after 30', 30, forbidden, many, /00:30.*would stop/],
  ['is forbidden after 39', 39, forbidden, { ...many, steps: [move(CT, 'ovh2')] }, /00:39.*not stopped/],
  ['is forbidden at its end', 40, forbidden, { ...many, steps: lifted }, /00:40.*not stopped/],
  ['has only starts after a reboot left', 5, forbidden, node, /not stopped/],
  ['is about one guest', 5, forbidden, { steps: many.steps }, /not stopped/],
  ['is forbidden afterwards', 41, forbidden, {}, undefined],
  ['is forbidden from the start', 0, forbidden, {}, undefined],
  ['is over in seconds after all', 1, forbidden, { expectedSeconds: 29 }, undefined],
  ['needs more approvals later', 5, verdict([{ kind: 'reason' }, approvals(2)]), {}, /a policy asks for more/],
  ['needs another role later', 5, verdict([approvals(1, { role: 'admin' })]), {}, /asks for more/],
  ['needs something else later', 5, verdict([{ kind: 'typed-confirmation' }]), {}, /asks for more/],
  ['needs less later', 5, verdict([{ kind: 'reason' }]), {}, undefined],
])('a run of 40 minutes %s', (_, minutes, later, plan, value) => {
  const judgeAt = (time: number) => (time < minutes * 60_000 ? one : later);
  const facts = windowEndFacts({ ...PLAN, ...plan, expectedSeconds: plan.expectedSeconds === 29 ? 29 : 2400 }, { now: 0, zone: 'UTC' }, judgeAt);
  expect(facts).toMatchObject(value ? [{ value: expect.stringMatching(value), stands: 'among-dangers' }] : []);
});
