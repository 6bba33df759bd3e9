import { afterEach, expect, test } from 'vitest';
import { GIB } from '../../src/core/basics/byte-units.ts';
import { openWorld, type World } from '../support/fakes/bot-world.ts';

let world: World;
afterEach(() => world.close());

async function approve(line: string, title = 'clone') {
  await world.oscar.says(line);
  await world.nina.clicks('Approve', title);
}

function leftovers(original: number) {
  const { lock, snapshots } = world.guest(original)!;
  const disks = world.simulator.world.volumes.filter(({ vmid }) => vmid === 100);
  return [world.guest(100), lock, ...disks, ...snapshots.filter(({ name }) => /^clone/.test(name))].filter(Boolean);
}

test('a running container is cloned from a temporary snapshot, and its copy is connected with set', async () => {
  world = await openWorld({ pve: '8.4' });
  world.guest(117)!.config['onboot'] = 1;
  const original = structuredClone(world.guest(117));
  await approve('clone wiki wiki-test');
  await world.oscar.reads('Cloned CT 117 wiki: 100 wiki-test is stopped', 'network:yes');
  expect(world.guest(117)).toEqual(original);
  expect(world.guest(100)).toMatchObject({ running: false, config: { onboot: 0, protection: 0, tags: 'web' } });
  expect(world.simulator.world.state.pools.get('web')?.vms).toContain(100);
  const card = String(world.guest(100)?.config['net0']);
  expect(card).toContain('ip=10.1.0.100/24,link_down=1');
  await approve('set wiki-test network:yes', 'wiki-test');
  await world.becomes('done', 'set');
  expect(world.guest(100)?.config['net0']).toBe(card.replace(',link_down=1', ''));
});

test('the copy of a VM loses its fixed address, names its owner, and is known as a copy at its start', async () => {
  world = await openWorld();
  const owner = 'SSH keys of oscar (GitHub oscar-hub)';
  Object.assign(world.guest(200)!.config, { ipconfig0: 'ip=10.1.0.200/24', description: `hunter2\n${owner}` });
  world.guest(200)!.config['net1'] = 'virtio=BC:24:11:00:02:01,bridge=vmbr0';
  await approve('qm clone 200 210 --full --name trial');
  expect(JSON.stringify(await world.becomes('done'))).not.toContain('hunter2');
  await world.oscar.reads('Cloned', 'sets the copy to DHCP', 'repeat it with card:net1');
  const { config } = world.guest(210)!;
  expect(config).toMatchObject({ name: 'trial', ipconfig0: 'ip=dhcp', net0: expect.stringContaining('link_down=1') });
  expect(config['description']).toContain(owner);
  await approve('set trial network:yes', 'trial');
  await world.becomes('done', 'set');
  await world.oscar.says('start trial');
  await world.oscar.reads('Address conflict', 'its original');
});

test('what cannot be cloned is refused before approval', async () => {
  world = await openWorld();
  const { roles, storages } = world.simulator.world.state;
  const refuses = async (line: string, why: string) => {
    await world.oscar.says(line);
    await world.oscar.reads(why);
  };
  for (const [vmid, settings, why] of [
    [120, { mp0: '/srv,mp=/srv' }, 'mp0 is a folder or device of the node'],
    [120, { mp0: 'local:120/vm-120-disk-1.raw,mp=/srv,size=1G' }, 'a storage without snapshots'],
    [200, { scsi1: `local-zfs:vm-200-disk-1,size=${storages.get('local-zfs')!.total / GIB}G` }, 'The copy can take'],
    [200, { hostpci0: '01:00' }, 'a device of its node (hostpci0)'],
    [200, { tpmstate0: 'local-zfs:vm-200-disk-2,size=4M' }, 'TPM state of a running VM'],
  ] as const) {
    Object.assign(world.guest(vmid)!.config, settings);
    await refuses(`clone ${vmid} trial`, why);
  }
  await refuses('clone 117 proxy', 'The name proxy is taken');
  await refuses('pct clone 117 101', 'leave newid: out');
  await refuses('pct clone 117 150 --target ovh2', 'on the same node');
  world.guest(110)!.lock = 'backup';
  await refuses('clone 110 trial', 'locked');
  const role = roles.get('BasculeOperate')!;
  role.privs = role.privs.filter((name) => name !== 'VM.Clone');
  await refuses('clone 117 trial', 'lacks VM.Clone');
  expect(await world.store.requests({ limit: 1 })).toEqual([]);
});

test.each<[string, number, (simulator: World['simulator']) => unknown]>([
  ['its task fails', 117, (pve) => pve.onTask({ type: 'vzclone' }, { fail: 'out of space', stage: 'copying' })],
  [
    'the copy cannot be disconnected',
    117,
    (pve) => pve.failNext({ method: 'PUT', path: /100\/config/ }, { status: 400, reason: 'no' }),
  ],
  ['the task of a VM is killed', 200, (pve) => pve.onTask({ type: 'qmclone' }, { kill: true, stage: 'copying' })],
])('a clone leaves nothing when %s', async (_, vmid, breakIt) => {
  world = await openWorld({ ssh: vmid === 200 });
  breakIt(world.simulator);
  await approve(`clone ${vmid} trial`);
  expect((await world.becomes('failed')).left).toEqual([]);
  expect(leftovers(vmid)).toEqual([]);
});

test('a failed clone says only once that it failed', async () => {
  world = await openWorld({ ssh: true });
  world.simulator.onTask({ type: 'qmclone' }, { fail: 'out of space', stage: 'copying' });
  await approve('clone 200 trial');
  const { note } = await world.becomes('failed');
  expect(note).toContain('failed: out of space');
  expect(note).not.toContain('clone failed');
});

test('a killed clone of a container says how to free the original and remove the copy', async () => {
  world = await openWorld();
  world.simulator.onTask({ type: 'vzclone' }, { kill: true, stage: 'copying' });
  await approve('clone 117 trial');
  const left = (await world.becomes('failed')).left.join('\n');
  expect(left).toMatch(/pct unlock 117.*pct destroy 100.*pct delsnapshot 117 clone-100/s);
});

test('a bot that was away for hours still disconnects the copy and deletes the snapshot', async () => {
  world = await openWorld();
  world.tasks.hold(() => world.guest(100)?.lock === 'create');
  await approve('clone 117 trial');
  await expect.poll(() => world.guest(100)?.lock).toBe('create');
  await world.restart(() => {
    world.clock.passes(3 * 3_600_000);
    world.tasks.release();
  });
  await world.becomes('done');
  expect(world.guest(100)?.config['net0']).toContain('link_down=1');
  expect(world.guest(117)?.snapshots.map(({ name }) => name)).not.toContain('clone-100');
});

test('a template is cloned without a snapshot, also to a number that gives no address', async () => {
  world = await openWorld();
  world.guest(115)!.template = true;
  await approve('pct clone 115 302');
  expect((await world.becomes('done')).plan.steps.map(({ name }) => name)).toEqual(['clone', 'network']);
  expect(world.guest(302)).toMatchObject({ template: false, config: { hostname: 'matomo-302' } });
  expect(world.guest(302)?.config['net0']).not.toContain('ip=');
});
