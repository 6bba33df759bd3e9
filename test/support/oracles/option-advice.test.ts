import { expect, test } from 'vitest';
import { commandNamed } from '../commands/call-command.ts';
import { misfitAdvice } from './option-advice.ts';

test.each([
  ['leave overwrite: out to get a copy', [], /has no option overwrite:/],
  ['choose another storage:', [], /has no option storage:/],
  ['leave from: out', [], /was typed without from:/],
  ['ask again without target:pve1', [], /was typed without target:/],
  ['leave out from: and target:', ['target'], /^$/],
  ['leave from: out', ['from'], /^$/],
  ['add from:latest', [], /^$/],
  ['restore a copy: {root}ct restore vmid:102 overwrite:no', [], /^$/],
  ['go on with {root}node update pve2,pve3 down:yes', [], /^$/],
  ['choose another node: ovh1', [], /^$/],
])('“%s” after ct recover with %j is judged as %s', (next, typed, expected) => {
  expect(misfitAdvice({ next }, commandNamed('ct recover'), typed).join()).toMatch(expected);
});

test('the advice for each of several obstacles counts', () => {
  const failure = { next: 'free some space', details: ['For 2: add down:yes'] };
  expect(misfitAdvice(failure, commandNamed('ct recover'), [])).toHaveLength(1);
});
