import { expect, test } from 'vitest';
import { type Failure, failure, plainFailure } from '../../../src/core/failure.ts';
import type { PolicyVerdict } from '../../../src/core/people/policy.ts';
import { asCode, cardText, joinLines } from '../../../src/core/text/card-text.ts';
import {
  capitalizeUnlessName,
  failureCard,
  notAllowedFailure,
  verdictDetails,
} from '../../../src/requests/refusal-cards.ts';
import { asMarkdown } from '../messages/marked-commands.ts';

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

test('a refusal keeps the commands of its reason, unless it was given another reason since', () => {
  const refusal = failure('conflict', {
    what: 'No',
    next: '',
    why: joinLines([cardText`it needs ${asCode('at now')} there`, 'and more', asCode('qm list')]),
  });
  const drawn = (one: Failure) => failureCard(one).lines?.map((line) => asMarkdown(line, '/'));
  expect(drawn(refusal)).toEqual(['It needs `at now` there', 'and more', '`qm list`']);
  expect(drawn({ ...refusal, why: 'it is hidden' })).toEqual(['It is hidden']);
});

test('a command in the words of a site’s policy is set as code', () => {
  const verdict = { answer: 'denied', needs: [], policies: [], why: 'Use /backup run first.' } as const;
  const [line = ''] = failureCard(notAllowedFailure('No', verdict, { roles: [] }, '')).lines ?? [];
  expect(asMarkdown(line, '/')).toBe('Use `/backup run` first.');
});
