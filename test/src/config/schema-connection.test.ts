import { expect, test } from 'vitest';
import { certificateNamesSetting } from '../../../src/config/schema-connection.ts';

// A key that no connection ever has as its host would silently do nothing.
test.each([
  ['192.0.2.12', true],
  ['fd00::12', true],
  ['pve2.lan', true],
  ['192.0.2.12:8006', false],
  ['[fd00::12]', false],
  ['fd00:0::12', false],
])('certificateNames takes %s beside a good address: %s', (host, isTaken) => {
  const { error } = certificateNamesSetting.safeParse({ '192.0.2.11': 'pve1.example.org', [host]: 'pve2.example.org' });
  expect(error?.issues[0]?.message).toEqual(isTaken ? undefined : expect.stringContaining('bare addresses'));
});
