import { expect, test } from 'vitest';
import { lockCheck } from '../../../handlers/checks/lock.ts';
import type { PlanChange } from '../../../src/core/changes/change.ts';
import { planOf, refusalOf } from '../../support/commands/call-command.ts';
import { fakeView, fourNodes } from '../../support/commands/fake-cluster-reader.ts';
import { answering, guest, off } from '../../support/commands/scenario.ts';
import { expectFindings, guard, NOTHING, type Row, refused } from './findings.ts';
import { destroy, ha, other, recover, removeDisk, start, stop } from './sample-changes.ts';

const locked = (vmid: number, status: 'running' | 'stopped', lock: string) => {
  const world = fourNodes();
  world.guests = world.guests.map((guest) => (guest.vmid === vmid ? { ...guest, status, lock } : guest));
  return world;
};

test('a hibernated VM can be started, which wakes it up', async () => {
  expect((await planOf('vm start', { vmid: '200' }, locked(200, 'stopped', 'suspended'))).steps).toHaveLength(1);
  const { next } = await refusalOf(
    'backup run',
    { vmid: '200', storage: 'backups' },
    locked(200, 'stopped', 'suspended'),
  );
  expect(next).toContain('start it first: {root}vm start vmid:200');
});

test('a container that is mounted on its node can be started and stopped, but not snapshotted', async () => {
  expect((await planOf('ct start', { vmid: '110' }, locked(110, 'stopped', 'mounted'))).steps).toHaveLength(1);
  expect((await planOf('ct stop', { vmid: '103' }, locked(103, 'running', 'mounted'))).steps).toHaveLength(1);
  const options = { vmid: '103', snapshot: 'v9' };
  const { next } = await refusalOf('snapshot create', options, locked(103, 'running', 'mounted'));
  expect(next).toContain('pct unmount 103');
});

test('a lock that a killed backup left is told how to clear', async () => {
  const { next } = await refusalOf('ct stop', { vmid: '103' }, locked(103, 'running', 'backup'));
  expect(next).toBe(
    'try again when the backup has ended; if no task does that any more, {root}ct unlock vmid:103, or on ovh1: pct unlock 103',
  );
});

const UNLOCKED = [guard('unlocked')];
const LOCKS = [
  'backup',
  'clone',
  'create',
  'migrate',
  'mounted',
  'rollback',
  'snapshot',
  'snapshot-delete',
  'suspended',
];
const PASSES: readonly (readonly [string, PlanChange, readonly string[]])[] = [
  ['a start', start(), ['mounted', 'suspended']],
  ['a forced stop', stop({ how: 'force' }), ['mounted']],
  ['a stop with its node', stop({ how: 'with-node' }), ['mounted']],
  ['a shutdown', stop(), []],
  ['a change of HA', ha(), ['backup', 'snapshot', 'snapshot-delete']],
  ['the deletion of a disk', removeDisk(), []],
];

// biome-ignore format: this is a table
test.each<Row>([
  ['records that there is no lock', start(), UNLOCKED],
  ['judges each change of a guest', [start(), destroy()], refused('conflict', 'locked'), guest(103, { lock: 'mounted' })],
  ['goes by the list where the guest cannot be read', start(), refused('conflict', 'locked'), guest(103, { lock: 'backup' }), off('ovh1')],
  ['does not believe the last word of a failed node', [recover(), start()], NOTHING, guest(103, { lock: 'backup' })],
  ['lets a change pass that opts out', other({ skips: { lock: 'why' } }), NOTHING, guest(103, { lock: 'backup' })],
])('the check lock %s', (_name, ...row) => expectFindings(lockCheck, ...row));

test.each<Row>(
  PASSES.flatMap(([name, change, harmless]) =>
    LOCKS.map(
      (lock): Row =>
        harmless.includes(lock)
          ? [`lets ${name} pass the lock ${lock}`, change, UNLOCKED, guest(103, { lock })]
          : [
              `stops ${name} at the lock ${lock}`,
              change,
              refused('conflict', `locked (${lock})`),
              guest(103, { lock }),
            ],
    ),
  ),
)('the check lock %s', (_name, ...row) => expectFindings(lockCheck, ...row));

const lockedSince = answering({
  guestDetailFromConfig: async (listed) => ({ ...(await fakeView(fourNodes()).guestDetail(listed)), lock: 'backup' }),
});

test('the check lock sees a lock that the list does not show yet', () =>
  expectFindings(lockCheck, start(), refused('conflict', 'locked (backup)'), lockedSince));
