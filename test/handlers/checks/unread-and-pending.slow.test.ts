import { afterEach, expect, test } from 'vitest';
import { openWorld, type World } from '../../support/fakes/bot-world.ts';

/** What changes between the approval and the run asks again only if something was found. */

let world: World;
afterEach(() => world.close());

function switchBackups(isOn: boolean): void {
  world.simulator.world.state.storages.get('backups')!.offline = !isOn;
}

test('a backup storage that comes and goes is named, and voids an approval only by what it holds', async () => {
  world = await openWorld({ ssh: true, automations: [] });
  const create = async (hostname: string, ...reads: string[]) => {
    await world.oscar.says(`ct create hostname:${hostname} node:ovh1 start:no`);
    await world.nina.seesRequest(hostname, ...reads);
  };
  for (const [hostname, answersAtFirst] of [
    ['first', true],
    ['second', false],
  ] as const) {
    switchBackups(answersAtFirst);
    await create(hostname);
    switchBackups(!answersAtFirst);
    await world.nina.clicks('Approve', hostname);
    await world.oscar.reads('Created', hostname);
  }

  switchBackups(false);
  await create('third', '⚠️ Not readable: storage backups');
  const vmid = (await world.request('ct create')).plan.target.vmid!;
  const backup = { storage: 'backups', content: 'backup', format: 'tar.zst', size: 1, used: 1, ctime: 1e9 } as const;
  const volid = `backups:backup/vzdump-lxc-${vmid}-2001_09_09-01_46_40.tar.zst`;
  world.simulator.world.volumes.push({ ...backup, volid, vmid });
  switchBackups(true);
  await world.nina.clicks('Approve', 'third');
  await world.oscar.reads('nothing changed', `The number ${vmid} was another guest's`);
  expect(world.guest(vmid)).toBeUndefined();
});

test('a reboot shows what is pending, and asks again for what was added after the approval', async () => {
  world = await openWorld({ ssh: true, automations: [] });
  const guest = world.guest(200)!;
  guest.pending = { cores: 3 };
  await world.oscar.says('vm reboot 200');
  await world.nina.seesRequest('pending settings of VM 200', '→ 3');
  guest.pending = { cores: 3, cpu: 'host' };
  await world.nina.clicks('Approve', 'pending');
  await world.nina.reads('Asked again', 'cpu ');
  expect(world.writes()).toEqual([]);
  await world.nina.clicks('Approve', 'Asked again');
  await world.becomes('done', 'vm reboot');
  expect(guest.config).toMatchObject({ cores: 3, cpu: 'host' });
});

test('a drain asks for the pending settings only of a guest that has some', async () => {
  world = await openWorld({ ssh: true, automations: [] });
  world.guest(104)!.pending = { features: 'nesting=1,keyctl=1' };
  const before = world.simulator.requests.length;
  await world.alice.says('node drain ovh2');
  await world.alice.seesRequest('pending settings of CT 104 mongodb: features');
  const paths = world.simulator.requests.slice(before).map(({ path }) => path);
  expect(paths.filter((path) => path.endsWith('/pending'))).toEqual([expect.stringContaining('/104/')]);
});
