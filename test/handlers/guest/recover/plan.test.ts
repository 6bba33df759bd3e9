import { expect, test } from 'vitest';
import { failed } from '../../../src/runs/scripted.ts';
import { alice } from '../../../support/commands/call-command.ts';
import { type FakeWorld, job } from '../../../support/commands/fake-cluster-reader.ts';
import { zfsOf, zfsSnapshot } from '../../../support/commands/fake-nodes.ts';
import { CONTAINER, type Outage, outcomeOf, RESTORED, recovering, stepOf } from './lost-guest.ts';

const withJob =
  (more = {}) =>
  (world: FakeWorld) =>
    world.jobs.push({ ...job('117-0', 'ovh2', 'ovh4'), ...more });
const zfsSnapshots = async () =>
  zfsOf([zfsSnapshot('__replicate_117-0_1__', 0.1, { volume: 'subvol-117-disk-0' })], 117);
const REPLICA: Outage = { arrange: withJob(), program: { zfsSnapshots } };
const noZfs = { zfsSnapshots: () => Promise.reject(failed('zfs is not on this node')) };
const onThinPools = (world: FakeWorld) => {
  for (const storage of Object.values(world.storages).flat())
    if (storage.id === 'local-zfs') Object.assign(storage, { type: 'lvmthin' });
};
const refusing = { dryRun: () => Promise.reject(failed('its address still answers')) };

// biome-ignore format: this is a table
test.each<[string, Outage, string | RegExp]>([
  ['with a replica starts from it', REPLICA, /^pause-117-0,end-receive,take,start$/],
  ['whose job is disabled needs no pause', { ...REPLICA, arrange: withJob({ disabled: true }) }, /^end-receive,take,start$/],
  ['whose job is being removed stays', { ...REPLICA, arrange: withJob({ removing: true }) }, 'is being removed'],
  ['that a backup had locked is not started', { ...REPLICA, config: { ...CONTAINER, lock: 'backup' } }, /take$/],
  ['with another lock stays', { ...REPLICA, config: { ...CONTAINER, lock: 'rollback' } }, 'is locked (rollback)'],
  ['with a replica is restored if from: says so', { ...REPLICA, options: { from: 'latest' } }, `pause-117-0,${RESTORED}`],
  ['with a replica stays if the node refuses', { ...REPLICA, program: { zfsSnapshots, ...refusing } }, 'still answers'],
  ['without a replica is restored', {}, RESTORED],
  ['without a replica stays if the node refuses', { program: refusing }, 'still answers'],
  ['is never restored by a schedule', { around: { asker: { ...alice, schedule: 'any' } as never } }, /^No other node has a copy/],
  ['is not restored under the approval of a replica', { around: { previous: { intent: {} } as never } }, /^No other node has a copy/],
  ['without any source has both reasons', { arrange: (world) => (world.backups = []) }, /no backup.*No other node has a copy.*bring ovh2 back/],
  ['on a thin pool needs no tools of ZFS', { arrange: onThinPools, program: noZfs }, RESTORED],
  ['on ZFS needs them', { program: noZfs }, 'zfs is not on this node'],
])('a guest %s', async (_, outage, expected) => {
  expect(await outcomeOf(outage)).toMatch(expected);
});

test('a replica is taken and started only while its node is off, and given back with its job if that fails', async () => {
  const plan = await recovering(REPLICA);
  expect(plan.steps.filter(({ whileOff }) => whileOff).map(({ name }) => name)).toEqual([
    'end-receive',
    'take',
    'start',
  ]);
  expect(stepOf(plan, 'take')?.undo).toMatchObject([{ call: { verb: 'guest.return', args: { to: 'ovh2' } } }]);
  expect(stepOf(plan, 'pause-117-0')?.undo).toMatchObject([
    { ifAtHome: { home: { node: 'ovh2' }, elsewhere: 'ovh4' } },
  ]);
  expect(plan.risks.map(({ code }) => code)).toContain('older-copy');
});

test('a backup in the place of a replica has that danger', async () => {
  expect((await recovering({ ...REPLICA, options: { from: 'latest' } })).risks.map(({ code }) => code)).toContain(
    'newer-copy',
  );
});
