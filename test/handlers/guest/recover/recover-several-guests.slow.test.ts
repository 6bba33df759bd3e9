import { expect, onTestFinished, test, vi } from 'vitest';
import { ProxmoxReader } from '../../../../adapters/proxmox/reader.ts';
import { SITE_WORLDS } from '../../../../adapters/simulator/cluster/site-worlds.ts';
import { PEOPLE, type World } from '../../../support/fakes/bot-world.ts';
import { letTimePass } from '../../../support/fakes/small-site.ts';
import { openTempFolder } from '../../../support/temp-folder.ts';
import { endOfRun, losePve2, openPair, runningOn, SAW, starts, vm } from './failed-node.ts';

const THREE = [vm(101), vm(102), vm(103)];
const count = (card: string, words: string) => card.split(words).length - 1;

async function approve(world: World, line: string): Promise<void> {
  await world.oscar.says(line);
  await world.nina.clicks('Approve');
}

test('one button, one proof and one approval start the guests that ran on a node, in their start order', async () => {
  const guests = [
    vm(101),
    vm(102, { config: { startup: 'order=2' } }),
    vm(103, { kind: 'lxc', config: { startup: 'order=1' } }),
    vm(104, { running: false }),
    vm(105),
  ];
  const replication = [101, 102, 103, 104].map((vmid) => ({ id: `${vmid}-0`, target: 'pve1' }));
  const world = await losePve2(await openPair(guests, {}, { replication }));
  const { nina, oscar } = world;
  expect(await oscar.reads('UNREACHABLE: pve2', 'Start guests of pve2 elsewhere…')).not.toMatch(/Start 10\d/);
  await oscar.fills('Start guests of pve2 elsewhere…', { seen: 'its lights are dark' });
  const plan = await nina.reads('start 3 of 4 guests on pve1 instead of pve2');
  expect(plan.split('\n').slice(1, 6)).toEqual([
    'pve2 counts as off. oscar saw: its lights are dark',
    expect.stringContaining('A failed ping is no proof'),
    expect.stringMatching(/The guests lack their latest data\. .* back .*Only pve2 may still have what is missing/),
    expect.stringMatching(/^From replicas .* old: 101 guest101, 102 guest102, 103 guest103$/),
    '105 guest105 stays down until pve2 is back. It has no usable replica, and no backup was found.',
  ]);
  expect(plan).not.toContain('pending settings');
  expect(plan).toMatch(/Left out: 104 guest104, stopped before the outage.*recover/);
  expect(plan).toMatch(/^105 guest105: .*has no backup of VM 105 guest105.*It has no replica.*backup list/m);
  expect(plan).not.toContain('Addresses not compared');
  for (const words of ['must be switched off', 'are dark', 'disabled until']) expect(count(plan, words)).toBe(1);

  await nina.clicks('Approve');
  expect(await endOfRun(world)).toBe('done');
  expect(starts(world)).toEqual([103, 102, 101]);
  expect(runningOn(world, 'pve1')).toEqual([101, 102, 103]);
  const result = await oscar.reads('3 guests of pve2 run, 105 guest105 stays DOWN', 'no backup of VM 105');
  for (const words of ['Next: start or reconnect pve2', 'It keeps them']) expect(count(result, words)).toBe(1);
});

test('a guest that fails to start is given back, and the others start, also across a restart of the bot', async () => {
  const world = await losePve2(await openPair([vm(101, { startFails: true }), vm(102), vm(103)]));
  world.simulator.hang({ method: 'POST', path: '/qemu/102/status/start' }, true);
  await approve(world, `recover 101,102,103 ${SAW}`);
  await expect.poll(() => starts(world), { timeout: 30_000 }).toContain(102);
  await world.restart();
  expect(await endOfRun(world)).toBe('failed');
  expect(starts(world).sort()).toEqual([101, 102, 103]);
  expect(runningOn(world, 'pve1')).toEqual([102, 103]);
  expect(world.guest(101)?.node).toBe('pve2');
  await world.oscar.reads(
    '2 guests of pve2 run, 101 guest101 is DOWN',
    '✗ 101',
    'Enabling replication job 101-0',
    'Retry 101',
  );
  const isDisabled = (id: string) => world.simulator.world.state.jobs.get(id)?.disable === true;
  expect(['101-0', '102-0'].map(isDisabled)).toEqual([false, true]);
});

test.each([
  ['answers again, still cut off', 'pve2 still runs'],
  ['answers only a ping of pve1', 'pve2 still answers at'],
])('if the node %s, no further start order begins, and going on needs a new proof', async (how, why) => {
  const inOrder = [101, 102, 103].map((vmid) => vm(vmid, { config: { startup: `order=${vmid}` } }));
  const world = await losePve2(await openPair(inOrder));
  const { simulator } = world;
  world.tasks.hold();
  await approve(world, `recover pve2 ${SAW}`);
  await expect.poll(() => starts(world), { timeout: 30_000 }).toEqual([101]);
  if (how.includes('ping')) simulator.nodeProgram('pve1').answering.add(simulator.world.node('pve2').ip);
  else {
    simulator.partition(['pve1'], ['pve2']);
    await simulator.plug('pve2');
    simulator.world.expect(1);
  }
  world.tasks.release();
  expect(await endOfRun(world)).toBe('failed');
  expect(starts(world)).toEqual([101]);
  expect([101, 102, 103].map((vmid) => world.guest(vmid)?.node)).toEqual(['pve1', 'pve2', 'pve2']);
  const result = await world.oscar.reads('FAILED, 1 of 3 done', why, 'only while their node is off');
  expect(result).not.toContain('may be started');
  await world.oscar.fills('Go on with the rest', { seen: 'I have looked again' });
});

test('if the node answers only after the last guest has started, the result warns, and does not invite it back', async () => {
  const world = await losePve2(await openPair([vm(101), vm(102)]));
  const lateAnswer = Promise.withResolvers<boolean>();
  const stillAnswers = vi.spyOn(ProxmoxReader.prototype, 'stillAnswers');
  onTestFinished(() => stillAnswers.mockRestore());
  stillAnswers.mockImplementation(async () => starts(world).length > 0 && lateAnswer.promise);
  await approve(world, `recover pve2 ${SAW}`);
  await expect.poll(() => runningOn(world, 'pve1'), { timeout: 30_000 }).toEqual([101, 102]);
  lateAnswer.resolve(true);
  expect(await endOfRun(world)).toBe('failed');
  const result = await world.oscar.reads('FAILED, 2 of 2 done', 'pve2 still runs', 'may run twice');
  expect(result).not.toContain('may be started');
});

test('memory is counted for all guests together, and a guest that no longer fits is still started', async () => {
  const world = await losePve2(await openPair([101, 102, 103].map((vmid) => vm(vmid, { config: { memory: 20_480 } }))));
  await world.oscar.says(`recover pve2 ${SAW}`);
  const plan = await world.nina.reads('start 3 guests');
  expect(count(plan, 'Together the guests may use 60 GiB of memory')).toBe(1);
  await world.nina.clicks('Approve');
  await endOfRun(world);
  expect(starts(world).sort()).toEqual([101, 102, 103]);
});

test('two guests of the node with the same address are a danger of the plan', async () => {
  const card = (mac: string) => ({ net0: `name=eth0,bridge=vmbr0,hwaddr=BC:24:11:00:00:${mac},ip=192.168.1.50/24` });
  const guests = [vm(101, { kind: 'lxc', config: card('01') }), vm(102, { kind: 'lxc', config: card('02') })];
  const world = await losePve2(await openPair(guests));
  await world.oscar.says(`recover 101,102 ${SAW}`);
  const plan = await world.nina.reads('start 2 guests', 'is part of this plan too');
  expect(count(plan, 'Address conflict')).toBe(1);
});

test('on shared storage the guests are spread by memory, and those of HA are left to HA', async () => {
  const company = SITE_WORLDS['company']();
  const large = { storage: 'ceph-vm', config: { memory: 150 * 1024 } };
  const guests = [vm(101, large), vm(102, large), vm(103, { storage: 'ceph-vm' })];
  const spec = { ...company, guests, replication: [], ha: [{ sid: 'vm:103' }], haRules: [], backupJobs: [] };
  const world = await openPair(guests, {}, spec);
  await world.simulator.unplug('pve2');
  await world.oscar.says(`recover pve2 ${SAW}`);
  const plan = await world.nina.reads('start 2 guests', 'guest101 on pve1', 'guest102 on pve3');
  expect(plan).toMatch(
    /103 guest103 is left to HA\..*103 guest103: HA manages this guest, and starts it on another node/s,
  );
  await world.oscar.says(`recover pve1 ${SAW}`);
  await world.oscar.reads('No guest of pve1 was started elsewhere', 'pve1 is online');
});

test('a site policy about one guest holds in the request for its node, and so does the need for a proof', async () => {
  const { folder: directory, put } = openTempFolder();
  const rule = 'forbid (principal, action == Action::"vm.recover", resource is Guest) when { resource.vmid == 102 };';
  put('site.cedar', `@id("site.stays") ${rule}`);
  const world = await losePve2(await openPair(THREE, { config: { policy: { directory } } }));
  const { oscar } = world;
  await oscar.says('recover pve2');
  expect(count(await oscar.reads('Nothing proves that pve2 is off'), 'Nothing proves')).toBe(1);
  await oscar.says(`recover pve2 ${SAW}`);
  await oscar.reads('NOT ALLOWED', '102 guest102');
  expect(world.writes()).toEqual([]);
  await oscar.fills('Ask for the other 2', { seen: 'its lights are still dark' });
  await world.nina.reads('start 2 guests', 'still dark');
});

test('a split cluster is said first, with no steps to force quorum', async () => {
  const world = await openPair(THREE);
  world.simulator.partition(['pve1'], ['pve2']);
  await letTimePass(world, 2);
  const titles = {
    '': 'Quorum LOST',
    quorum: 'NO quorum, SPLIT: cluster',
    status: 'NO quorum, SPLIT, 1 of 2',
    'start 101': 'was not started',
    [`recover 101 ${SAW}`]: 'was not started on another node',
    [`recover pve2 ${SAW}`]: 'would be refused',
  };
  for (const [line, title] of Object.entries(titles)) {
    if (line) await world.oscar.says(line);
    const card = await world.oscar.reads(title);
    expect(card.split('\n')[1]).toMatch(/The cluster is split: pve. does not reach pve., which is still running/);
    expect(card).not.toContain('pvecm expected');
  }
});

test('a hidden guest is neither started nor named with the guests of its node', async () => {
  const { folder: directory, put } = openTempFolder();
  const rule = 'forbid (principal == Person::"oscar", action == Action::"guest.see", resource is Guest)';
  put('site.cedar', `@id("site.hidden") ${rule} when { resource.vmid >= 103 };`);
  const guests = [...THREE, vm(104, { running: false })];
  const world = await losePve2(await openPair(guests, { config: { policy: { directory } } }));
  await world.oscar.says(`recover pve2 ${SAW}`);
  expect(await world.oscar.reads('start 2 guests')).not.toMatch(/\b10[34]\b/);
});

test('a proof holds for one node, and the guests of another silent one may still have an address', async () => {
  const company = SITE_WORLDS.company();
  const nodes = [...company.nodes, { name: 'pve4' }, { name: 'pve5' }];
  const shared = { storage: 'ceph-vm' };
  const guests = [vm(101, shared), vm(102, shared), vm(103, { ...shared, node: 'pve3' })];
  const world = await openPair(
    guests,
    {},
    { ...company, nodes, guests, replication: [], ha: [], haRules: [], backupJobs: [] },
  );
  for (const node of ['pve2', 'pve3']) await world.simulator.unplug(node);
  await world.oscar.says(`recover 101,103 ${SAW}`);
  await world.oscar.reads('The guests are on pve2 and pve3, and seen: is the proof for one node');
  await world.oscar.says(`recover pve2 ${SAW}`);
  await world.nina.reads('start 2 guests', 'Addresses not compared: 1 guest,');
});

test('the form of the button does not call the proof optional', async () => {
  const world = await losePve2(await openPair(THREE));
  const label = 'Start guests of pve2 elsewhere…';
  await world.oscar.reads(label);
  const { body } = await world.slack.user(PEOPLE.oscar.slack).clicks(world.oscar.screen(label), label).view();
  expect(JSON.stringify(body)).toContain('A failed ping is no proof');
  const blocks = body['blocks'] as { type: string; optional?: boolean }[];
  expect(blocks.filter(({ type }) => type === 'input').map(({ optional }) => Boolean(optional))).toEqual([false]);
});

test('with a token alone the alert has the lines for each guest, and a request for the node leads to them', async () => {
  const world = await losePve2(await openPair(THREE, { ssh: false }));
  expect(await world.alice.reads('UNREACHABLE: pve2', 'qm start 101', 'qm start 103')).not.toContain('Start guests of');
  await world.alice.says('recover pve2');
  await world.alice.reads('NOT POSSIBLE here', 'name one guest at a time');
});

test('guests that were recovered while monitoring was not looking have lost changes, but not one that migrated', async () => {
  const world = await losePve2(await openPair(THREE));
  await approve(world, `recover 101,102 ${SAW}`);
  expect(await endOfRun(world)).toBe('done');
  await world.oscar.says('node return pve2');
  expect(await world.oscar.reads('Nothing was changed for pve2', 'pve2 is offline')).toContain('wait until it is back');
  await world.restart(async () => {
    await world.simulator.plug('pve2');
    for (const clock of [world.tasks, world.clock]) clock.passes(10 * 60_000);
    world.guest(103)!.node = 'pve1';
  });
  await letTimePass(world, 3);
  const card = await world.oscar.reads('Left to do after the outage of pve2', 'Next: copy');
  expect(card).toContain('The lost changes of 101 guest101, 102 guest102 are kept on pve2');
  expect(card).not.toMatch(/103 guest103|overwritten/);
});
