import { expect, test } from 'vitest';
import { parseSnapshotVolumes } from '../../../../src/core/pve/guest-config.ts';
import { planOf } from '../../../support/commands/call-command.ts';
import { fourNodes, NOW } from '../../../support/commands/fake-cluster-reader.ts';
import { fakeNodes, zfsOf, zfsSnapshot } from '../../../support/commands/fake-nodes.ts';
import { copiedAt } from '../../../support/commands/replication-times.ts';
import { everyone, HOUR, scheduledSnapshot } from '../schedule/scheduled-guests.ts';

const expired = scheduledSnapshot('hourly', NOW / 1000 - 100 * HOUR);
const defaults = { ...everyone, snapshots: [{ vmids: [103], tags: [], keep: { hourly: 36 * HOUR } }] };

/** Without `onDisk` the bot has no SSH access. */
type Given = { onDisk?: boolean; hoursUp?: number; hoursSinceSync?: number; more?: Record<string, string> };

// biome-ignore format: this is a table
test.each<[string, boolean, Given]>([
  ['that only the config has', true, { onDisk: false }],
  ['whose saved memory is missing', true, { onDisk: true, more: { vmstate: 'local-zfs:vm-103-state-x' } }],
  ['that the disk has, also after a reboot', false, { onDisk: true, hoursUp: 1 }],
  ['with a second disk outside ZFS', false, { onDisk: true, more: { mp0: 'ceph:vm-103-disk-1' } }],
  ['with the disk of another number', false, { onDisk: true, more: { mp0: 'local-zfs:subvol-999-disk-0' } }],
  ['that cannot be checked, where no node was down since', false, {}],
  ['that cannot be checked, where a node was down since', true, { hoursUp: 99 }],
  ['that cannot be checked, and that replication has not passed', false, { hoursUp: 99, hoursSinceSync: 101 }],
])('the expiry of a snapshot %s is forced: %s', async (_name, isForced, { onDisk, hoursUp = 101, hoursSinceSync = 0, more }) => {
  const world = fourNodes();
  world.snapshots[103] = [expired, scheduledSnapshot('hourly', NOW / 1000)];
  world.snapshotVolumes = { 103: [...parseSnapshotVolumes(expired.name, { rootfs: 'local-zfs:subvol-103-disk-0', ...more })] };
  world.nodes = world.nodes.map((node) => ({ ...node, uptime: hoursUp * HOUR }));
  world.states = world.states.map((state) => ({ ...state, ...copiedAt(NOW / 1000 - hoursSinceSync * HOUR) }));
  const zfsSnapshots = async () => zfsOf(onDisk ? [zfsSnapshot(expired.name, 100)] : []);
  const nodes = fakeNodes(onDisk === undefined ? [] : ['ovh1'], { zfsSnapshots });
  const { steps } = await planOf('snapshot keep', {}, world, { defaults, nodes });
  expect(steps.map(({ call }) => 'params' in call && call.params)).toEqual([isForced ? { force: 1 } : {}]);
});

test.each([
  ['is forced, although the guest has just started', 'vzstart', true],
  ['is not forced just after a rollback, and the plan warns of the lock', 'vzrollback', false],
])('without SSH, the deletion of the newest snapshot after an outage %s', async (_name, type, isForced) => {
  const world = fourNodes();
  const now = NOW / 1000;
  world.snapshots[103] = [expired];
  world.nodes = world.nodes.map((node) => ({ ...node, uptime: HOUR }));
  world.guests = world.guests.map((guest) => ({ ...guest, uptime: 10 }));
  world.states = world.states.map((state) => ({ ...state, ...copiedAt(now - 60) }));
  world.tasks = [{ type, start: now - 20, end: now - 10 } as never];
  const wanted = { vmid: '103', snapshot: expired.name };
  const { steps, observations } = await planOf('snapshot delete', wanted, world, { nodes: fakeNodes([]) });
  expect(steps.map(({ call }) => 'params' in call && call.params)).toEqual([isForced ? { force: 1 } : {}]);
  expect(observations.some(({ value }) => value.includes('locks the guest'))).toBe(!isForced);
});
