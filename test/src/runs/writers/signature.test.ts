import { expect, test } from 'vitest';
import { runSignature } from '../../../../src/runs/writers/signature.ts';

test.each([
  ['Alice', [], 'by Alice'],
  ['Alice', ['A', 'B', 'C'], 'by Alice, approved by A and B and C'],
  ['Alice', ['A', 'B', 'C', 'D', 'E'], 'by Alice, approved by A and B and C and 2 more'],
  ['J. O’Neil-Roy Jr.', ['[x](evil.example)'], 'by J. O’Neil-Roy Jr., approved by x evil example'],
  ['Zoe\u0308', [`x${'\u0301'.repeat(9)}`], `by Zoë, approved by x${'\u0301'.repeat(3)}`],
  ['<*>', [], 'by somebody'],
  ['Ada', ['Bo', 'Cy'], 'by Ada, approved by Bo and Cy'],
  ['', ['\u202e\u200b'], 'by somebody, approved by somebody'],
  ['{run} {{guestname}}', [], 'by run guestname'],
  ['www.evil.example', [], 'by www evil example'],
  ['J. R. O’Neill-Smith', [], 'by J. R. O’Neill-Smith'],
  ['李小龍', ['A', 'B', 'C', 'D', 'E'], 'by 李小龍, approved by A and B and C and 2 more'],
  ['slack:U123', [], 'by slack U123'],
  [`z${'\u0301'.repeat(500)}`, [], `by ${`z${'\u0301'.repeat(4)}`.normalize('NFC')}`],
])('the signature of %s and %j', (requester, approvers, signature) => {
  expect(runSignature(requester, approvers)).toBe(signature);
});
