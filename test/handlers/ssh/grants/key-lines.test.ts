import { expect, test } from 'vitest';
import { containerKeyLines, expiryInKeyOptions, jumpKeyLines } from '../../../../handlers/ssh/grants/key-lines.ts';
import { keyOf } from '../../../support/commands/fake-access.ts';
import { has } from '../../../support/commands/outcomes.ts';
import { PLANNED } from '../scenario.ts';

test('access with no end has no option in the guest, and the last possible end on the jump host', () => {
  const endless = { ...PLANNED, ends: undefined };
  expect(containerKeyLines(endless)).toEqual([`${keyOf('alice').line} bascule:r-1`]);
  expect(jumpKeyLines(endless)).toEqual([has('expiry-time="99991231235959Z"')]);
  expect(jumpKeyLines({ ...endless, jump: undefined })).toEqual([]);
});

test.each([
  ['pty,expiry-time="20261115180211Z"', '20261115T180211Z'],
  ['expiry-time="99991231235959Z"', undefined],
  ['expiry-time="20261115180211"', undefined],
  [undefined, undefined],
])('the options %s end at %s', (options, stamp) => {
  expect(expiryInKeyOptions(options)).toBe(stamp);
});

test('a key carries its expiry time, and opens only the SSH port of its guest on the jump host', () => {
  expect(containerKeyLines(PLANNED)).toEqual([has('expiry-time="')]);
  expect(jumpKeyLines(PLANNED)).toEqual([has('restrict,port-forwarding,permitopen="10.1.0.103:22",expiry-time="')]);
});
