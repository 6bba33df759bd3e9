import { expect, test } from 'vitest';
import { findNodeWithItsDisks } from '../../../../handlers/guest/recover/restore-on-running-node.ts';
import { failed } from '../../../src/runs/scripted.ts';
import { alice } from '../../../support/commands/call-command.ts';
import { type FakeWorld, job, withNodesOff } from '../../../support/commands/fake-cluster-reader.ts';
import { keeping, setAside } from '../../../support/commands/set-aside.ts';
import {
  CONTAINER,
  changeGuest,
  type Outage,
  outcomeOf,
  RESTORED,
  ROOTFS,
  recovering,
  SECONDS,
  stepOf,
} from './lost-guest.ts';

const underHa = (world: FakeWorld) =>
  (world.services = [{ sid: 'ct:117', node: 'ovh2', crmState: 'error', state: 'error' }]);
/** HA has moved the guest from ovh3 to ovh2. */
const movedByHa = (world: FakeWorld) => [underHa(world), withNodesOff(world, 'ovh3')];
const withJob =
  (more = {}) =>
  (world: FakeWorld) =>
    world.jobs.push({ ...job('117-0', 'ovh2', 'ovh3'), ...more });
const WITH_ONE_DISK_LEFT: Outage = {
  config: { ...CONTAINER, mp0: 'local-zfs:subvol-117-disk-1,mp=/srv,backup=1,size=8G' },
  arrange: (world) => [underHa(world), Object.assign(world, { disksOn: { 117: ['ovh2'] }, lostDisks: [ROOTFS] })],
};
const FENCED = { outage: { fencedAt: SECONDS - 600 } };

// biome-ignore format: this is a table
test.each<[string, Outage, string | RegExp]>([
  ['on a failed pool is restored without seen:', { pool: 'failed' }, new RegExp(`^${RESTORED}$`)],
  ['on an empty pool is restored', { pool: 'empty' }, new RegExp(`^${RESTORED}$`)],
  ['that still counts as running is not', { pool: 'failed', arrange: (world) => changeGuest(world, { status: 'running' }) }, /may still run there.*switch ovh2 off.*ask again/],
  ['whose disks are there is not', { pool: 'empty', arrange: (world) => (world.disksOn = {}) }, 'node ovh2 is online'],
  ['that is locked is not', { pool: 'empty', arrange: (world) => changeGuest(world, { lock: 'rollback' }) }, 'rollback'],
  ['without a backup has both reasons', { pool: 'failed', arrange: (world) => (world.backups = []) }, /has all its disks.*no backup.*Next: repair the pool/],
  ['is never restored by a schedule', { pool: 'empty', around: { asker: { ...alice, schedule: 'any' } as never } }, /^Neither ovh2/],
  ['is not restored under the approval of a replica', { pool: 'empty', around: { previous: { intent: {} } as never } }, /^Neither ovh2/],
  ['is not restored if its node has no program', { pool: 'empty', arrange: (world) => changeGuest(world, { node: 'ovh1' }) }, /^Neither ovh1/],
  ['is not restored if its node refuses', { pool: 'empty', program: { dryRun: () => Promise.reject(failed('it runs here')) } }, 'it runs here'],
  ['has its replication disabled first', { pool: 'empty', arrange: withJob() }, /^pause-117-0,hold/],
  ['whose job is being removed is not restored', { pool: 'empty', arrange: withJob({ removing: true }) }, 'is being removed'],
  ['under HA on a failed pool stays ignored', { pool: 'failed', arrange: underHa }, `disable,ignore,${RESTORED}`],
  ['under HA on an empty pool goes back to HA', { pool: 'empty', arrange: underHa }, 'disable,ignore,hold,aside,restore,contents,keep,manage,start'],
  ['under HA that still has one of its disks stays ignored', { pool: 'empty', ...WITH_ONE_DISK_LEFT }, `disable,ignore,${RESTORED}`],
  ['that HA has moved stays ignored', { pool: 'empty', arrange: movedByHa, around: FENCED }, `disable,ignore,${RESTORED}`],
  ['that HA has moved waits while its old node answers', { pool: 'empty', arrange: (world) => [movedByHa(world), Object.assign(world, { answering: ['ovh3'] })] }, 'ovh3 is still running'],
])('a guest %s', async (_, outage, expected) => {
  expect(await outcomeOf(outage)).toMatch(expected);
});

test.each([FENCED, {}])('the config that HA has moved is kept under the node that has its disks', async (around) => {
  const plan = await recovering({ pool: 'empty', arrange: movedByHa, around });
  expect(stepOf(plan, 'aside')).toMatchObject({
    call: { node: 'ovh2', args: { from: 'ovh2', keepOn: 'ovh3' } },
    whileOff: { node: 'ovh3' },
    undo: [{ call: { args: { to: 'ovh3' } } }],
  });
  expect(stepOf(plan, 'hold')?.call).toMatchObject({ value: { node: 'ovh3' } });
  expect(stepOf(plan, 'contents')?.call).toMatchObject({ value: { isIgnoredByHa: true } });
  expect(plan.risks.map(({ code }) => code)).toContain('ha-ignores');
});

test('a replica on a node that is off is named as a danger', async () => {
  const plan = await recovering({
    pool: 'failed',
    arrange: (world) => [withJob()(world), withNodesOff(world, 'ovh3')],
  });
  expect(plan.risks).toContainEqual({
    code: 'newer-copy',
    says: expect.stringContaining('ovh3 may have a newer copy'),
  });
});

test('kept disks with the names of the present ones are no copy to start from', async () => {
  const kept = keeping([setAside({ vmid: 117, node: 'ovh4', volumes: [ROOTFS], until: 1 })]);
  expect(
    await outcomeOf({ pool: 'empty', arrange: (world) => (world.disksOn = { 117: ['ovh4'] }), around: { kept } }),
  ).toBe(RESTORED);
});

// biome-ignore format: this is a table
test.each<[string, boolean, string[], string[], string | undefined, string | undefined]>([
  ['the node whose alert has named it', false, ['a', 'b'], [], 'b', 'b'],
  ['not that node once it is back', false, ['a'], [], 'b', undefined],
  ['under HA, the only node that is off', true, ['a'], [], undefined, 'a'],
  ['not one of two that are off', true, ['a', 'b'], [], undefined, undefined],
  ['no other node if its own pool has failed', true, ['a'], ['tank'], undefined, undefined],
  ['outside HA, no node that is off for another reason', false, ['a'], [], undefined, undefined],
])('the disks are on %s', (_, isManaged, unreachable, failedStorages, downWith, expected) => {
  expect(findNodeWithItsDisks({ isManaged, found: { unreachable, failedStorages } as never }, downWith)).toBe(expected);
});
