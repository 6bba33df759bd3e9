import { expect, test } from 'vitest';
import { openTestWorld } from '../../../support/fakes/test-world.ts';

test('where the node does it, the copy loses hook script and devices, and may be started', async () => {
  const world = await openTestWorld({ ssh: true });
  const { simulator } = world;
  Object.assign(world.guest(110)!.config, { hookscript: 'local:snippets/mount-nas.pl', dev0: '/dev/ttyUSB0' });
  const file = { storage: 'backups', vmid: 110, content: 'backup', format: 'tar.zst', size: 9e8, used: 9e8 } as const;
  const ctime = Math.floor(world.clock.now() / 1000) - 3600;
  simulator.world.volumes.push({ ...file, volid: 'backups:backup/vzdump-lxc-110-x.tar.zst', ctime });
  await world.oscar.says('ct restore vmid:110 start:yes');
  await world.nina.clicks('Approve', 'CT 110 metabase');
  const card = await world.oscar.reads('unchanged: 100 metabase-backup-', 'runs');
  expect(card).toContain('Left out, since it belongs to the node: its hook script, dev0');
  expect(simulator.effects.all.map(({ kind }) => kind)).toEqual(['restore', 'config', 'ct.detach', 'start']);
  expect(world.guest(100)!.config).not.toHaveProperty('hookscript');
  expect(world.guest(110)!.config).toHaveProperty('hookscript');
});
