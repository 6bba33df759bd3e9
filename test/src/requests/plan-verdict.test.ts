import { describe, expect, test } from 'vitest';
import type { PolicyNeed } from '../../../src/core/people/policy.ts';
import type { Vote } from '../../../src/core/plans/request.ts';
import {
  acceptsOwnProof,
  type JudgedRequest,
  judgeDecision,
  needsSecondFactorFor,
} from '../../../src/requests/plan-verdict.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';
import { START } from '../runs/scripted.ts';
import { approvals, guest, PLACE, sample, vote } from './samples.ts';
import { alice, MINUTE_OF_START, nightly, planningOf } from './scripted-planning.ts';

const about = (id: string, kind: 'person' | 'node' = 'person') => ({ target: { kind, id, name: id } });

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

const factorOf = (of: 'approvers' | 'requester'): PolicyNeed => ({ kind: 'second-factor', of });
const CANNOT = { needs: [], why: expect.stringContaining('only people can give') };

// biome-ignore format: this is a table
test.each<[string, object, PolicyNeed[], object?]>([
  ['a person', {}, [{ kind: 'reason' }]],
  ['a person whose roles are unknown', { doubt: 'silent' }, [approvals()], { needs: [approvals()], why: 'silent', doubt: 'silent' }],
  ['a schedule, from others', { person: nightly }, [approvals(), factorOf('approvers')]],
  ['a schedule, with a reason', { person: nightly }, [approvals(), { kind: 'reason' }], CANNOT],
  ['a schedule, with its second factor', { person: nightly }, [factorOf('requester')], CANNOT],
])('what is needed for %s', async (_, identity, needs, shown = { needs, why: '' }) => {
  const { planning } = planningOf({ identity, needs: () => needs });
  expect(await planning.currentNeeds(sample())).toMatchObject(shown);
  expect(await planning.currentNeeds(sample({ state: 'approved' }))).toEqual({ needs: [], why: '' });
});

describe('a decision', () => {
  const hidden = /^guest.see Guest off\/2/;

  test.each<[string, RegExp | undefined, string, RegExp]>([
    ['approve', undefined, 'allowed', /^$/],
    ['approve', hidden, 'denied', /may not see/],
    ['break-glass', hidden, 'denied', /may not see/],
    ['deny', hidden, 'allowed', /^$/],
    ['approve', /./, 'denied', /^forbidden$/],
  ])('to %s where %s is refused', (verb, refuses, answer, why) => {
    const request = sample({}, { guests: [guest(1), guest(2)] });
    const verdict = planningOf({ refuses }).planning.mayDecide(verb, request, alice, PLACE);
    expect(verdict).toMatchObject({ answer, needs: [], why: expect.stringMatching(why) });
  });

  test('is asked about now and without a second factor, unless the caller says otherwise', () => {
    const { planning, asked } = planningOf();
    planning.mayDecide('deny', sample(), alice, PLACE);
    planning.mayDecide('deny', sample(), alice, PLACE, true, 0);
    expect(asked.map(({ context }) => context)).toMatchObject([
      { risk: 'control', secondFactor: false, minuteOfDay: MINUTE_OF_START },
      { risk: 'control', secondFactor: true, minuteOfDay: 9 * 60 },
    ]);
  });
});

describe('a decision on a request for a set time', () => {
  const request = sample({}, { at: { epochMs: START + 3_600_000, zone: 'UTC' } });
  const verdictOf = (policies: string[]) => ({ answer: policies.length > 0 ? 'denied' : 'allowed', policies });

  /** These policies forbid the decision just now, and `window` forbids the change too. In an hour, none forbids anything. */
  function answerTo(verb: string, forbidding: string[]) {
    const judge = {
      riskOf: () => 'routine',
      decide: () => verdictOf(['window']),
      decideAll: ({ context }: { context: { minuteOfDay: number } }) => ({
        verdict: verdictOf(context.minuteOfDay === MINUTE_OF_START ? forbidding : []),
      }),
    };
    const scene = { person: alice, place: PLACE, now: START, zone: 'Asia/Tokyo', readonly: false };
    return judgeDecision(verb, request, {}, { commands: new Map(), judge, scene } as never).answer;
  }

  test.each([
    ['approve', ['window'], 'allowed'],
    ['approve', ['office-hours'], 'denied'],
    ['approve', ['window', 'office-hours'], 'denied'],
    ['break-glass', [], 'denied'],
  ])('to %s, where %j forbid it now, is %s', (verb, forbidding, answer) => {
    expect(answerTo(verb, forbidding)).toBe(answer);
  });
});

test('a card names another request only to somebody who sees all its guests', () => {
  const other = sample({}, { guests: [guest(1), guest(2)] });
  const mayName = (refuses?: RegExp) =>
    planningOf({ refuses }).planning.mayName(other, { person: alice, place: PLACE });
  expect([mayName(), mayName(/^guest.see Guest off\/2/), mayName(/^request.see/)]).toEqual([true, false, false]);
});

describe('the votes that the policies are told of', () => {
  const factor = { factor: true };

  // biome-ignore format: this is a table
  test.each<[string, Vote[], PolicyNeed[], object, number]>([
    ['an approval and a reason', [vote('ben'), vote('alice', 'confirm', { reason: 'fire' })], [], { approvers: 1, confirmed: true, reason: 'fire' }, 1],
    ['an override', [vote('ben', 'break-glass')], [], { approvers: 9, approvals: { operator: 9, admin: 9 }, secondFactor: false }, 1],
    ['an override, which leaves time and channel as they are', [vote('ben', 'break-glass')], [], { minuteOfDay: MINUTE_OF_START, channel: PLACE.channel }, 1],
    ['an override with a second factor', [vote('ben', 'break-glass', factor)], [], { approvers: 9, secondFactor: true }, 1],
    ['approvals with the second factor that they need', [vote('ben', 'approve', factor)], [factorOf('approvers')], { approvers: 1 }, 1],
    ['one without it', [vote('ben', 'approve', factor), vote('nina')], [factorOf('approvers')], { approvers: 1, secondFactor: true }, 2],
  ])('%s', async (_, votes, needs, context, questions) => {
    const { planning, asked } = planningOf({ needs: () => needs });
    await planning.judge(sample(), votes, alice, PLACE);
    expect([asked.at(-1)?.context, asked.length]).toMatchObject([context, questions]);
  });

  test.each<[string, boolean, Partial<JudgedRequest>, Vote[]]>([
    ['a routine part of a riskier plan that was approved', true, { isPart: true, risk: 'disruptive' }, [vote('ben')]],
    ['such a part without an approval', false, { isPart: true, risk: 'disruptive' }, []],
    ['a part of a routine plan that was approved', false, { isPart: true }, [vote('ben')]],
    ['a whole plan that was approved', false, { risk: 'disruptive' }, [vote('ben')]],
  ])('%s counts as confirmed: %s', async (_, confirmed, more, votes) => {
    const { planning, asked } = planningOf();
    await planning.judge({ ...sample(), ...more }, votes, alice, PLACE);
    expect(asked.at(-1)?.context).toMatchObject({ confirmed });
  });

  test.each([
    ['replication keep', {}, true],
    ['replication keep', { isWithoutOutage: true }, false],
    ['replication disable', {}, false],
  ])('%s with %j only keeps lost changes: %s', async (command, intent, keepsLostChanges) => {
    const { planning, asked } = planningOf();
    await planning.judge(sample({}, { command, intent }), [], alice, PLACE);
    expect(asked.at(-1)?.context).toMatchObject({ keepsLostChanges });
  });

  test.each([
    ['alice', { orProof: true }],
    ['ben', {}],
  ])('may be a proof of Alice only about herself: %s', async (id, more) => {
    const { planning } = planningOf({ needs: () => [approvals(1, { orProof: true }), { kind: 'proof' }] });
    const request = sample({}, { target: { kind: 'person', id, name: id } });
    expect((await planning.judge(request, [], alice, PLACE)).needs).toEqual([approvals(1, more), { kind: 'proof' }]);
  });
});

test('solo: a click creates a container with its SSH access', async () => {
  const world = await openTestWorld({ ssh: true, config: { policy: { preset: 'solo' } } });
  const { alice } = world;
  await alice.says('ct create fresh ovh1 person:@alice');
  await alice.reads('fresh', 'alice must confirm before');
  await alice.clicks('Run it');
  await world.becomes('done', 'ct create');
});
