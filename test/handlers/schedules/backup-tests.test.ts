import { expect, test } from 'vitest';
import { OPS } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

test('backup-tests tests a different guest each night, and the daily report has the results', async () => {
  const world = await openTestWorld({ cluster: { alerts: [{ slack: OPS }] } });
  const file = { storage: 'backups', content: 'backup', format: 'tar.zst', size: 9e8, used: 9e8 } as const;
  const ctime = Math.floor(world.clock.now() / 1000) - 3600;
  for (const vmid of [110, 120])
    world.simulator.world.volumes.push({ ...file, vmid, volid: `backups:backup/vzdump-lxc-${vmid}-x.tar.zst`, ctime });
  // 120 is an OCI container with a working folder, so its backup is only unpacked.
  world.guest(120)!.config['lxc'] = 'lxc.init.cwd: /app';
  await world.polls();
  await world.bot.incidents.tick();
  for (const proven of ['110', '120']) {
    await world.runs('backup-tests');
    expect(await world.becomes('done', 'backup test')).toMatchObject({ plan: { target: { id: proven } } });
  }
  const restored = world.simulator.effects.all.filter(({ kind }) => kind === 'restore');
  expect(restored).toHaveLength(2);
  expect(world.simulator.effects.all.filter(({ kind }) => kind === 'start')).toHaveLength(1);
  world.clock.passes(25 * 3_600_000);
  await world.polls();
  await world.bot.incidents.tick();
  expect(await world.oscar.reads('Daily report', 'Backup tests')).toMatch(
    /Backup tests: 110 metabase boots, services not checked \(.*\), 120 staging unpacks, no start tried/,
  );
});
