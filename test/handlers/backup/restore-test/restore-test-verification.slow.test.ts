import { expect, test } from 'vitest';
import { OPS } from '../../../support/fakes/bot-world.ts';
import { container, MINUTE, openSite, passes, runsEnd } from './site.ts';

test('a failed verification outlives its backup also without pbs:, until the button of its alert proves a newer one', async () => {
  const world = await openSite([container(105, 'wiki')]);
  const { alice, simulator, slack } = world;
  const waitsForListing = async () => {
    for (const minutes of [70, 11, 1, 1]) await passes(world, minutes * MINUTE);
  };
  const failed = simulator.backups.of(105)[0]!;
  const began = Math.floor(world.clock.now() / 1000).toString(16);
  const upid = `UPID:pbs:00000001:00000001:00000001:${began.toUpperCase()}:verify:main:root@pam:`;
  failed.verification = { state: 'failed', upid };
  await waitsForListing();

  simulator.backups.addRunOfEachJob(Math.floor(world.clock.now() / 1000));
  simulator.world.dropVolume(failed.volid, 'pve');
  await waitsForListing();
  await alice.says('backup list');
  expect(await alice.reads('cluster', 'wiki', 'Backup')).not.toMatch(/^✅/);
  expect(
    slack
      .messages(OPS)
      .map((post) => slack.visibleText(post))
      .join(),
  ).toContain('Test the backup of 105');

  await alice.clicks('Test the backup of 105', 'No USABLE backup');
  await alice.runsIt('Run it');
  await world.becomes('done', 'backup test');
  await runsEnd(world);
  await waitsForListing();
  expect(await world.store.incidents({ states: ['open'] })).toEqual([]);
});
