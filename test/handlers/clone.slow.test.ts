import { expect, test } from 'vitest';
import { expectPlan, type Row, typed } from '../support/commands/command-cases.ts';
import { nodesAllowing } from '../support/commands/fake-nodes.ts';
import { readyToClone } from '../support/commands/normal-cases.ts';
import { around, guest, type Scenario, storage, underHa } from '../support/commands/scenario.ts';
import type { World } from '../support/fakes/bot-world.ts';
import { openTestWorld } from '../support/fakes/test-world.ts';
import { setting } from './guest/set/cases.ts';

async function approve(world: World, line: string, title = 'clone') {
  await world.oscar.says(line);
  await world.nina.clicks('Approve', title);
}

function leftovers(world: World, original: number) {
  const { lock, snapshots } = world.guest(original)!;
  const disks = world.simulator.world.volumes.filter(({ vmid }) => vmid === 100);
  return [world.guest(100), lock, ...disks, ...snapshots.filter(({ name }) => /^clone/.test(name))].filter(Boolean);
}

test('a running container is cloned from a snapshot, with tags and pool, stopped and disconnected until network:yes', async () => {
  const world = await openTestWorld({ pve: '8.4' });
  world.guest(117)!.config['onboot'] = 1;
  const original = structuredClone(world.guest(117));
  await approve(world, 'clone wiki wiki-test');
  await world.oscar.reads('Cloned CT 117 wiki: 100 wiki-test is stopped', 'network:yes');
  expect(world.guest(117)).toEqual(original);
  expect(JSON.stringify((await world.request()).plan.guests)).toMatch(/ct.restore.*ct.create/);
  expect(world.guest(100)).toMatchObject({ running: false, config: { onboot: 0, protection: 0, tags: 'web' } });
  expect(world.simulator.world.state.pools.get('web')?.vms).toContain(100);
  const card = String(world.guest(100)?.config['net0']);
  expect(card).toContain('ip=10.1.0.100/24,link_down=1');
  await approve(world, 'set wiki-test network:yes', 'wiki-test');
  await world.becomes('done', 'set');
  expect(world.guest(100)?.config['net0']).toBe(card.replace(',link_down=1', ''));
});

test('a failed clone says only once that it failed', async () => {
  const world = await openTestWorld({ ssh: true });
  world.simulator.onTask({ type: 'qmclone' }, { fail: 'out of space', stage: 'copying' });
  await approve(world, 'clone 200 trial');
  const { note } = await world.becomes('failed');
  expect(note).toContain('failed: out of space');
  expect(note).not.toContain('clone failed');
});

test('a killed clone of a container says how to free the original and remove the copy', async () => {
  const world = await openTestWorld();
  world.simulator.onTask({ type: 'vzclone' }, { kill: true, stage: 'copying' });
  await approve(world, 'clone 117 trial');
  const left = (await world.becomes('failed')).left.join('\n');
  expect(left).toMatch(/pct unlock 117.*pct destroy 100.*pct delsnapshot 117 clone-100/s);
});

test('the clone of a VM gets DHCP, keeps only its owner of the notes, and is warned of its address only when it is connected', async () => {
  const world = await openTestWorld();
  const owner = 'SSH keys of oscar (GitHub oscar-hub)';
  Object.assign(world.guest(200)!.config, {
    onboot: 1,
    ipconfig0: 'ip=10.1.0.200/24',
    description: `hunter2\n${owner}`,
  });
  world.guest(200)!.config['net1'] = 'virtio=BC:24:11:00:02:01,bridge=vmbr0';
  await approve(world, 'qm clone 200 210 --full --name trial');
  expect(JSON.stringify(await world.becomes('done'))).not.toContain('hunter2');
  await world.oscar.reads('Cloned', 'sets the copy to DHCP', 'repeat it with card:net1');
  const { config } = world.guest(210)!;
  expect(config).toMatchObject({ name: 'trial', ipconfig0: 'ip=dhcp', net0: expect.stringContaining('link_down=1') });
  expect(config['description']).toContain(owner);
  expect(config['description']).not.toContain('hunter2');
  expect(Number(config['onboot'])).toBe(0);
  await world.oscar.says('set trial network:yes');
  await world.nina.clicks('Approve', 'may use its original’s address');
  await world.becomes('done', 'set');
  await world.oscar.says('start trial');
  expect((await world.becomes('waiting', 'vm start')).plan.risks).toEqual([]);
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
  const world = await openTestWorld({ ssh: vmid === 200 });
  breakIt(world.simulator);
  await approve(world, `clone ${vmid} trial`);
  expect((await world.becomes('failed')).left).toEqual([]);
  expect(leftovers(world, vmid)).toEqual([]);
});

test('a bot that was away for hours still disconnects the copy and deletes the snapshot', async () => {
  const world = await openTestWorld();
  world.tasks.hold(() => world.guest(100)?.lock === 'create');
  await approve(world, 'clone 117 trial');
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
  const world = await openTestWorld();
  world.guest(115)!.template = true;
  await approve(world, 'pct clone 115 302');
  expect((await world.becomes('done')).plan.steps.map(({ name }) => name)).toEqual(['clone', 'network']);
  expect(world.guest(302)).toMatchObject({ template: false, config: { hostname: 'matomo-302' } });
  expect(world.guest(302)?.config['net0']).not.toContain('ip=');
});

const ready = (scenario: Scenario) => readyToClone(103, 'name=eth0,bridge=vmbr0')(scenario.world);
const hooked = setting('hookscript', 'local:snippets/a.sh');

// biome-ignore format: this is a table
test.each<Row>([
  ['is a full copy without HA or replication', { sent: [{}, { full: 1 }, { protection: '0' }, {}] }, underHa(103)],
  ['takes another storage', { sent: [{}, { storage: 'tank' }, {}, {}] }, storage('tank'), typed({ storage: 'tank' })],
  ['names what the copy keeps of the node', { risks: [{ says: /keeps hookscript, lxc.cap.drop/ }] }, hooked, guest(103, { rawLines: [{ key: 'lxc.cap.drop', value: '' }] })],
  ['removes the hook script over SSH', { steps: [{}, {}, {}, { name: 'detach' }, {}], dangers: [] }, hooked, around({ nodes: nodesAllowing('ct.detach') })],
  ['removes a device over SSH', { steps: [{}, {}, {}, { name: 'detach' }, {}], dangers: [] }, setting('dev0', '/dev/ttyUSB0'), around({ nodes: nodesAllowing('ct.detach') })],
])('a clone %s', (_name, expected, ...given) => expectPlan('clone', expected, typed({ vmid: '103' }), ready, ...given));
