import { expect, test } from 'vitest';
import { answerWithoutTestCopies } from '../../../../src/monitoring/detection/test-copies.ts';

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
  const seen = answerWithoutTestCopies([known], { cluster: 'off', at: 200, via: 'pve', endpoint, status: 200, data });
  expect(seen.data).toEqual(listed.map((vmid) => ({ vmid, node: 'pve' })));
});
