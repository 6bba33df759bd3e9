import { expect, test } from 'vitest';
import { openQuietWorld } from './quiet-world.ts';

test('a drain names the guests whose only backup job is bound to that node', async () => {
  const world = await openQuietWorld();
  Object.assign(world.simulator.world.state.backupJobs.get('backup-nightly')!, { vmid: 'all', node: 'ovh2' });
  await world.oscar.says('node drain ovh2');
  const card = await world.oscar.reads('CT 103 nutrition, CT 104 mongodb', 'have no backup job');
  expect(card.match(/job backup-nightly only takes guests on ovh2/g)).toHaveLength(1);
});
