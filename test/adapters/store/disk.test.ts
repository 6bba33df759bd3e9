import { DatabaseSync } from 'node:sqlite';
import { expect, test } from 'vitest';
import { diskFaultOf, judgeFreeSpace } from '../../../adapters/store/disk.ts';
import { MIB } from '../../../src/core/basics/byte-units.ts';

test.each([
  [199, 8000, 'error'],
  [200, 8000, 'warning'],
  [799, 8000, 'warning'],
  [800, 8000, undefined],
  [1024, 500_000, undefined],
])('with %i of %i MiB free, the alert about the disk is %s', (bavail, blocks, severity) => {
  expect(judgeFreeSpace('/data', { bavail, blocks, bsize: MIB }).alert?.severity).toBe(severity);
});

test.each([
  ['create table big (a)', 'database or disk is full'],
  ['select nonsense', undefined],
])('in a full database, the fault of the disk after "%s" is %s', async (statement, fault) => {
  const db = new DatabaseSync(':memory:');
  db.exec('pragma max_page_count = 1');
  const run = async () => db.exec(statement);
  expect(
    await run().then(
      () => 'it worked',
      (error) => diskFaultOf(error)?.why,
    ),
  ).toBe(fault);
  db.close();
});

test.each([
  ['a full SQLite', { errcode: 13, code: 'ERR_SQLITE_ERROR' }, 'full or read-only'],
  ['a failed write of SQLite', { errcode: 778, code: 'ERR_SQLITE_ERROR' }, 'full or read-only'],
  ['a full PostgreSQL', { code: '53100' }, 'full or read-only'],
  ['a damaged page of SQLite', { errcode: 11, code: 'ERR_SQLITE_ERROR' }, 'bascule restore'],
  ['a damaged index of SQLite', { errcode: 779, code: 'ERR_SQLITE_ERROR' }, 'bascule restore'],
  ['a damaged header of SQLite', { errcode: 26, code: 'ERR_SQLITE_ERROR' }, 'bascule restore'],
  ['a damaged page of PostgreSQL', { code: 'XX001' }, 'bascule restore'],
])('%s gets the advice that fits it', (_name, codes, advice) => {
  const cause = Object.assign(new Error('words of the database'), codes);
  const fault = diskFaultOf(new Error('not saved', { cause }));
  expect(fault).toEqual({ why: 'words of the database', next: expect.stringContaining(advice) });
});
