import { expect, test } from 'vitest';
import { openTestWorld } from '../../support/fakes/test-world.ts';

test('a node takes a guest out of a list and out of a job for all, and the other guests stay', async () => {
  const world = await openTestWorld({ ssh: true });
  const jobs = world.simulator.world.state.backupJobs;
  const [first] = jobs.values();
  jobs.clear();
  jobs.set('nightly', { ...first!, id: 'nightly', vmid: '103,110,117' });
  jobs.set('weekly', { ...first!, id: 'weekly', vmid: 'all' });
  await world.alice.says('backup exclude metabase reason:scratch');
  await world.oscar.clicks('Approve', 'take CT 110 metabase out of backup jobs nightly and weekly');
  await world.becomes('done', 'backup exclude');
  expect([...jobs.values()]).toMatchObject([{ vmid: '103,117' }, { vmid: 'all', exclude: '110' }]);
  expect(world.guest(110)?.config).toMatchObject({
    tags: expect.stringContaining('except-backup'),
    description: expect.stringContaining('except-backup: scratch'),
  });
});
