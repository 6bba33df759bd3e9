import { expect, test } from 'vitest';
import { decisionAspects, planAspects } from '../../../src/access/plan-aspects.ts';
import type { ChangedGuest } from '../../../src/core/changes/change.ts';
import type { PolicyAspect } from '../../../src/core/people/policy.ts';
import type { Plan } from '../../../src/core/plans/plan.ts';
import { guest, PLAN, sample } from '../requests/samples.ts';

/** The plan starts CT 103, and touches other guests too. An aspect that is `permitted` needs no permit of its own. */

const OWN = { action: 'ct.start', risk: 'routine' };
const REBOOTS = { action: 'ct.reboot', risk: 'routine' } as const;
const STOPS = { action: 'ct.stop', risk: 'disruptive' } as const;
const withOther = (more: Partial<ChangedGuest>): Partial<Plan> => ({ guests: [guest(103), guest(110, more)] });

function describeAspect({ action, resource, context, permitted }: PolicyAspect): string {
  const pool = 'pool' in resource ? ` in ${resource.pool}` : '';
  return `${action} as ${context.risk}${pool}${permitted ? ', permitted' : ''}`;
}

const aspectsOf = (vmid: number, plan: Partial<Plan>, isSchedule = false) =>
  planAspects({ ...PLAN, ...plan }, OWN, isSchedule).filter((aspect) => aspect.guest?.vmid === vmid);

const TOUCHED = 'ct.start as routine, permitted';

// biome-ignore format: this is a table
test.each<[string, Partial<Plan>, string[]]>([
  ['is only touched', withOther({}), [TOUCHED]],
  ['is touched by a plan about the whole cluster', { ...withOther({}), target: { kind: 'cluster', id: 'off', name: 'off' } }, ['ct.start as routine']],
  ['is rebooted', withOther({ actions: [REBOOTS] }), [TOUCHED, 'ct.reboot as routine']],
  ['is new, and rebooted', withOther({ isNew: true, actions: [REBOOTS] }), [TOUCHED, 'ct.reboot as routine, permitted']],
  ['is new, and stopped', withOther({ isNew: true, actions: [STOPS] }), [TOUCHED, 'ct.stop as disruptive', 'ct.start as disruptive, permitted']],
  ['needs a permit for one of two actions', withOther({ actions: [REBOOTS, { ...OWN, risk: 'routine', needsPermit: true }] }), ['ct.start as routine', 'ct.reboot as routine']],
  ['is started at a higher risk', withOther({ actions: [{ ...OWN, risk: 'disruptive' }] }), [TOUCHED, 'ct.start as disruptive', 'ct.start as disruptive, permitted']],
  ['may be in two pools that the token cannot see', withOther({ mayBeIn: ['a', 'b'] }), [TOUCHED, 'ct.start as routine in a, permitted', 'ct.start as routine in b, permitted']],
  ['joins a pool', withOther({ joins: 'data' }), [TOUCHED, 'ct.start as routine in data, permitted', 'ct.start as routine']],
])('what the policies are asked about another guest that %s', (_, plan, asked) => {
  expect(aspectsOf(110, plan).map(describeAspect)).toEqual(asked);
});

test('the permit for the target does not cover a guest with its number in another cluster', () => {
  const guests = ['off', 'lab'].map((cluster) => guest(103, { cluster, actions: [REBOOTS] }));
  const reboots = aspectsOf(103, { guests }).filter(({ action }) => action === 'ct.reboot');
  expect(reboots.map(({ permitted }) => permitted)).toEqual([true, false]);
});

test('a guest that loses a tag is asked about with and without it, and whether that loosens a rule', () => {
  const aspects = aspectsOf(110, withOther({ tags: ['prod'], becomes: { tags: [] } }));
  expect(aspects).toMatchObject([
    { resource: { tags: ['prod'] }, permitted: true },
    { resource: { tags: [] }, permitted: false },
    { resource: { tags: ['prod'] }, becomes: { resource: { tags: [] } } },
  ]);
});

test('each guest has the dangers of the whole plan and its own, and not those of another', () => {
  const risks = [
    { code: 'suspends', says: '' },
    { code: 'last-backup', says: '', vmid: 110 },
  ] as const;
  const codesOf = (vmid: number) => aspectsOf(vmid, { ...withOther({}), risks })[0]?.context.riskCodes;
  expect([codesOf(103), codesOf(110)]).toEqual([['suspends'], ['suspends', 'last-backup']]);
});

test.each([
  ['approve', ['ct.start disruptive', 'ct.stop disruptive', 'ct.start routine']],
  ['break-glass', ['ct.start disruptive', 'ct.stop disruptive', 'ct.start routine']],
  ['deny', ['ct.start disruptive']],
])('to %s a start that also stops a guest, one must be allowed to for %j', (verb, asked) => {
  const request = sample({ risk: 'disruptive' }, withOther({ actions: [STOPS] }));
  const resources = decisionAspects(verb, request, OWN).map(({ resource }) => resource);
  expect(resources.map((one) => one.type === 'Request' && `${one.action} ${one.risk}`)).toEqual(asked);
});

const ALSO: Plan['also'] = [
  { action: 'person.add', risk: 'disruptive', person: 'bob' },
  { action: 'alert.silence', risk: 'routine', cluster: 'lab' },
];

test('each further action of a plan needs a permit of its own, in its cluster and at its risk', () => {
  const [, ...others] = planAspects({ ...PLAN, also: ALSO }, OWN, false).filter(({ permitted }) => !permitted);
  expect(others.filter(({ guest }) => !guest)).toMatchObject([
    { action: 'person.add', resource: { type: 'Cluster', cluster: 'off' }, context: { risk: 'disruptive' } },
    { action: 'alert.silence', resource: { type: 'Cluster', cluster: 'lab' }, context: { risk: 'routine' } },
  ]);
});

test('whoever approves a plan must be allowed to approve each of its further actions', () => {
  const [, ...others] = decisionAspects('approve', sample({}, { also: ALSO }), OWN);
  expect(others.filter(({ permitted }) => !permitted).map(({ resource }) => resource)).toMatchObject(ALSO);
});

test.each([
  ['approve', ['ct.recover', 'ct.restore']],
  ['deny', []],
])('to %s a recovery on a spare, one must be allowed to for %j in the lost cluster too', (verb, asked) => {
  const probe = { kind: 'guest-restored', lostIn: { cluster: 'prod', nodes: ['virt1'] } };
  const request = sample({ action: 'ct.recover' }, { steps: [{ ...PLAN.steps[0], probe } as never] });
  const resources = decisionAspects(verb, request, OWN).map(({ resource }) => resource);
  expect(resources.flatMap((one) => (one.type === 'Request' && one.cluster === 'prod' ? one.action : []))).toEqual(
    asked,
  );
});
