import { describe, expect, test } from 'vitest';
import { failure, plainFailure } from '../../../src/core/failure.ts';
import type { PolicyNeed, PolicyVerdict } from '../../../src/core/people/policy.ts';
import { formForButton, readConfirmation, readDenialReason, readReviewNote } from '../../../src/requests/forms.ts';
import {
  capitalizeUnlessName,
  failureCard,
  notAllowedFailure,
  verdictDetails,
} from '../../../src/requests/refusal-cards.ts';
import { sample } from './samples.ts';

/** What a button asks before it counts, and how a refusal is shown. */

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

test.each([
  ['unavailable', 'bad', undefined],
  ['internal', 'bad', undefined],
  ['in-doubt', 'bad', undefined],
  ['forbidden', 'warning', undefined],
  ['no-quorum', 'warning', 'any'],
] as const)('a failure of kind %s is private, and %s', (kind, tone, nodes) => {
  const card = failureCard(failure(kind, { what: 'No', why: 'it is\n\novh1 is', next: '' }));
  expect(card).toStrictEqual({ title: 'No', tone, nodes, lines: ['It is', 'ovh1 is'], private: true });
});

test.each([
  ['a lock is left', true],
  ['an error', true],
  ['vzdump failed: full', true],
  ['pct start failed: full', true],
  ['ovh2 failed: full', false],
  ['items is offline', false],
  ['pve is not there', false],
])('“%s” gets a capital: %s', (text, isCapitalized) => {
  expect(capitalizeUnlessName(text)).toBe(isCapitalized ? text[0]!.toUpperCase() + text.slice(1) : text);
});

const part = { lines: ['For 104'], why: 'of the part' };

// biome-ignore format: this is a table
test.each<[Partial<PolicyVerdict>, string[], RegExp, RegExp, RegExp[]]>([
  [{ policies: ['a', 'b'] }, [], /^whole$/, /^ask$/, [/a, b$/]],
  [{ part }, [], /^For 104\nof the part$/, /^ask$/, []],
  [{ unpermitted: true }, [], /no role/, /^ask$/, [/^whole$/]],
  [{ unpermitted: true }, ['operator'], /an operator/, /^ask$/, [/whole/]],
  [{ unpermitted: true, part }, ['viewer'], /^For 104\n.* a viewer/, /^ask$/, []],
  [{ unpermitted: true }, ['a', 'b'], /: a, b\./, /^ask$/, [/whole/]],
])('the refusal of a policy %#', (more, roles, why, next, details) => {
  const verdict: PolicyVerdict = { answer: 'denied', needs: [], policies: [], why: 'whole', ...more };
  const refusal = notAllowedFailure('No', verdict, { roles }, 'ask');
  expect(plainFailure(refusal)).toEqual({ kind: 'forbidden', what: 'No', why: expect.stringMatching(why), next: expect.stringMatching(next) });
  expect(verdictDetails(verdict)).toEqual(details.map((pattern) => expect.stringMatching(pattern)));
  const doubted = notAllowedFailure('No', verdict, { roles }, 'ask', 'doubt');
  expect(plainFailure(doubted).why).toBe(`${plainFailure(refusal).why}\ndoubt`);
});
