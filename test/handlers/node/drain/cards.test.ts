import { expect, test } from 'vitest';
import { goldenPlan, planOf } from '../../../support/commands/call-command.ts';
import { fourNodes } from '../../../support/commands/fake-cluster-reader.ts';

const ceph = { whole: true, agreeing: ['ovh1', 'ovh2', 'ovh3'], monitors: 3, disksOn: [], pools: [] };

test.each([
  ['is healthy', [], 'Empty, safe to switch off: ovh4'],
  ['has no manager', ['MGR_DOWN'], 'Empty, but Ceph may NEED it: ovh4'],
])('the result of a drain where Ceph %s', async (_, doubts, title) => {
  const plan = await planOf('node drain', { node: 'ovh4' }, { ...fourNodes(), ceph: { ...ceph, doubts } as never });
  expect(JSON.parse(goldenPlan('node drain', plan).text).result.title).toBe(title);
});
