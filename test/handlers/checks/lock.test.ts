import { expect, test } from 'vitest';
import { planOf, refusalOf } from '../../support/commands/call-command.ts';
import { fourNodes } from '../../support/commands/fake-cluster-reader.ts';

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
