import { expect, test } from 'vitest';
import { openTestWorld } from '../../../support/fakes/test-world.ts';
import { makeBackup } from '../../backup/backups-world.ts';

test('vm restore is what qmrestore leads to', async () => {
  const world = await openTestWorld();
  await world.oscar.says('qmrestore latest 200');
  expect(await world.oscar.reads('VM 200 docker-staging was not restored')).toContain('has no backup');
});

test('a container that was destroyed comes back from its backup, for who may restore it', async () => {
  const world = await openTestWorld();
  await makeBackup(world, 110);
  world.simulator.world.state.guests.delete(110);
  await world.vera.says('backup list 110');
  await world.vera.reads('No guest with the number 110 was found');
  await world.oscar.says('backup list 110');
  await world.oscar.reads('1 backup of CT 110 metabase, which this cluster no longer has', 'ct restore vmid:110');
  await world.oscar.says('ct restore metabase');
  await world.oscar.reads('restore CT 110 metabase', 'This cluster has no CT 110 metabase now');
  await world.nina.clicks('Approve', 'CT 110 metabase');
  await world.oscar.reads('Restored: 100 metabase-backup-', 'is stopped', 'No backup job covers this guest');
  expect(world.guest(100)?.config['net0']).toContain('link_down=1');
  expect(world.guest(110)).toBeUndefined();
});
