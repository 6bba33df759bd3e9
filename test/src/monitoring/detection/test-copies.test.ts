import { expect, test } from 'vitest';
import type { GuestBackup } from '../../../../src/core/pve/vzdump-log.ts';
import { runWithoutCopies, withoutTestCopies } from '../../../../src/monitoring/detection/test-copies.ts';

const copy = { vmid: 101, node: 'pve', from: 100 };

// biome-ignore format: this is a table
test.each([
  ['is hidden while its test runs', copy, '/cluster/resources', [100]],
  ['also among the guests without a job', copy, '/cluster/backup-info/not-backed-up', [100]],
  ['and in an answer from before its removal', { ...copy, until: 201 }, '/cluster/resources', [100]],
  ['is visible once its test has left it behind', { ...copy, until: 200 }, '/cluster/resources', [100, 101]],
  ['hides no guest of another node', { ...copy, node: 'other' }, '/cluster/resources', [100, 101]],
])('a copy %s', (_, known, endpoint, listed) => {
  const data = [100, 101].map((vmid) => ({ vmid, node: 'pve' }));
  const seen = withoutTestCopies([known], { cluster: 'off', at: 200, via: 'pve', endpoint, status: 200, data });
  expect(seen.data).toEqual(listed.map((vmid) => ({ vmid, node: 'pve' })));
});

// biome-ignore format: this is a table
test.each<[string, GuestBackup['result'][], string, boolean, string]>([
  ['has worked if only the copy failed', ['ok', 'failed'], 'job errors', true, 'OK'],
  ['has failed if a guest failed too', ['failed', 'failed'], 'job errors', true, 'job errors'],
  ['or if a part of its log is unread', ['ok', 'failed'], 'job errors', false, 'job errors'],
  ['or for another cause than the copy', ['ok', 'ok'], 'job errors', true, 'job errors'],
  ['or if it was stopped', ['ok', 'failed'], 'interrupted by signal', true, 'interrupted by signal'],
])('a job that meets a copy %s', (_, results, exit, isWhole, judged) => {
  const guests = results.map((result, index) => ({ vmid: 100 + index, result, bytes: null, archive: null }));
  const log = { guests, pruned: 0, warnings: [], protected: false, errors: [] };
  expect(runWithoutCopies(log, exit, [copy], isWhole)).toMatchObject({ exit: judged, log: { guests: [{ vmid: 100 }] } });
});
