import { readFileSync } from 'node:fs';
import { beforeEach, expect, test } from 'vitest';
import { backupTests } from '../../../handlers/schedules/backup-tests.ts';
import type { World } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';
import { openTempFolder } from '../../support/temp-folder.ts';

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

test('the manual’s policy keeps a tagged guest out of the tests, and the next guest is tested', async () => {
  const manual = readFileSync(new URL('../../../docs/backups.md', import.meta.url), 'utf8');
  const { folder, put } = openTempFolder();
  put('site.cedar', /```cedar\n(.*?)```/s.exec(manual)?.[1] ?? '');
  const config = { automations: { 'backup-tests': { enabled: false } }, policy: { directory: folder } };
  const site = await openTestWorld({ watch: true, automations: [backupTests], config });
  for (const vmid of [115, 120]) site.simulator.backups.add(vmid, { storage: 'backups' });
  site.guest(115)!.config['tags'] = 'no-test';
  await site.runs('backup-tests');
  expect((await site.becomes('done', 'backup test')).plan.target.id).toBe('120');
});
