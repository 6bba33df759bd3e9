import { expect, test } from 'vitest';
import { GIB } from '../../../src/core/basics/byte-units.ts';
import type { World } from '../../support/fakes/bot-world.ts';
import { type Guest, openWithGuests } from './several-guests-world.ts';

const BIG_VM: Guest = { kind: 'qemu', config: { memory: 8192 } };
const BIG_CT: Guest = { config: { memory: 8192 } };
const nodesOf = (world: World, ...vmids: number[]) => vmids.map((vmid) => world.guest(vmid)?.node);

test.each<[string, Guest, string]>([
  ['migrate a,b ovh2', BIG_VM, 'Together the guests need 16 GiB of memory, and ovh2 has 14 GiB free'],
  ['migrate a,b ovh2', { disk: 500 }, 'of space, and local-zfs of ovh2 has 860 GiB free'],
  ['resize a,b memory:10G', {}, 'Together the guests need 20 GiB of memory, and ovh1 has 16 GiB in all'],
  ['resize a,b disk:+450G', {}, 'Together the guests need 900 GiB of space, and local-zfs of ovh1'],
])('%s is refused for the second guest: %j', async (line, guest, why) => {
  const { world, ask } = await openWithGuests([guest, guest]);
  expect(await ask(line, '1 of 2 guests would be refused')).toContain(why);
  await world.oscar.reads('302 b: ');
});

test.each<[string, Guest, string]>([
  ['start a,b', { ...BIG_VM, running: false }, 'may use 16 GiB of memory, and ovh1 has 14 GiB free'],
  ['resize a,b memory:8G', {}, 'of memory, and ovh1 has'],
  ['replication add a,b ovh2', { disk: 500 }, 'of space, and local-zfs of ovh2 has 860 GiB free'],
])('%s warns once about the sum', async (line, guest, says) => {
  const { ask } = await openWithGuests([guest, guest]);
  expect((await ask(line, says)).split('Together the guests')).toHaveLength(2);
});

test('backups from different nodes are added up on the storage that they share', async () => {
  const { world, ask } = await openWithGuests([{}, { node: 'ovh2' }]);
  await ask('backup run a,b storage:backups', 'back up 2 guests to backups');
  await world.oscar.runsIt();
  await world.becomes('done');
  for (const volume of world.simulator.world.volumes) if (volume.volid.startsWith('backups:')) volume.size = 3000 * GIB;
  await ask('backup run a,b storage:backups', 'Refused: 302 b: Together', 'storage backups has');
});

test('the memory that the first move takes is no new danger for the second', async () => {
  const { world, ask, approve } = await openWithGuests([BIG_CT, { config: { memory: 13_000 } }]);
  await ask('migrate a,b ovh2', 'move 2 guests from ovh1 to ovh2', 'Together the guests may use');
  await approve();
  expect(nodesOf(world, 301, 302)).toEqual(['ovh2', 'ovh2']);
});

test('without a target, guests go where there is still room after those before them', async () => {
  const { world, ask, approve } = await openWithGuests([BIG_VM, BIG_VM, BIG_VM, BIG_VM]);
  await ask('migrate a,b,c,d', '1 of 4 guests would be refused', '304 d: Together');
  await ask('migrate a,b,c', 'move 3 guests from ovh1');
  await approve();
  expect(nodesOf(world, 301, 302, 303)).toEqual(['ovh2', 'ovh3', 'ovh4']);
});
