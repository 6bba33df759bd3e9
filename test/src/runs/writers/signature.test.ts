import { expect, test } from 'vitest';
import { runSignature } from '../../../../src/runs/writers/signature.ts';

test.each([
  ['Alice', [], 'by Alice'],
  ['Alice', ['A', 'B', 'C'], 'by Alice, approved by A and B and C'],
  ['Alice', ['A', 'B', 'C', 'D', 'E'], 'by Alice, approved by A and B and C and 2 more'],
  ['J. O’Neil-Roy Jr.', ['[x](evil.example)'], 'by J. O’Neil-Roy Jr., approved by x evil example'],
  ['Zoe\u0308', [`x${'\u0301'.repeat(9)}`], `by Zoë, approved by x${'\u0301'.repeat(3)}`],
  ['<*>', [], 'by somebody'],
])('the signature of %s and %j', (requester, approvers, signature) => {
  expect(runSignature(requester, approvers)).toBe(signature);
});
