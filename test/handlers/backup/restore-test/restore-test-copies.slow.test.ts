import { describe, expect, test } from 'vitest';
import { haltGuest } from '../../../../adapters/simulator/cluster/world.ts';
import { GIB } from '../../../../src/core/basics/byte-units.ts';
import { OPS, type World } from '../../../support/fakes/bot-world.ts';
import { container, MINUTE, onCopies, openSite, passes, runsEnd, vm, vmidsOf } from './site.ts';

async function begins(world: World, line: string) {
  const before = (await world.store.requests({})).length;
  await world.alice.says(line);
  await world.slack.waitFor(async () => (await world.store.requests({})).length > before, 'its plan');
  if (line.startsWith('vm restore')) await world.oscar.clicks('Approve', 'restore a copy');
  else if ((await world.request()).state === 'waiting') await world.alice.runsIt('Run it');
  await world.slack.waitFor(async () => (await world.request()).state !== 'waiting', 'its confirmation');
}

async function runs(world: World, line: string) {
  await begins(world, line);
  await runsEnd(world);
  return world.request();
}

const recordOf = async ({ bot }: World) => (await bot.incidents.backupTests('off')).records[0];
const openAlerts = async ({ store }: World) => (await store.incidents({ states: ['open'] })).map(({ key }) => key);
const hasTask = ({ simulator }: World, type: string) => simulator.tasks.of('pve').some((task) => task.type === type);

/** Lets minutes pass until no run is left. */
const settles = (world: World) =>
  world.slack.waitFor(async () => {
    await passes(world, MINUTE);
    await world.bot.runner.wake();
    return (await world.request()).endedAt;
  }, 'the end of the run');

describe('a disk that has the number of the copy', () => {
  const volid = 'local-lvm:vm-101-disk-7';
  const addDisk = ({ simulator }: World) =>
    simulator.world.volumes.push({
      volid,
      storage: 'local-lvm',
      node: 'pve',
      vmid: 101,
      content: 'images',
      format: 'raw',
      size: GIB,
      used: 0,
      ctime: 1,
    });
  const isThere = ({ simulator }: World) => simulator.world.volumes.some((volume) => volume.volid === volid);

  test('is named and stays, with the stopped copy, if the restore takes it in', async () => {
    const world = await openSite([vm(100, 'erp')]);
    onCopies(world, () => addDisk(world));
    await runs(world, 'backup test 100');
    expect(await world.alice.reads(`has taken in ${volid}`, '101.conf')).not.toMatch(/(qm|vm) destroy/);
    expect([isThere(world), world.guest(101)?.running]).toEqual([true, false]);
    expect((await recordOf(world))?.failure).toBeUndefined();
    await world.alice.says('vm destroy 101');
    await world.alice.reads('was not destroyed', volid);
  });

  test('stays when a restore is undone', async () => {
    const world = await openSite([vm(100, 'erp')]);
    onCopies(world, (copy) => Object.assign(copy, { startFails: 'no CPU' }, addDisk(world)));
    expect((await runs(world, 'vm restore 100 start:yes')).left.join()).toContain(volid);
    expect(isThere(world)).toBe(true);
  });

  test('makes the test take another number if the last check finds it', async () => {
    const world = await openSite([vm(100, 'erp')]);
    await world.alice.says('backup test 100');
    await world.alice.reads('restores the backup as 101');
    addDisk(world);
    await world.alice.runsIt('Run it');
    await world.alice.reads('restores the backup as 102');
  });
});

describe('a start task that fails before the links are down', () => {
  const failsLate = ({ simulator }: World) =>
    simulator.onTask(
      { type: 'qmstart' },
      { fail: "qmp command 'query-version' failed - got timeout", stage: 'started' },
    );

  test('ends a test without a verdict, also if the bot learns of it only after hours', async () => {
    const world = await openSite([vm(100, 'erp')]);
    world.simulator.onTask({ type: 'qmstart' }, { hang: true, stage: 'started' });
    await begins(world, 'backup test 100');
    await world.slack.waitFor(() => world.guest(101)?.running, 'the start');
    await world.restart(() => {
      for (const { type, upid } of world.simulator.tasks.of('pve'))
        if (type === 'qmstart') world.simulator.tasks.interrupt(upid);
      world.clock.passes(180 * MINUTE);
    });
    await runsEnd(world);
    expect(vmidsOf(world)).toEqual([100]);
    expect(await recordOf(world)).toMatchObject({ unfinished: {} });
  });

  test('stops a copy that is started later, but not a VM that belongs on the network', async () => {
    const world = await openSite([vm(100, 'erp')]);
    await runs(world, 'vm restore 100');
    haltGuest(world.guest(100)!);
    await passes(world, MINUTE);
    failsLate(world);
    expect(await runs(world, 'start 101')).toMatchObject({ state: 'failed', left: [] });
    failsLate(world);
    expect(await runs(world, 'start 100')).toMatchObject({ state: 'done' });
    expect([world.guest(100)?.running, world.guest(101)?.running]).toEqual([true, false]);
  });
});

describe('a power cut during a test', () => {
  async function afterPowerCut(type: string, stage: string, ssh: boolean, meanwhile = (_: World) => {}) {
    const world = await openSite([type.startsWith('qm') ? vm(100, 'erp') : container(100, 'wiki')], { ssh });
    world.simulator.onTask({ type }, { hang: true, stage });
    await begins(world, 'backup test 100');
    await world.slack.waitFor(() => hasTask(world, type), 'the task');
    await world.simulator.unplug('pve');
    await world.slack.waitFor(async () => {
      await passes(world, MINUTE);
      return (await world.request()).state === 'undoing';
    }, 'the undo');
    meanwhile(world);
    await world.simulator.plug('pve');
    await settles(world);
    expect((await recordOf(world))?.failure).toBeUndefined();
    return world;
  }

  test.each([
    ['vzrestore', 'locked'],
    ['qmrestore', 'locked'],
    ['qmstart', 'starting'],
  ])('in its %s gives no verdict, and the copy is removed when the node is back', async (type, stage) => {
    const world = await afterPowerCut(type, stage, true);
    expect(await world.request()).toMatchObject({ state: 'failed', left: [] });
    expect(vmidsOf(world)).toEqual([100]);
  });

  test('leaves a locked copy to root where the bot has no SSH access', async () => {
    const world = await afterPowerCut('vzrestore', 'locked', false);
    expect((await world.request()).left).toContain('ssh root@pve pct unlock 101');
    expect(world.guest(101)?.lock).toBe('create');
  });

  test('leaves another guest that has got the number', async () => {
    const world = await afterPowerCut('qmstart', 'starting', true, (world) => {
      world.guest(101)!.config['description'] = 'mine';
    });
    expect(vmidsOf(world)).toEqual([100, 101]);
  });
});

test('a container’s copy has its addresses, and if it is left behind they are not its own', async () => {
  const world = await openSite([container(100, 'wiki')]);
  world.guest(100)!.config['net0'] =
    'name=eth0,bridge=vmbr0,hwaddr=BC:24:11:00:00:01,ip=10.0.0.5/24,gw=10.0.0.1,ip6=fd00::5/64';
  await passes(world, MINUTE);
  world.simulator.backups.addRunOfEachJob();
  world.simulator.onTask({ type: 'vzdestroy', times: 2 }, { fail: 'storage is busy' });
  await runs(world, 'backup test 100');
  const card = String(world.guest(101)?.config['net0']).split(',');
  expect(card).toEqual(expect.arrayContaining(['ip=10.0.0.5/24', 'ip6=fd00::5/64', 'link_down=1']));
  expect(card.join()).not.toContain('gw=');

  await world.alice.says('show 10.0.0.5');
  await world.alice.reads('CT 100 wiki', 'running on pve');
  await world.alice.says('set 101 network:yes');
  await world.alice.reads('is the copy of a backup test');
  await passes(world, MINUTE);
  expect(world.bot.poller.guest('off', 101)).toBeDefined();
});

test.each([
  ['while it is restored fails on it without an alert', 'qmrestore', 'locked', 0],
  ['later leaves a backup, which the daily report names', 'qmstart', 'starting', 1],
])('a job that meets a copy %s', async (_, type, stage, backups) => {
  const world = await openSite([vm(100, 'erp')]);
  const { simulator, slack } = world;
  simulator.onTask({ type }, { hang: true, stage });
  await begins(world, 'backup test 100');
  await slack.waitFor(() => hasTask(world, type), 'the task');
  await passes(world, MINUTE);
  simulator.backupJobs.run(simulator.world.state.backupJobs.get('nightly')!, 'pve');
  await slack.waitFor(
    () => simulator.tasks.of('pve').some((task) => task.type === 'vzdump' && task.exitstatus),
    'the job',
  );
  await passes(world, MINUTE);
  await world.alice.says('backup list');
  expect(await world.alice.reads('Last successful')).not.toMatch(/\b101\b|of 2/);
  simulator.faults.mendTasks();
  await runsEnd(world);
  await passes(world, MINUTE);
  expect([await openAlerts(world), simulator.backups.of(101).length]).toEqual([[], backups]);
  await passes(world, 24 * 60 * MINUTE);
  const report = slack
    .messages(OPS)
    .map((post) => slack.visibleText(post))
    .findLast((text) => text.includes('Daily report'));
  expect(report?.match(/Left to do: .*backup\/vm\/101\//g)?.length ?? 0).toBe(backups);
});

test.each([
  ['by itself fails its test at once', undefined, 'the copy stopped by itself'],
  ['by a person has no verdict', 'qmstop', undefined],
])('a copy that is stopped %s', async (_, task, why) => {
  const world = await openSite([vm(100, 'erp')]);
  onCopies(world, (copy) => Object.assign(copy, { hangsAtBoot: true }));
  await begins(world, 'backup test 100');
  await world.slack.waitFor(
    () => world.simulator.requests.some(({ path }) => path.endsWith('/101/agent/info')),
    'the wait',
  );
  if (task) world.simulator.tasks.start({ node: 'pve', type: task, id: '101' }, async () => {});
  haltGuest(world.guest(101)!);
  await world.becomes('failed');
  expect([(await recordOf(world))?.failure?.why, vmidsOf(world)]).toEqual([why, [100]]);
});

test('a missing ISO image is ejected from the copy alone, and a hook script lets the test only unpack', async () => {
  const ide2 = 'local:iso/gone.iso,media=cdrom';
  const world = await openSite([
    vm(100, 'erp', { agent: '1', ide2 }),
    vm(110, 'nas', { hookscript: 'local:snippets/x' }),
  ]);
  await runs(world, 'backup test 100');
  await world.alice.reads('Backup test PASSED', 'lacks local:iso/gone.iso', 'The original needs that too');
  expect(world.guest(100)?.config['ide2']).toBe(ide2);
  await runs(world, 'backup test 110');
  await world.alice.reads('Backup unpacks, no start tried', 'would share the hook script');
  await world.restart();
  await world.alice.says('backup list');
  await world.alice.reads(', no start tried: the copy would share the hook script');
});

test('an older backup that fails its test does not mark the newer ones', async () => {
  const world = await openSite([vm(100, 'erp')]);
  const old = world.simulator.backups.add(100, { at: Math.floor(world.clock.now() / 1000) - 3 * 86_400 });
  onCopies(world, (copy) => Object.assign(copy, { startFails: 'no CPU' }));
  await runs(world, `backup test 100 from:${old.volid}`);
  await passes(world, MINUTE);
  expect(await recordOf(world)).toMatchObject({ olderFailures: [{ backupAt: old.ctime }] });
  expect([(await recordOf(world))?.failure, await openAlerts(world)]).toEqual([undefined, []]);
});

test('a stored test that has ended in doubt has its copy removed at the next start', async () => {
  const world = await openSite([container(100, 'wiki')]);
  world.simulator.onTask({ type: 'vzdestroy', times: 2 }, { fail: 'storage is busy' });
  const { id } = await runs(world, 'backup test 100');
  await world.store.changeRequestState(id, ['failed'], 'in-doubt', {}, []);
  await world.restart();
  await world.slack.waitFor(async () => (await world.request()).state === 'failed', 'the end of its undo');
  expect(vmidsOf(world)).toEqual([100]);
});
