import { describe, expect, test } from 'vitest';
import type { ChangedGuest } from '../../../src/core/changes/change.ts';
import type { Fact } from '../../../src/core/chat/card.ts';
import { startStep } from '../../../src/core/operations/guest/power.ts';
import { recordStep } from '../../../src/core/operations/record.ts';
import type { PolicyNeed, PolicyVerdict } from '../../../src/core/people/policy.ts';
import type { Plan } from '../../../src/core/plans/plan.ts';
import type { RequestRecord } from '../../../src/core/plans/request.ts';
import { FACTOR_RESET_RECORDS } from '../../../src/core/store/kept-records.ts';
import { excludedApprovers, peopleNotToMention } from '../../../src/requests/approvers.ts';
import { denialCard, isFreshDenial } from '../../../src/requests/cards/denial-notice.ts';
import { withEarlierFactsPlaced } from '../../../src/requests/cards/earlier-facts.ts';
import { describeGuestChanges } from '../../../src/requests/changed-plans/guest-changes.ts';
import { whyNodeMayBeOn } from '../../../src/requests/plan-facts/node-still-off.ts';
import { readNodeOutage } from '../../../src/requests/plan-facts/outages.ts';
import { withUnseenPools } from '../../../src/requests/plan-facts/unseen-pools.ts';
import { windowEndFacts } from '../../../src/requests/plan-facts/window-end.ts';
import { acceptsOwnProof, needsSecondFactorFor } from '../../../src/requests/plan-verdict.ts';
import { describeRefusedPart } from '../../../src/requests/refused-part.ts';
import { againIfReservationLost, ReservationLost } from '../../../src/requests/reservation-lost.ts';
import { readPlansUnderWay } from '../../../src/requests/under-way.ts';
import { failureOf } from '../../support/fakes/failures.ts';
import { CT, failed, goldenRequest, inTurn, move, row, START, VM } from '../runs/scripted.ts';
import { approvals, guest, PLACE, PLAN, sample, vote } from './samples.ts';

/** The small rules of requests, each with one case for each of its branches. */

const matching = (patterns: readonly RegExp[]) => patterns.map((pattern) => expect.stringMatching(pattern));
const label = ({ vmid }: ChangedGuest) => `#${vmid}`;

// biome-ignore format: this is a table
test.each<[string, ChangedGuest[] | undefined, ChangedGuest[] | undefined, RegExp[]]>([
  ['nothing', [guest(1)], [guest(1)], []],
  ['one more and one fewer', [guest(1), guest(2)], [guest(2), guest(3)], [/also changes #3/, /no longer changes #1/]],
  ['its cluster', [guest(1)], [guest(1, { cluster: 'lab' })], [/also/, /no longer/]],
  ['the number of a new guest', [guest(1, { isNew: true })], [guest(2, { isNew: true })], []],
  ['an old plan names no guests', undefined, [guest(1)], []],
  ['its settings are out of reach', [guest(1)], [guest(1, { protected: 'unknown', identity: undefined })], [/#1 .*cannot be read/]],
  ['they are in reach again', [guest(1, { protected: 'unknown' })], [guest(1)], [/can be read again/]],
  ['they are still out of reach', [guest(1, { protected: 'unknown' })], [guest(1, { protected: 'unknown' })], []],
  ['its MAC address', [guest(1)], [guest(1, { identity: 'other', name: 'b' })], [/not the guest/]],
  ['its type', [guest(1)], [guest(1, { type: 'qemu' })], [/not the guest/]],
  ['all the rest', [guest(1)], [guest(1, { name: 'b', node: 'ovh2', protected: true, pool: 'p', tags: ['t'] })], [/name/, /node/, /is protected/, /pool/, /tags/]],
  ['its protection is lifted', [guest(1, { protected: true })], [guest(1)], [/no longer protected/]],
])('what has changed about the guests of a plan: %s', (_, before, now, lines) => {
  expect(describeGuestChanges({ ...PLAN, guests: before }, { ...PLAN, guests: now }, label)).toEqual(matching(lines));
});

// biome-ignore format: this is a table
test.each<[string, Partial<ChangedGuest>, string[], string[] | undefined]>([
  ['shows no pool', {}, ['seen', 'hidden'], ['hidden']],
  ['shows none, and all pools can be seen', {}, ['seen'], undefined],
  ['shows its pool', { pool: 'seen' }, ['hidden'], undefined],
  ['is new', { isNew: true }, ['hidden'], undefined],
  ['is in another cluster', { cluster: 'lab' }, ['hidden'], undefined],
])('the pools that a guest may be in, if it %s', async (_, more, pools, mayBeIn) => {
  const reader = { permissions: async () => new Map([['/pool/seen', new Set(['Pool.Audit'])]]) };
  const plan = await withUnseenPools({ ...PLAN, guests: [guest(1, more), guest(2, { pool: 'seen' })] }, pools, reader as never);
  expect(plan.guests?.map((one) => one.mayBeIn)).toEqual([mayBeIn, undefined]);
  expect(plan.observations.map(({ value }) => value)).toEqual(matching(mayBeIn ? [/rules of hidden hold/] : []));
});

describe('approvers', () => {
  const votes = [vote('oscar'), vote('nina', 'confirm')];
  const about = (id: string, kind: 'person' | 'node' = 'person') => ({ target: { kind, id, name: id } });

  const reset = recordStep({ shelf: FACTOR_RESET_RECORDS, key: 'ben', value: {} }, null, { name: 'reset', says: '' });

  test.each([
    ['ct.start', {}, ['alice', 'oscar']],
    ['factor.reset', { steps: [reset] }, ['alice', 'oscar', 'ben']],
  ])('whose approval of %s would not count', (action, plan, people) => {
    expect(excludedApprovers(sample({ action, votes }, { ...about('ben'), ...plan }))).toEqual(people);
  });

  test.each([
    [
      ['nina', 'vic'],
      ['alice', 'oscar', 'nina'],
    ],
    [
      ['nina', 'ben'],
      ['alice', 'oscar'],
    ],
  ])('if policies refuse %j, nobody mentions %j', (refused, unmentioned) => {
    const possibleClickers = ['alice', 'nina', 'ben', 'vic'].map((id) => ({
      id,
      roles: [id === 'vic' ? 'viewer' : 'operator'],
    }));
    const mayDecide = (_verb: string, _request: unknown, { id }: { id: string }) => ({
      answer: refused.includes(id) ? 'denied' : 'needs',
    });
    const parts = { people: { possibleClickers }, planning: { mayDecide } };
    expect(peopleNotToMention(sample({ votes }), 'operator', parts as never)).toEqual(unmentioned);
  });

  test('a signature stands for an approval only of what is about the requester', () => {
    const targets = [about('alice'), about('ben'), about('alice', 'node')];
    expect(targets.map((plan) => acceptsOwnProof(sample({}, plan)))).toEqual([true, false, false]);
  });

  test.each<[PolicyNeed[], string[]]>([
    [[approvals()], []],
    [
      [approvals(), { kind: 'second-factor', of: 'approvers' }],
      ['approve', 'break-glass'],
    ],
    [[{ kind: 'second-factor', of: 'requester' }], ['confirm', 'break-glass']],
  ])('with %j, a second factor goes with %j', (needs, verbs) => {
    expect(['approve', 'confirm', 'deny', 'break-glass'].filter((verb) => needsSecondFactorFor(verb, needs))).toEqual(
      verbs,
    );
  });
});

describe('who is told of a denial', () => {
  const denied = {
    state: 'denied',
    endedAt: START,
    votes: [vote('oscar'), vote('nina', 'deny', { reason: 'no' })],
  } as const;

  test.each<[string, Partial<RequestRecord>, boolean]>([
    ['by another, almost an hour ago', { endedAt: START - 3_599_999 }, true],
    ['an hour ago', { endedAt: START - 3_600_000 }, false],
    ['by the requester', { votes: [vote('alice', 'deny')] }, false],
    ['by policy', { votes: [vote('oscar')] }, false],
    ['of a schedule', { actor: { platform: 'bot', id: 'nightly', name: 'nightly' } }, false],
    ['that has not ended the request', { state: 'expired' }, false],
  ])('%s', (_, more, isTold) => expect(isFreshDenial(sample({ ...denied, ...more }), START)).toBe(isTold));

  test.each([
    ['slack', ['alice']],
    ['discord', []],
  ] as const)('in %s mentions %j', (platform, mentions) => {
    const card = denialCard(sample(denied), (id) => id, { ...PLACE, platform });
    expect(card).toMatchObject({
      title: expect.stringContaining('nina'),
      tone: 'warning',
      lines: [[{ says: '"no"', isQuoted: true }]],
      mentions,
    });
  });
});

describe('a run of 40 minutes', () => {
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
  ])('%s', (_, minutes, later, plan, value) => {
    const judgeAt = (time: number) => (time < minutes * 60_000 ? one : later);
    const facts = windowEndFacts({ ...PLAN, ...plan, expectedSeconds: plan.expectedSeconds === 29 ? 29 : 2400 }, { now: 0, zone: 'UTC' }, judgeAt);
    expect(facts).toMatchObject(value ? [{ value: expect.stringMatching(value), stands: 'among-dangers' }] : []);
  });
});

describe('a node that a plan takes for off since 1000', () => {
  const lost = (startedAt: number, fencedAt?: number, node = 'ovh2') => ({
    key: `node/${node}`,
    news: [{ kind: 'node-lost', startedAt, facts: { fencedAt } }],
  });
  const storeWith = (open: object[], resolved: object[] = []) =>
    ({ incidents: async ({ states }: { states: string[] }) => ({ open, resolved })[states.join()] }) as never;

  test.each<[string, object[], object[], object | undefined]>([
    ['was never missed', [lost(900, 950, 'ovh3')], [], undefined],
    ['is missed now', [lost(900)], [], { aliveAt: 900 }],
    ['was fenced since', [lost(900, 950)], [lost(100, 150)], { aliveAt: 900, fencedAt: 950 }],
    ['was fenced in an earlier outage', [], [lost(100, 150)], { aliveAt: 100 }],
    ['was alive when it was fenced', [lost(900, 950)], [lost(950)], { aliveAt: 950 }],
  ])('%s', async (_, open, resolved, outage) => {
    expect(await readNodeOutage(storeWith(open, resolved), 'off', 'ovh2')).toEqual(outage);
  });

  // biome-ignore format: this is a table
  test.each<[string, boolean | Error, boolean, number, number, RegExp | undefined]>([
    ['shows no sign of life', false, false, 1000, 60, undefined],
    ['is a member again', true, false, 1000, 0, /is back/],
    ['answers although it is cut off', false, true, 1000, 0, /still runs/],
    ['cannot be checked', failed('silent'), false, 1000, 0, /cannot be checked: silent/],
    ['was seen later', false, false, 1001, 0, /was there again/],
    ['was not watched for over a minute', false, false, 1000, 61, /may have been on/],
  ])('%s', async (_, online, answers, aliveAt, away, why) => {
    const nodes = inTurn([online instanceof Error ? online : [{ name: 'ovh2', online }]]);
    const reader = { nodes, stillAnswers: async () => answers };
    const parts = { store: storeWith([lost(aliveAt)]), reader, nodes: { has: () => false }, zone: 'UTC' };
    expect(await whyNodeMayBeOn({ node: 'ovh2', since: 1000 }, away, parts as never)).toEqual(why && expect.stringMatching(why));
  });
});

describe('a refusal of one part of a plan', () => {
  const stops = { actions: [{ action: 'ct.start' }, { action: 'ct.stop' }] } as unknown as Partial<ChangedGuest>;
  const ofNode = (action: string) => ({ action, resource: { type: 'Node', node: 'ovh1' } });
  const ofGuest = (action: string, vmid: number) => ({
    action,
    guest: guest(vmid),
    resource: { type: 'Guest' },
    context: { risk: 'disruptive' },
  });
  const danger = (vmid: number, says: string, brief?: string) => ({
    code: `memory:${says}` as const,
    vmid,
    says,
    brief,
  });
  const dangers = (count: number) => Array.from({ length: count }, (_, n) => danger(1, `d${n}`));
  const forSome = 'keep vmids:';

  // biome-ignore format: this is a table
  test.each<[string, object, boolean, Partial<Plan>, RegExp[] | undefined, number[]?]>([
    ['the node that was asked for', ofNode('ct.start'), false, { target: { kind: 'node', id: 'ovh1', name: 'ovh1' } }, undefined],
    ['another action on it', ofNode('node.reboot'), false, { target: { kind: 'node', id: 'ovh1', name: 'ovh1' } }, [/ovh1 .* node reboot/]],
    ['a node that was not asked for', ofNode('ct.start'), false, {}, [/ovh1/]],
    ['the guest that was asked for', ofGuest('ct.start', 103), false, {}, undefined],
    ['another guest', ofGuest('ct.start', 1), false, {}, [/also changes #1/]],
    ['another action', ofGuest('ct.stop', 1), false, { risks: dangers(1) }, [/#1 .* ct stop \(disruptive\)\.$/]],
    ['one with more risk', ofGuest('ct.stop', 1), true, { guests: [guest(1)], forSome }, [/^For #1 .*\)\.$/], []],
    ['its dangers, the brief ones first', ofGuest('ct.stop', 1), true, { guests: [guest(1), guest(2)], risks: [danger(1, 'a'), danger(2, 'b'), danger(1, 'c', 'C')] }, [/If it ran/, /^C$/, /^a$/]],
    ['four dangers', ofGuest('ct.stop', 1), true, { guests: [guest(1)], risks: dangers(4) }, [/If/, /d0/, /d1/, /d2/, /d3/]],
    ['five dangers', ofGuest('ct.stop', 1), true, { guests: [guest(1)], risks: dangers(5) }, [/If/, /d0/, /d1/, /d2/, /d3/, /1 more/]],
    ['several guests', ofGuest('ct.stop', 1), true, { guests: [guest(1), guest(2, stops), guest(3, { ...stops, isHidden: true }), guest(4), guest(5)], forSome }, [/^For 2 guests/], [4, 5]],
    ['a hidden guest and a visible one', ofGuest('ct.stop', 1), true, { guests: [guest(1, { isHidden: true }), guest(2, stops)] }, [/^For #2/]],
  ])('%s', (...[, refused, isRaised, plan, lines, others]) => {
    const part = describeRefusedPart({ plan: { ...PLAN, ...plan }, action: 'ct.start', refused: refused as never, isRaised, label });
    expect(part).toEqual(lines && { lines: matching(lines), others: others?.map((vmid) => ({ command: PLAN.command, vmid })) });
  });
});

// biome-ignore format: this is a table
test.each([
  ['vmid/off/103', 4, /^vmid 103 .*r2/, /^choose another/],
  ['address/off/10.0.0.1', 4, /^address 10.0.0.1 /, /^choose another/],
  ['hostname/off/web', 1, /^hostname web /, /^choose another/],
  ['site/off/a.example', 1, /^site a.example /, /^choose another/],
  ['grant/off/103/alice', 1, /access of alice to 103/, /^wait.*id:r2/],
])('a request that keeps losing %s is planned %i times', async (slot, rounds, why, next) => {
  let planned = 0;
  const lose = async () => {
    planned += 1;
    throw new ReservationLost(PLAN, { slot, by: 'r2' });
  };
  const [expectedWhy, expectedNext] = matching([why, next]);
  expect(await failureOf(againIfReservationLost(lose))).toMatchObject({ kind: 'conflict', why: expectedWhy, next: expectedNext });
  expect(planned).toBe(rounds);
});

test('of each other run, the steps that it works on now are known', async () => {
  const update = { ...goldenRequest('node-update'), state: 'running', note: '' };
  const requests = [
    sample(),
    sample({ id: 'a', state: 'approved' }),
    sample({ id: 'b', state: 'approved', note: 'waits' }),
    sample({ id: 'c', state: 'running', note: 'x' }),
    update,
  ];
  const store = {
    requests: async () => requests,
    steps: async () => [row(3, { name: 'install-ovh1', state: 'intent' })],
  };
  const plans = await readPlansUnderWay(store as never, 'off', 'r1', 0);
  expect(plans.map(({ current }) => current?.steps.map(({ name }) => name))).toEqual([
    ['start'],
    [],
    ['start'],
    ['install-ovh1'],
  ]);
});

// biome-ignore format: this is a table
test.each<[string, string, Partial<Fact>]>([
  ['node update', 'Takes', { stands: 'in-summary' }],
  ['node update', 'Restarted by each move', { stands: 'in-summary' }],
  ['node update', 'Packages of ovh1', { stands: 'in-details' }],
  ['node update', 'Takes over', {}],
  ['node update', 'It Takes', {}],
  ['node update', 'All Packages of ovh1', {}],
  ['node drain', 'Takes', {}],
  ['node drain', '103 web', { stands: 'among-guests' }],
  ['node drain', '10 guests', {}],
  ['node drain', 'CT 103 web', {}],
  ['backup add', 'Backup Server', { isInResult: true }],
  ['backup add', 'Not checked', { isInResult: true }],
  ['backup add', 'Backup Server name', {}],
  ['backup add', 'Its Backup Server', {}],
])('in an old plan of %s, the fact %s gets %j', (command, label, more) => {
  const fact = { label, value: 'v' };
  expect(withEarlierFactsPlaced({ ...PLAN, command, observations: [fact] }).observations).toStrictEqual([{ ...fact, ...more }]);
  const newer = { ...PLAN, command, observations: [fact, { ...fact, stands: 'in-details' as const }] };
  expect(withEarlierFactsPlaced(newer)).toBe(newer);
});
