import { describe, expect, test } from 'vitest';
import { GIB } from '../../../../src/core/basics/byte-units.ts';
import { DRAIN_RECORDS } from '../../../../src/core/store/kept-records.ts';
import { OPS, type World } from '../../../support/fakes/bot-world.ts';
import { MINUTE, openSite, passes, runsEnd, turnClocks, vm, vmidsOf } from './site.ts';

const SCHEDULED = { config: { automations: { 'backup-tests': {} } } };
const HOUR = 60 * MINUTE;

async function scheduleRuns(world: World) {
  world.bot.schedules.tick();
  await world.bot.schedules.settled();
  await runsEnd(world);
  const { records, refusals } = await world.bot.incidents.backupTests('off');
  return { tested: records.length, why: refusals[0]?.why };
}

/** Tests begin at 10:10. */
const untilNight = (world: World) => passes(world, 18.5 * HOUR);

// biome-ignore format: this is a table
test.each<[string, (world: World) => void, RegExp]>([
  ['a tenth of the memory would not stay free', (world) => { world.guest(100)!.config['memory'] = 22_000; }, /must stay free/],
  ['the storage would pass its warning level', (world) => { world.guest(100)!.config['scsi0'] = 'local-lvm:vm-100-disk-0,size=320G'; }, /warning level of 90/],
])('a scheduled test does not run where %s, and says so', async (_, arrange, why) => {
  const world = await openSite([vm(100, 'erp')], SCHEDULED);
  arrange(world);
  world.simulator.backups.addRunOfEachJob();
  await untilNight(world);
  expect(await scheduleRuns(world)).toEqual({ tested: 0, why: expect.stringMatching(why) });
});

test('a guest is tested however large its backup is listed', async () => {
  const world = await openSite([vm(100, 'erp')], SCHEDULED);
  for (const backup of world.simulator.backups.of(100)) backup.size = 400 * GIB;
  world.simulator.world.state.storages.get('local-lvm')!.total = 4000 * GIB;
  await untilNight(world);
  expect(await scheduleRuns(world)).toEqual({ tested: 1, why: undefined });
});

test('a night that was missed is not made up for by day', async () => {
  const world = await openSite([vm(100, 'erp')], SCHEDULED);
  await passes(world, 23 * HOUR);
  expect(await scheduleRuns(world)).toEqual({ tested: 0, why: undefined });
});

test('a scheduled test waits for a backup on its node, and runs later that night', async () => {
  const world = await openSite([vm(100, 'erp')], SCHEDULED);
  await passes(world, 18 * HOUR);
  const backup = Promise.withResolvers<void>();
  world.simulator.tasks.start({ node: 'pve', type: 'vzdump', id: '' }, () => backup.promise);
  turnClocks(world, 30 * MINUTE);
  expect(await scheduleRuns(world)).toEqual({ tested: 0, why: 'A backup is running on pve' });
  backup.resolve();
  await expect.poll(() => world.simulator.tasks.of('pve').some(({ status }) => status === 'running')).toBe(false);
  turnClocks(world, 11 * MINUTE);
  expect(await scheduleRuns(world)).toEqual({ tested: 1, why: undefined });
});

test('no scheduled test runs on a node that is drained, and nobody is asked', async () => {
  const world = await openSite([vm(100, 'erp')], SCHEDULED);
  const value = { cluster: 'off', node: 'pve' };
  await world.store.writeRecord({ shelf: DRAIN_RECORDS, key: 'off/pve', value, run: 'drain', at: 0 }, []);
  await untilNight(world);
  expect(await scheduleRuns(world)).toEqual({ tested: 0, why: expect.stringContaining('pve was drained') });
  expect(await world.store.requests({})).toEqual([]);
});

test('the night after a crash of the node has its test', async () => {
  const world = await openSite([vm(100, 'erp')], SCHEDULED);
  await world.simulator.unplug('pve');
  await passes(world, 5 * MINUTE);
  await world.simulator.plug('pve');
  for (let polls = 0; polls < 5; polls++) await passes(world, 2 * MINUTE);
  await passes(world, 18.25 * HOUR);
  const open = await world.store.incidents({ states: ['open'] });
  expect(open.flatMap(({ news }) => news.map(({ kind }) => kind))).toContain('node-crashed');
  expect(await scheduleRuns(world)).toEqual({ tested: 1, why: undefined });
});

describe('a Backup Server that sleeps', () => {
  const postsOf = ({ slack }: World) => slack.messages(OPS).map((post) => slack.visibleText(post));
  const storageOf = ({ simulator }: World) => simulator.world.state.storages.get('pbs')!;

  test('is a reason for not testing, also beside an old local backup, and is tested once it wakes', async () => {
    const world = await openSite([vm(100, 'erp')], SCHEDULED);
    world.simulator.backups.add(100, { storage: 'local' });
    storageOf(world).isDisabled = true;
    await untilNight(world);
    expect(await scheduleRuns(world)).toEqual({ tested: 0, why: expect.stringContaining('pbs is disabled') });
    expect(postsOf(world).join()).not.toMatch(/backup-tests|FAILED/);
    storageOf(world).isDisabled = false;
    turnClocks(world, 11 * MINUTE);
    expect(await scheduleRuns(world)).toEqual({ tested: 1, why: undefined });
  });

  test('fails no test that it cuts off', async () => {
    const world = await openSite([vm(100, 'erp')], SCHEDULED);
    world.simulator.onTask({ type: 'qmrestore' }, { fail: 'restore failed: connection reset', stage: 'unpacking' });
    await untilNight(world);
    await scheduleRuns(world);
    await passes(world, MINUTE);
    const { records } = await world.bot.incidents.backupTests('off');
    expect(records.map(({ failure, unfinished }) => [failure, unfinished?.why])).toEqual([
      [undefined, expect.stringContaining('connection reset')],
    ]);
    expect(vmidsOf(world)).toEqual([100]);
    expect(postsOf(world).join()).not.toContain('FAILED');
  });
});
