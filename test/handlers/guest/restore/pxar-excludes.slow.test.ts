import { mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { openTestWorld } from '../../../support/fakes/test-world.ts';
import { overwrite } from './overwrite-world.ts';

test('a container is overwritten only once its .pxarexclude no longer keeps data out of the safety backup', async () => {
  const world = await openTestWorld({ ssh: true, simulator: { pbs: true } });
  const { simulator } = world;
  for (const job of simulator.world.state.backupJobs.values()) job.storage = 'pbs';
  simulator.backups.add(120).verification = { state: 'ok', upid: 'UPID:pbs:1:1:1:67000000:verify:main:root@pam:' };
  const srv = `${simulator.files(120)}/srv`;
  mkdirSync(`${srv}/photos`, { recursive: true });
  writeFileSync(`${srv}/photos/a.jpg`, 'the only copy');
  writeFileSync(`${srv}/.pxarexclude`, '# too large\n/photos\n');

  await world.alice.says('restore 120 overwrite:yes');
  await world.alice.reads('was not restored', 'keeps /srv/photos out of the safety backup', 'rename /srv/.pxarexclude');
  renameSync(`${srv}/.pxarexclude`, `${srv}/pxarexclude.off`);
  await overwrite(world, 120);
  expect(await world.alice.reads('Restored: 120')).not.toContain('.pxarexclude');
});
