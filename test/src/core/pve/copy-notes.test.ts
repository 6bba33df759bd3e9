import { expect, test } from 'vitest';
import { judgeKinship, lineageOf } from '../../../../src/core/pve/copy-notes.ts';

const description = 'VM 100 shop as of 2027-01-13 02:30, restored for alice by Bascule';

test.each([
  ['the original', 1000, 'shop', 1000, 'related'],
  ['a new VM', 1000, 'accounting', 2000, 'unrelated'],
  ['a new VM with the old name', 1000, 'shop', 2000, 'unrelated'],
  ['the renamed original', 1000, 'shop-old', 1000, 'unsure'],
  ['an original without a creation time', undefined, 'shop', undefined, 'related'],
  ['another guest without one', undefined, 'accounting', undefined, 'unrelated'],
])('the number in the notes of a copy belongs to %s', (_case, ofCopy, name, createdAt, kinship) => {
  const copy = lineageOf('shop-copy', { description, createdAt: ofCopy });
  expect(judgeKinship(copy, lineageOf(name, { description: '', createdAt }))).toBe(kinship);
});
