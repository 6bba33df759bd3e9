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
  expect(await run().then(() => 'it worked', diskFaultOf)).toBe(fault);
  db.close();
});
