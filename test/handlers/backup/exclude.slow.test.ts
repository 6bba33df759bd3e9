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

test('a destroyed guest is taken out of the job that still lists it', async () => {
  const world = await openTestWorld({ ssh: true });
  const jobs = world.simulator.world.state.backupJobs;
  const [first] = jobs.values();
  jobs.clear();
  jobs.set('nightly', { ...first!, id: 'nightly', vmid: '103,999' });
  jobs.set('weekly', { ...first!, id: 'weekly', vmid: 'all' });
  await world.alice.says('backup exclude 999');
  await world.oscar.clicks('Approve', 'take destroyed guest 999 out of backup job nightly');
  await world.becomes('done', 'backup exclude');
  expect([...jobs.values()].map(({ vmid }) => vmid)).toEqual(['103', 'all']);
  expect(jobs.get('weekly')?.exclude).toBeUndefined();
});
