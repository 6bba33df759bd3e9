import { describe, expect, test } from 'vitest';
import type { PolicyNeed } from '../../../src/core/people/policy.ts';
import { formForButton, readConfirmation, readDenialReason, readReviewNote } from '../../../src/requests/forms.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';
import { sample } from './samples.ts';

const [REASON, TYPED]: [PolicyNeed, PolicyNeed] = [{ kind: 'reason' }, { kind: 'typed-confirmation' }];

// biome-ignore format: this is a table
test.each<[Parameters<typeof formForButton>[0], PolicyNeed[], boolean, string | undefined, string[] | undefined]>([
  ['approve', [{ kind: 'confirmation' }], false, undefined, undefined],
  ['approve', [], true, 'Approve', ['code']],
  ['confirm', [TYPED], false, 'Confirm', ['typed']],
  ['confirm', [TYPED, REASON], true, 'Confirm', ['reason long', 'typed', 'code']],
  ['break-glass', [REASON], false, 'Emergency override', ['reason long']],
  ['deny', [], true, 'Deny', ['reason long optional']],
  ['deny', [REASON], false, 'Deny', ['reason long']],
  ['review', [TYPED], true, 'Review', ['note long optional']],
])('the form of %s with %j and a second factor %s', (verb, needs, factor, title, fields) => {
  const form = formForButton(verb, sample(), needs, factor);
  const found = form?.fields.map(({ name, long, optional }) => [name, long && 'long', optional && 'optional'].filter(Boolean).join(' '));
  expect([form?.title, found]).toEqual([title, fields]);
});

test.each([
  [29, 45, 100],
  [30, 24, 30],
  [200, 24, 100],
])('a name of %i letters gives a label of %i and a hint of %i, which Discord takes', (letters, label, hint) => {
  const target = { kind: 'node', id: 'n', name: 'n'.repeat(letters) } as const;
  const [field] =
    formForButton('confirm', sample({}, { target, title: 't'.repeat(200) }), [TYPED], false)?.fields ?? [];
  expect([field?.label.length, field?.hint?.length]).toEqual([label, hint]);
});

describe('the answers of a form', () => {
  const outcomeOf = (read: () => unknown) => {
    try {
      return read();
    } catch (error) {
      const { kind, parameters } = (error as { failure: { kind: string; parameters: object } }).failure;
      return `${kind} ${Object.keys(parameters)}`;
    }
  };

  // biome-ignore format: this is a table
  test.each<[PolicyNeed[], Record<string, string> | undefined, unknown]>([
    [[], undefined, { typed: false, reason: '' }],
    [[], { typed: '103', reason: 'unasked' }, { typed: true, reason: '' }],
    [[TYPED], { typed: ' 103 ' }, { typed: true, reason: '' }],
    [[TYPED], { typed: 'webs' }, 'bad-input typed'],
    [[TYPED], {}, 'bad-input typed'],
    [[REASON], { reason: ' disk  \n\n  full\nnow ' }, { typed: false, reason: 'disk full now' }],
    [[REASON], { reason: 'x'.repeat(400) }, { typed: false, reason: 'x'.repeat(400) }],
    [[REASON], { reason: 'x'.repeat(401) }, 'bad-input reason'],
    [[REASON], { reason: ' \n' }, 'bad-input reason'],
  ])('confirmation %#', (needs, answers, outcome) => {
    expect(outcomeOf(() => readConfirmation(sample(), needs, answers))).toEqual(outcome);
  });

  test.each<[PolicyNeed[], string, string]>([
    [[], ' ', ''],
    [[], 'no', 'no'],
    [[], 'x'.repeat(401), 'bad-input reason'],
    [[REASON], ' ', 'bad-input reason'],
  ])('denial %#', (needs, reason, outcome) =>
    expect(outcomeOf(() => readDenialReason(needs, { reason }))).toBe(outcome),
  );

  test('the note of a review is cut, not refused', () =>
    expect(readReviewNote({ note: 'x'.repeat(401) })).toHaveLength(400));
});

test('solo: one admin types the number into a form', async () => {
  const world = await openTestWorld({ config: { policy: { preset: 'solo' } } });
  const { alice } = world;
  await alice.says('ct stop 120');
  await alice.reads('asked by alice', 'alice must confirm by typing 120');
  expect(await alice.fills('Run it…', { typed: '121' })).toEqual({ 'field-typed': 'This is not 120' });
  expect(world.simulator.effects.count('stop', 120)).toBe(0);
  await alice.types('Run it…', '120');
  await alice.reads('CT 120 staging is stopped on ovh4', 'asked by alice · confirmed');
  await world.settled();
  expect(world.simulator.effects.count('stop', 120)).toBe(1);
});

test.each([
  ['web', '103', true],
  ['web', ' Web ', true],
  ['web', 'web2', false],
  ['', '', false],
])('for guest 103 named "%s", typing "%s" confirms: %s', (name, typed, isRight) => {
  const request = sample({}, { target: { kind: 'guest', id: '103', name, vmid: 103 } });
  expect(readConfirmation(request, [], { typed }).typed).toBe(isRight);
});
