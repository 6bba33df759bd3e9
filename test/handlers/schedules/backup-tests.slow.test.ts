import { beforeEach, expect, test } from 'vitest';
import { backupTests } from '../../../handlers/schedules/backup-tests.ts';
import type { World } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

let world: World;
beforeEach(async () => {
  const config = { automations: { 'backup-tests': { enabled: false } } };
  world = await openTestWorld({ watch: true, automations: [backupTests], config });
});

const asked = (pattern: RegExp) => world.simulator.requests.filter(({ path }) => pattern.test(path));

test('among hundreds of guests the one with a backup is tested and no other is read, though no address is free', async () => {
  const { state, volumes } = world.simulator.world;
  for (let vmid = 100; vmid <= 300; vmid++)
    if (!state.guests.has(vmid))
      state.guests.set(vmid, { ...structuredClone(state.guests.get(120)!), vmid, running: false });
  const file = { storage: 'backups', content: 'backup', format: 'tar.zst', size: 9e8, used: 9e8 } as const;
  const ctime = Math.floor(world.clock.now() / 1000) - 3600;
  volumes.push({ ...file, vmid: 120, volid: 'backups:backup/vzdump-lxc-120-x.tar.zst', ctime });
  await world.runs('backup-tests');
  const { plan } = await world.becomes('done', 'backup test');
  expect(plan).toMatchObject({ target: { id: '120' }, intent: { vmid: 301, address: null, network: false } });
  expect(asked(/\/lxc\/(?!120|301)\d/)).toEqual([]);
});

test('the search for a backup does not ask every node about a storage that they share', async () => {
  await world.oscar.says('backup test 120');
  await world.oscar.reads('has no backup of CT 120');
  expect(asked(/\/storage\/backups\/content/)).toHaveLength(2);
});
