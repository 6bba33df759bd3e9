import { expect, test } from 'vitest';
import { lastNightOf } from '../../../adapters/simulator/cluster/demo-past.ts';
import { SITE_WORLDS } from '../../../adapters/simulator/index.ts';
import { letTimePass } from '../../support/fakes/small-site.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

async function openSite() {
  const simulator = { world: structuredClone(SITE_WORLDS.homelab()), speed: 0 };
  const world = await openTestWorld({ watch: true, automations: [], simulator, cluster: { house: {} } });
  const cluster = world.simulator.world;
  world.simulator.backups.addRunOfEachJob(lastNightOf(cluster));
  await letTimePass(world, 4, 2);
  return {
    world,
    cluster,
    alerts: () => world.store.incidents({ states: ['open'] }),
    async answerTo(command: string): Promise<string> {
      const before = world.alice.sees().length;
      await world.alice.says(command);
      await expect.poll(() => world.alice.sees().length).toBeGreaterThan(before);
      return world.alice.sees()[before]!;
    },
  };
}

test('accepting the mount points that are in no backup covers only those on the card', async () => {
  const { world, alerts, answerTo } = await openSite();
  const addMount = async (key: string) => {
    world.guest(103)!.config[key] = `local-lvm:vm-103-disk-${key.at(-1)}1,mp=/srv/${key},size=8G`;
    await letTimePass(world, 61, 61);
    await letTimePass(world, 2);
  };
  const ticks = async () =>
    [await answerTo('cluster status'), await answerTo('backup list')].map((text) => text.startsWith('✅'));
  await addMount('mp0');
  const [alert] = await alerts();
  expect([alert?.key, await ticks()]).toEqual(['backup-mounts', [false, false]]);

  await world.alice.says(`alert silence id:${alert?.id} reason:cache`);
  await world.alice.runsIt('cache');
  await world.becomes('done');
  await letTimePass(world, 2);
  expect(await ticks()).toEqual([true, true]);

  await addMount('mp1');
  expect(await ticks()).toEqual([false, false]);
});

test('a storage that is enabled only while its job runs raises nothing until a night is missed', async () => {
  const { world, cluster, alerts, answerTo } = await openSite();
  const [job] = cluster.state.backupJobs.values();
  const storage = cluster.state.storages.get(job!.storage)!;
  storage.isDisabled = true;
  await letTimePass(world, 14 * 60, 7 * 60);
  for (const command of [
    'backup list',
    'backup list 103',
    'show 103',
    'restore 103',
    'file versions 103 /etc/hostname',
  ]) {
    const answer = await answerTo(command);
    expect(answer).toContain(storage.id);
    expect(answer).not.toMatch(/no backup (was )?found|none found|overdue/i);
  }

  // The bot does not look between the two switches, so only the task's log shows this backup.
  storage.isDisabled = false;
  const upid = world.simulator.backupJobs.run(job!, 'pve');
  await expect.poll(() => world.simulator.tasks.find(upid)?.endtime).toBeDefined();
  storage.isDisabled = true;
  await letTimePass(world, 2);
  await letTimePass(world, 24 * 60, 8 * 60);
  expect(await alerts()).toEqual([]);

  await letTimePass(world, 6 * 60, 3 * 60);
  await world.alice.reads('Backup TOO OLD', 'is disabled');
});
