import { describe, expect, test } from 'vitest';
import {
  decodeIfText,
  isVzdumpFile,
  meansBackup,
  nodeForBackupQueries,
  readBackupFile,
} from '../../../../handlers/file/versions/backups.ts';
import { refused } from '../../../support/commands/outcomes.ts';
import { failureOf } from '../../../support/fakes/failures.ts';
import {
  asking,
  contextOf,
  expectFileOutcome,
  FILE,
  inBackup,
  onServer,
  pbsName,
  type Row,
  VZDUMP,
  VZDUMP_NAME,
} from '../scenario.ts';

test('bytes out of a backup are text or not, and a letter cut in two is no sign of binary', () => {
  expect(decodeIfText(Buffer.from('grüße'), true)).toBe('grüße');
  expect(decodeIfText(Buffer.from('ü').subarray(0, 1), false)).toBe('');
  expect(decodeIfText(Buffer.from('ü').subarray(0, 1), true)).toBeUndefined();
  expect(decodeIfText(Buffer.from([0x61, 0]), true)).toBeUndefined();
});

test('a file from a backup is read up to the limit, and must arrive whole', async () => {
  const context = contextOf({ backups: [onServer(1)] });
  const read = (size: number | undefined, limit: number) =>
    readBackupFile(inBackup({ from: onServer(1).volid, size }), FILE, context, limit);
  expect(String(await read(5, 9))).toBe('saved');
  expect(String(await read(5, 3))).toBe('sav');
  expect(await failureOf(read(6, 9))).toMatchObject(refused('unavailable', '5 of 6'));
  expect(await failureOf(read(undefined, 9))).toMatchObject(refused('conflict', 'hard link'));
});

test('half a letter is binary data only at the end of a whole file', () => {
  expect([true, false].map((whole) => decodeIfText(Uint8Array.of(0x61, 0xc3), whole))).toEqual([undefined, 'a']);
});

test.each([
  ['tar', true],
  ['tgz', true],
  ['tar.lzo', true],
  ['tar.zst.notes', false],
])('a file that ends in .%s is a vzdump file: %s', (ending, expected) => {
  expect(isVzdumpFile(VZDUMP.volid.replace('tar.zst', ending))).toBe(expected);
});

test.each([pbsName(1), VZDUMP_NAME])('%s names a backup', (name) => {
  expect(meansBackup(name)).toBe(true);
});

test('a snapshot whose name only contains that of a backup is no backup', () => {
  expect([`x${pbsName(1)}`, `${pbsName(1)}x`].filter(meansBackup)).toEqual([]);
});

describe('backups are read through', () => {
  test.each<Row>([
    ['the node of the guest', {}, 'ovh2'],
    ['another one while that is offline', { offline: ['ovh1', 'ovh2'] }, 'ovh3'],
  ])('%s', (_name, scenario, expected) =>
    expectFileOutcome(
      asking((guest, _path, context) => nodeForBackupQueries(guest, context)),
      scenario,
      expected,
      { guest: { node: 'ovh2' } },
    ),
  );
});
