import { hostname } from 'node:os';
import { afterEach, expect, test } from 'vitest';
import { demoWorld } from '../../../adapters/simulator/index.ts';
import { GIB } from '../../../src/core/basics/byte-units.ts';
import { APPROVAL_NEEDED } from '../../../src/core/text/common-words.ts';
import { openWorld, type World } from '../../support/fakes/bot-world.ts';

/** What the guests of one request cause together, although each would be fine alone. */

type Spec = ReturnType<typeof demoWorld>;
type Guest = Partial<NonNullable<Spec['guests']>[number]>;

let world: World;
afterEach(() => world.close());

/** The guests are 301 a, 302 b and so on, on ovh1. Every node has 16 GiB of memory, of which it uses 2 itself. */
async function open(guests: readonly Guest[], more: Partial<Spec> = {}, ssh = false) {
  const demo = demoWorld('9.2');
  const spec: Spec = {
    ...demo,
    nodes: demo.nodes.map((node) => ({ ...node, memory: 16 * GIB })),
    guests: guests.map((guest, n) => ({ vmid: 301 + n, node: 'ovh1', name: 'abcde'[n]!, ...guest })),
    replication: [],
    ha: [],
    haRules: [],
    backupJobs: [],
    ...more,
  };
  world = await openWorld({ simulator: { world: spec }, ssh });
}

async function ask(line: string, ...expected: string[]) {
  await world.oscar.says(line);
  return world.oscar.reads(...expected);
}

async function approve() {
  await world.nina.clicks('Approve');
  return world.becomes('done');
}

const card = (ip: string, more = '') => ({
  net0: `name=eth0,bridge=vmbr0,hwaddr=BC:24:11:00:00:0${ip.at(-1)},ip=${ip}/24${more}`,
});
const BIG_VM: Guest = { kind: 'qemu', config: { memory: 8192 } };
const BIG_CT: Guest = { config: { memory: 8192 } };
const nodesOf = (...vmids: number[]) => vmids.map((vmid) => world.guest(vmid)?.node);

test('every refused guest is named, like reasons once, and a button asks for the others', async () => {
  await open([{ running: false }, {}, { running: false }, { lock: 'backup' }, { kind: 'qemu' }]);
  const refusal = await ask('reboot a,b,c,d,e timeout:2m', '3 of 5 guests would be refused');
  expect(refusal).toContain('Refused: 301 a, 303 c: The guest is already stopped');
  expect(refusal).toMatch(/Refused: 304 d: .*backup/);
  await world.oscar.clicks('Ask for the other 2');
  await world.oscar.reads('reboot 2 guests on ovh1');
  expect((await approve()).options).toMatchObject({ vmid: '302,305', timeout: '2m' });
});

test('a guest that is refused only after the approval leaves a way to go on with the others', async () => {
  await open([{}, {}, { kind: 'qemu' }]);
  await ask('shutdown a,b,c', 'shut down 3 guests');
  world.guest(302)!.config['lock'] = 'backup';
  await world.nina.clicks('Approve');
  await world.oscar.reads('FAILED, 0 of 3 done', 'Refused: 302 b', 'Not begun: 301 a, 302 b, 303 c');
  await world.oscar.clicks('Go on with the rest');
  await world.oscar.clicks('Ask for the other 2');
  await world.oscar.reads('shut down 2 guests');
  expect(world.writes()).toEqual([]);
});

test('new dangers of different guests each get their own line', async () => {
  await open([{}, {}]);
  await ask('shutdown a,b', 'shut down 2 guests');
  world.guest(301)!.pending = { cores: 3 };
  world.guest(302)!.pending = { swap: 64 };
  await world.nina.clicks('Approve');
  expect(await world.oscar.reads('Asked again')).toMatch(/new since the last plan: .*301 a.*cores.*\n.*302 b.*swap/);
});

test('a refusal has room for each of a hundred guests', async () => {
  await open(
    Array.from({ length: 100 }, (_, n) => ({ name: `a-long-name-of-guest-${n}`, tags: 'all', running: false })),
  );
  const refusal = await ask('reboot tag:all', '100 of 100 guests would be refused', 'already stopped');
  for (let vmid = 301; vmid <= 400; vmid++) expect(refusal).toContain(String(vmid));
});

test('a guest that is already as wanted is named, and the rest runs', async () => {
  await open([{ running: false }, { kind: 'qemu' }]);
  await ask('shutdown a,b', 'shut down VM 302 b', 'Left out: 301 a: The guest is already stopped');
  await approve();
  expect(world.guest(302)?.running).toBe(false);
});

test('where all are as wanted, there is nothing to do', async () => {
  await open([{}, {}], { replication: ['301-0', '302-0'].map((id) => ({ id, target: 'ovh2' })) }, true);
  for (const [line, why] of [
    ['start a,b', 'already running'],
    ['migrate a,b ovh1', 'on ovh1 already'],
    ['set a,b tags:-old', 'no tag old'],
    ['replication add a,b ovh2', 'already copies'],
    ['ssh revoke @alice a,b', 'no access'],
  ] as const)
    await ask(line, 'Nothing to do for 2 guests', why);
  await ask('set a,b tags:-old,new', '2 of 2 guests would be refused', 'no tag old');
  await ask('replication add a,b ovh2 rate:5', 'the replication of', '5 MB/s');
});

test.each<[string, Guest, string]>([
  ['migrate a,b ovh2', BIG_VM, 'Together the guests need 16 GiB of memory, and ovh2 has 14 GiB free'],
  ['migrate a,b ovh2', { disk: 500 }, 'of space, and local-zfs of ovh2 has 860 GiB free'],
  ['resize a,b memory:10G', {}, 'Together the guests need 20 GiB of memory, and ovh1 has 16 GiB in all'],
  ['resize a,b disk:+450G', {}, 'Together the guests need 900 GiB of space, and local-zfs of ovh1'],
])('%s is refused for the second guest: %j', async (line, guest, why) => {
  await open([guest, guest]);
  expect(await ask(line, '1 of 2 guests would be refused')).toContain(why);
  await world.oscar.reads('302 b: ');
});

test.each<[string, Guest, string]>([
  ['start a,b', { ...BIG_VM, running: false }, 'may use 16 GiB of memory, and ovh1 has 14 GiB free'],
  ['resize a,b memory:8G', {}, 'of memory, and ovh1 has'],
  ['replication add a,b ovh2', { disk: 500 }, 'of space, and local-zfs of ovh2 has 860 GiB free'],
])('%s warns once about the sum', async (line, guest, says) => {
  await open([guest, guest]);
  expect((await ask(line, says)).split('Together the guests')).toHaveLength(2);
});

test('backups from different nodes are added up on the storage that they share', async () => {
  await open([{}, { node: 'ovh2' }]);
  await ask('backup run a,b storage:backups', 'back up 2 guests to backups');
  await world.oscar.runsIt();
  await world.becomes('done');
  for (const volume of world.simulator.world.volumes) if (volume.volid.startsWith('backups:')) volume.size = 3000 * GIB;
  await ask('backup run a,b storage:backups', 'Refused: 302 b: Together', 'storage backups has');
});

test('the memory that the first move takes is no new danger for the second', async () => {
  await open([BIG_CT, { config: { memory: 13_000 } }]);
  await ask('migrate a,b ovh2', 'move 2 guests from ovh1 to ovh2', 'Together the guests may use');
  await approve();
  expect(nodesOf(301, 302)).toEqual(['ovh2', 'ovh2']);
});

test('without a target, guests go where there is still room after those before them', async () => {
  await open([BIG_VM, BIG_VM, BIG_VM, BIG_VM]);
  await ask('migrate a,b,c,d', '1 of 4 guests would be refused', '304 d: Together');
  await ask('migrate a,b,c', 'move 3 guests from ovh1');
  await approve();
  expect(nodesOf(301, 302, 303)).toEqual(['ovh2', 'ovh3', 'ovh4']);
});

test('two guests with one address are no routine start, and the approved danger does not stop the second', async () => {
  const twin = { running: false, config: card('10.1.0.9') };
  await open([twin, twin]);
  await ask('start a,b', APPROVAL_NEEDED, 'is part of this plan too');
  await approve();
});

test('the gateway and the bot’s own guest come last, also if that danger has gone by the run', async () => {
  await open([{ name: hostname() }, { config: card('10.1.0.7') }, { config: card('10.1.0.8', ',gw=10.1.0.7') }]);
  await ask('reboot 301,302,303', 'is the gateway');
  const { config } = world.guest(303)!;
  config['net0'] = String(config['net0']).replace(',gw=10.1.0.7', '');
  await approve();
  expect(world.writes().map((call) => /\d{3}/.exec(call)?.[0])).toEqual(['303', '302', '301']);
});

test('a danger that appears during the run stops it before that guest', async () => {
  await open([{}, {}]);
  await ask('reboot a,b', APPROVAL_NEEDED);
  world.tasks.hold();
  await world.nina.clicks('Approve');
  await expect.poll(() => world.writes(), { timeout: 20_000 }).toHaveLength(1);
  world.guest(302)!.config['tags'] = 'production';
  world.tasks.release();
  await world.oscar.reads('a new risk has appeared');
  expect(world.writes()).toHaveLength(1);
});

async function openWithRule(affinity: 'positive' | 'negative', node: string) {
  await open([{}, { node }], { ha: [{ sid: 'ct:301' }, { sid: 'ct:302' }] });
  const rule = { rule: 'pair', order: 1, type: 'resource-affinity', affinity, resources: 'ct:301,ct:302' } as const;
  world.simulator.world.state.ha.rules.set('pair', rule);
}

test('guests that HA keeps apart do not move to one node, and are not all shut down in silence', async () => {
  await openWithRule('negative', 'ovh2');
  await ask('migrate a,b ovh3', 'Refused: 302 b: An HA rule keeps it apart from CT 301 a');
  await ask('shutdown a,b', 'all of them will be off');
});

test('a guest that HA moves along with another is not moved twice', async () => {
  await openWithRule('positive', 'ovh1');
  await ask('migrate a,b ovh3', 'Refused: 302 b: HA moves it along with CT 301 a');
});

test('first access to several guests links the person once, and ends also where it only waits', async () => {
  await open(
    [
      { config: card('10.1.0.7') },
      { running: false, config: card('10.1.0.8') },
      { running: false, config: card('10.1.0.9') },
    ],
    {},
    true,
  );
  await ask('ssh grant @vera a,b,c github:vera-hub stopped:wait', 'vera to 3 guests');
  const { plan } = await approve();
  expect(plan.steps.map(({ name }) => name).filter((name) => name.endsWith('/link'))).toEqual(['301/link']);
  await world.oscar.reads('Done', '\n302 b, 303 c: Nothing has been changed in the guest yet');
  await ask('ssh revoke @vera a,b,c', 'remove SSH access: vera to 3 guests');
  await approve();
  await ask('ssh revoke @vera a,b,c', 'Left out: 301 a');
});
