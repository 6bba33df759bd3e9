import { expect, test } from 'vitest';
import { backup, backupJob } from '../../../support/commands/fake-cluster-reader.ts';
import { backedUp, restoring } from './sample-backups.ts';

test('ct restore takes a number without backups, and says which backup job will take the copy', async () => {
  const world = backedUp();
  world.backups.push(backup(100, 900));
  world.backupJobs = [backupJob('nightly', [], { all: true }), backupJob('weekly', [103])];
  const plan = await restoring({}, world);
  expect(plan.intent).toMatchObject({ vmid: 101 });
  expect(plan.observations.at(-1)).toEqual({ label: 'Also backed up by', value: 'nightly' });
});
