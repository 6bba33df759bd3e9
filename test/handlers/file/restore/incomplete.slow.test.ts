import { expect, test } from 'vitest';
import { answerTo } from '../../../support/fakes/file-requests.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';

test('a backup that skipped a folder is marked, and the parent of that folder replaces nothing', async () => {
  const world = await openTestWorld({ ssh: true, watch: true, simulator: { pbs: true } });
  const { backups } = world.simulator;
  await world.polls();
  backups.skipFolders(103, ['etc/nginx']);
  await world.oscar.says('backup run vmid:103 storage:pbs');
  await world.oscar.runsIt('103 ');
  await world.oscar.reads('with WARNINGS');
  world.clock.passes(60_000);
  await world.polls();
  await world.polls();

  await world.oscar.says('backup list 103');
  await world.oscar.reads('3 backups', 'incomplete: files were skipped');
  const { volid } = backups.of(103).find(({ skipped }) => skipped)!;
  const restore = `file restore 103 /etc from:${volid}`;
  expect(await answerTo(world, `${restore} overwrite:yes`)).toMatch(/was not restored.*"nginx" could not be read/s);
  await world.oscar.says(restore);
  await world.oscar.reads('save a copy of /etc', '"nginx" could not be read');
});
