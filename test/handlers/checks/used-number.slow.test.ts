import { expect, test } from 'vitest';
import type { World } from '../../support/fakes/bot-world.ts';
import { addBackups, openQuietWorld } from './quiet-world.ts';

test('the number of a destroyed guest is passed over, and asked for by name it is approved as a deletion', async () => {
  const world = await openQuietWorld();
  addBackups(world, 100, [3]);
  await world.oscar.says('ct create hostname:shop node:ovh1');
  await world.oscar.reads('create CT 105 shop');
  await world.alice.says('ct create hostname:other node:ovh1 vmid:100');
  const card = await world.alice.reads('create CT 100 other', "The number 100 was another guest's");
  expect(card).toContain('will delete 1 backup of the earlier guest 100');
  expect((await world.request('ct create')).risk).toBe('destructive');
});

function switchBackups(world: World, isOn: boolean): void {
  world.simulator.world.state.storages.get('backups')!.offline = !isOn;
}

test('a backup storage that comes and goes is named, and voids an approval only by what it holds', async () => {
  const world = await openQuietWorld();
  const create = async (hostname: string, ...reads: string[]) => {
    await world.oscar.says(`ct create hostname:${hostname} node:ovh1 start:no`);
    await world.nina.seesRequest(hostname, ...reads);
  };
  for (const [hostname, answersAtFirst] of [
    ['first', true],
    ['second', false],
  ] as const) {
    switchBackups(world, answersAtFirst);
    await create(hostname);
    switchBackups(world, !answersAtFirst);
    await world.nina.clicks('Approve', hostname);
    await world.oscar.reads('Created', hostname);
  }

  switchBackups(world, false);
  await create('third', '⚠️ Not readable: storage backups');
  const vmid = (await world.request('ct create')).plan.target.vmid!;
  const backup = { storage: 'backups', content: 'backup', format: 'tar.zst', size: 1, used: 1, ctime: 1e9 } as const;
  const volid = `backups:backup/vzdump-lxc-${vmid}-2001_09_09-01_46_40.tar.zst`;
  world.simulator.world.volumes.push({ ...backup, volid, vmid });
  switchBackups(world, true);
  await world.nina.clicks('Approve', 'third');
  await world.oscar.reads('nothing changed', `The number ${vmid} was another guest's`);
  expect(world.guest(vmid)).toBeUndefined();
});
