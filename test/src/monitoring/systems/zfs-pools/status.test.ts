import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { describeScanProgress } from '../../../../../src/monitoring/systems/zfs-pools/status.ts';
import { StorageDriver } from '../storage-driver.ts';
import { pool, resilver } from './sample-answers.ts';

/** Made from pve-storage's API2/Disks/ZFS.pm and the texts of OpenZFS's zpool status; scrubs are recorded ones. */

const recordings = new URL('../../../../fixtures/recordings/programs/zfs/', import.meta.url);

test.each([
  ['3.00% done, 1 days 02:00:00 to go', 'Resilver: 3 % done, about 1 d 2 h left.'],
  ['0.00% done, no estimated completion time', 'Resilver: 0 % done, time left unknown.'],
  ['in other words', 'Resilver: time left unknown.'],
])('a resilver "%s" is read as far as it goes', (rest, words) =>
  expect(describeScanProgress(resilver(rest))).toBe(words),
);

test.each([
  ['scrub', 'OK, 1 pool', []],
  ['pool-checksum-errors-mirror', '1 of 1 with ERRORS', ['repaired 7K, and left 0 errors']],
  ['pool-permanent-errors', '1 of 1 DAMAGED', ['repaired 29.0M, and left 123 errors']],
])('the recording %s shows what the scrub found', (file, state, lines) => {
  const text = readFileSync(new URL(`${file}.txt`, recordings), 'utf8');
  const [scan, errors, cksum] = [/scan: (.*)/, /errors: (.*)/, /(\d+)\n\nerrors/].map((one) => one.exec(text)![1]);
  const { report } = new StorageDriver('ZFS', pool('ONLINE', { cksum }, scan, errors));
  expect(report).toMatchObject({ state, lines: lines.map((line) => expect.stringContaining(line)) });
});
