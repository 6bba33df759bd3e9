import { describe, expect, test } from 'vitest';
import { DEFAULT_PVE } from '../../../../adapters/simulator/index.ts';
import { backupTests } from '../../../../handlers/schedules/backup-tests.ts';
import { loadReadResults } from '../../../../src/core/backups/read-results.ts';
import { OPS, type World } from '../../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';
import { container, MINUTE, ON_CALL, onCopies, openSite, passes, runsEnd, turnClocks, vm, vmidsOf } from './site.ts';

async function typesTest(world: World, vmid = 100) {
  await world.alice.says(`backup test ${vmid}`);
  await world.alice.runsIt('Run it');
  await world.slack.waitFor(async () => (await world.request()).state !== 'waiting', 'its confirmation');
  await runsEnd(world);
}

async function answerTo(world: World, line: string, words: string) {
  const before = new Set(world.slack.world.messages);
  await world.alice.says(line);
  const texts = () =>
    world.slack.world.messages.filter((one) => !before.has(one)).map((one) => world.slack.visibleText(one));
  await world.slack.waitFor(() => texts().some((text) => text.includes(words)), `the answer to ${line}`);
  return texts().find((text) => text.includes(words));
}

test.each([
  [DEFAULT_PVE, false],
  ['8.4', true],
] as const)('on Proxmox VE %s, a VM passes once the agent of its copy has answered', async (pve, ssh) => {
  const world = await openSite([vm(100, 'erp')], { pve, ssh });
  await typesTest(world);
  expect(await world.alice.reads('Backup test PASSED', 'its guest agent answered')).toMatch(/^✅/);
  expect(await answerTo(world, 'show 100', 'running on pve')).toMatch(/Backup test\W+booted /);
});

test('where no agent can be asked, the boot is not checked, and the result has no tick', async () => {
  const world = await openSite([vm(100, 'erp')], { pve: '8.4' });
  await typesTest(world);
  expect(await world.alice.reads('restored and started, boot not checked')).not.toContain('✅');
  expect(await answerTo(world, 'backup list', 'Backups OK')).toMatch(/^✅/);
});

test('a typed test that lacks memory only unpacks, which counts as a read', async () => {
  const world = await openSite([vm(100, 'erp', { agent: '1', memory: 40_000 })]);
  await typesTest(world);
  expect(await world.alice.reads('Backup unpacks, no start tried', 'too little free memory')).not.toContain('✅');
  expect(world.simulator.effects.all.map(({ kind }) => kind)).toEqual(['restore', 'destroy']);
  expect(await loadReadResults(world, 'off')).toMatchObject([{ passed: true }]);
});

test('a VM whose backup does not unpack fails its test, and no blank VM is left', async () => {
  const world = await openSite([vm(100, 'erp')]);
  for (const { volid } of world.simulator.backups.of(100)) world.simulator.backups.damage(volid);
  await typesTest(world);
  expect(await world.request()).toMatchObject({ state: 'failed', left: [], note: expect.stringContaining('chunk') });
  expect(vmidsOf(world)).toEqual([100]);
  expect(await answerTo(world, 'backup list 100', 'VM 100')).toMatch(/test FAILED .*did not unpack/);
});

describe('a bot that is away for hours while a copy runs', () => {
  async function returnsAfter(meanwhile: (world: World) => void) {
    const world = await openSite([vm(100, 'erp')]);
    onCopies(world, (copy) => Object.assign(copy, { hangsAtBoot: true }));
    await world.alice.says('backup test 100');
    await world.alice.runsIt('Run it');
    const isAsked = () => world.simulator.requests.some(({ path }) => path.endsWith('/101/agent/info'));
    await world.slack.waitFor(isAsked, 'the wait for the agent');
    await world.restart(() => {
      turnClocks(world, 180 * MINUTE);
      meanwhile(world);
    });
    await runsEnd(world);
    return world;
  }

  test('removes the copy when it is back, and does not call the test failed', async () => {
    const world = await returnsAfter(() => {});
    expect(await world.request()).toMatchObject({ left: [], note: expect.stringContaining('was away for 3 h') });
    expect(vmidsOf(world)).toEqual([100]);
    expect(await answerTo(world, 'backup list', 'cluster off')).toMatch(/^✅/);
  });

  test('leaves a copy that somebody has connected meanwhile, and names it', async () => {
    const world = await returnsAfter((world) => {
      const { config } = world.guest(101)!;
      config['net0'] = String(config['net0']).replace(',link_down=1', '');
    });
    expect((await world.request()).left.join()).toContain('The copy 101 stays');
    expect(world.guest(101)).toMatchObject({ running: true });
  });
});

describe('a copy whose agent stays silent', () => {
  async function afterFailure() {
    const world = await openSite([vm(100, 'erp'), container(105, 'wiki')]);
    const copies = { hangsAtBoot: true };
    onCopies(world, (copy) => Object.assign(copy, copies));
    await typesTest(world);
    await passes(world, MINUTE);
    return { world, copies };
  }
  const isGreen = async (world: World) => {
    const cards = [
      await answerTo(world, 'backup list', 'cluster off'),
      await answerTo(world, 'backup list 100', 'VM 100'),
      await answerTo(world, 'show 100', 'running on pve'),
      await answerTo(world, 'cluster status', 'off'),
    ];
    return cards.map((card) => card?.startsWith('✅'));
  };

  test('fails the test without a mention, counts as read, and costs the tick until a test passes', async () => {
    const { world, copies } = await afterFailure();
    await world.alice.reads('Backup test FAILED, no sign of a boot');
    expect(vmidsOf(world)).toEqual([100, 105]);
    expect(await loadReadResults(world, 'off')).toMatchObject([{ passed: true }]);
    expect(await isGreen(world)).toEqual([false, false, false, false]);
    expect(JSON.stringify(world.slack.messages(OPS))).not.toContain(ON_CALL);
    copies.hangsAtBoot = false;
    await typesTest(world);
    await passes(world, MINUTE);
    expect(await isGreen(world)).toEqual([true, true, true, true]);
    expect(await world.store.incidents({ states: ['open'] })).toEqual([]);
  });

  test('can be accepted, which does not cover another reason', async () => {
    const { world, copies } = await afterFailure();
    const [alert] = await world.store.incidents({ states: ['open'] });
    await world.alice.says(`alert silence id:${alert?.id} reason:"it asks for a passphrase"`);
    await world.alice.runsIt('passphrase');
    await world.becomes('done', 'alert silence');
    await passes(world, MINUTE);
    expect(await isGreen(world)).toEqual([true, true, true, true]);
    Object.assign(copies, { startFails: 'no CPU' });
    await typesTest(world);
    await passes(world, MINUTE);
    expect(await isGreen(world)).toEqual([false, false, false, false]);
    expect(JSON.stringify(world.slack.messages(OPS))).toContain('the copy did not start');
  });

  test('says nothing about a new guest with that number', async () => {
    const { world } = await afterFailure();
    world.guest(100)!.config['net0'] = 'virtio=BC:24:11:AA:AA:AA,bridge=vmbr0';
    // The card names the open alert until monitoring has seen the new guest, but marks no backup of its own.
    const beside = await answerTo(world, 'backup list 100', 'VM 100');
    expect(beside!.replace('Backup test FAILED: 100 erp', '')).not.toContain('test FAILED');
    await passes(world, 61 * MINUTE);
    await passes(world, MINUTE);
    expect(await world.store.incidents({ states: ['open'] })).toEqual([]);
    expect(await answerTo(world, 'backup list 100', 'VM 100')).not.toContain('test FAILED');
  });
});

test.each(['restore', 'boot'])(
  'a scheduled test gives way to a drain during its %s, and has not failed',
  async (phase) => {
    const world = await openTestWorld({ ssh: true, automations: [backupTests], simulator: { speed: 1000 } });
    const { simulator, tasks } = world;
    const guest = [...simulator.world.state.guests.values()].find(({ kind }) => kind === 'qemu')!;
    guest.config['agent'] = '1';
    simulator.backups.add(guest.vmid, { storage: 'backups' });
    for (let polls = 0; polls < 3; polls++) await passes(world, MINUTE);
    const before = vmidsOf(world);
    const { guests } = simulator.world.state;
    guests.set = (vmid, copy) => Map.prototype.set.call(guests, vmid, Object.assign(copy, { hangsAtBoot: true }));
    if (phase === 'restore') tasks.hold();
    await world.bot.schedules.run('off', 'backup-tests');
    const reached = phase === 'restore' ? /\/qemu$/ : /agent\/info$/;
    await world.slack.waitFor(() => simulator.requests.some(({ path }) => reached.test(path)), `the ${phase}`);

    await world.alice.says(`node drain ${guest.node} down:yes`);
    await world.alice.seesRequest(`drain node ${guest.node}`);
    const drain = await world.becomes('waiting', 'node drain');
    expect(drain.plan.guests?.filter(({ vmid }) => !before.includes(vmid))).toEqual([]);
    await world.oscar.clicks('Approve', `drain node ${guest.node}`);
    if (phase === 'restore') {
      await world.slack.waitFor(() => world.writes().some((call) => call.startsWith('DELETE')), 'the stop of the task');
      tasks.release();
    }
    await world.becomes('done', 'node drain');
    expect(await world.request('backup test')).toMatchObject({ state: 'failed', left: [] });
    expect(vmidsOf(world)).toEqual(before);
    expect((await world.bot.incidents.backupTests('off')).records).toEqual([]);
    expect(
      world.slack
        .messages(OPS)
        .map((one) => world.slack.visibleText(one))
        .join(),
    ).not.toMatch(/test the backup/i);
  },
);
