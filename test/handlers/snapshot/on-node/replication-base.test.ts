import { expect, test } from 'vitest';
import { planOf, refusalOf } from '../../../support/commands/call-command.ts';
import { fourNodes } from '../../../support/commands/fake-cluster-reader.ts';
import { fakeNodes, zfsOf, zfsSnapshot } from '../../../support/commands/fake-nodes.ts';

test('after a rollback the snapshot that replication goes on from is not deleted, as the node shows', async () => {
  const without = fakeNodes(['ovh1'], { zfsSnapshots: async () => zfsOf([zfsSnapshot('before-upgrade', 5)]) });
  const wanted = { vmid: '103', snapshot: 'before-upgrade' };
  const refusal = await refusalOf('snapshot delete', wanted, fourNodes(), { nodes: without });
  expect(refusal.why).toBe('Replication 103-0 has not run since the last rollback and may need it');
  const base = zfsSnapshot('__replicate_103-0_1794747600__', 0.05, { hidden: true });
  const synced = fakeNodes(['ovh1'], { zfsSnapshots: async () => zfsOf([zfsSnapshot('before-upgrade', 5), base]) });
  expect((await planOf('snapshot delete', wanted, fourNodes(), { nodes: synced })).steps).toHaveLength(1);
});
