import { expect, test } from 'vitest';
import { planOf, refusalOf } from '../../support/commands/call-command.ts';
import { type FakeWorld, fourNodes, GIB, job } from '../../support/commands/fake-cluster-reader.ts';
import { dangerCodes } from '../../support/commands/outcomes.ts';
import {
  asIs,
  expectRefusedWithAdvice,
  isOff,
  ofGuest,
  type RefusalRow,
  twoOff,
} from '../../support/commands/refusal-cases.ts';
import { disks, scenarioWith, storage } from '../../support/commands/scenario.ts';
import { paramsOf } from '../plan-parts.ts';

const cannotSnapshotMount = (world: FakeWorld) => {
  world.unable = [110];
  ofGuest(1, { volumes: [{ key: 'mp0', volid: '/mnt/data', replicate: true }] })(world);
};
const MOUNT_IS_LEFT_OUT = /mp0 \(\/mnt\/data\) is a bind or device mount.*A backup leaves such mounts out too/;

// biome-ignore format: this is a table
test.each<RefusalRow>([
  ['snapshot create', 'a snapshot name that is taken', { vmid: '103', snapshot: 'before-upgrade' }, asIs, 'conflict', /taken by a snapshot that is 5 h old/],
  ['snapshot create', 'a snapshot name that is reserved', { vmid: '103', snapshot: 'v3' }, asIs, 'conflict', /snapshot name v3 is reserved/, { reserved: ['snapshot/off/103/v3'] }],
  ['snapshot create', 'a guest with a bind mount', { vmid: '110', snapshot: 'v3' }, cannotSnapshotMount, 'conflict', MOUNT_IS_LEFT_OUT],
  ['snapshot create', 'a guest on a directory', { vmid: '110', snapshot: 'v3' }, (world) => (world.unable = [110]), 'conflict', /rootfs \(local-zfs:subvol-110-disk-0\) cannot have snapshots/],
  ['snapshot create', 'a snapshot under a lock', { vmid: '103', snapshot: 'v3' }, ofGuest(0, { lock: 'backup' }), 'conflict', /locked \(backup\)/],
  ['snapshot create', 'a snapshot on a dead node', { vmid: '117', snapshot: 'v3' }, isOff('ovh2'), 'unavailable', /ovh2 is offline/],
  ['snapshot create', 'a snapshot without quorum', { vmid: '103', snapshot: 'v3' }, twoOff, 'no-quorum', /The cluster has no quorum/],
  ['snapshot create', 'a snapshot of a hidden guest', { vmid: '103', snapshot: 'v3' }, asIs, 'not-found', /no such guest/, { sees: (vmid) => vmid !== 103 }],
])('%s refuses %s, says why and what next', expectRefusedWithAdvice);

test('a snapshot on a storage that is nearly full says what it will hold on to', async () => {
  const world = fourNodes();
  world.storages['ovh1']![0] = { ...world.storages['ovh1']![0]!, free: 20 * GIB };
  const plan = await planOf('snapshot create', { vmid: '103', snapshot: 'v3' }, world);
  expect(dangerCodes(plan)).toEqual(['little-room']);
  expect(plan.observations).toContainEqual({ label: 'Free', value: 'local-zfs 20 GiB' });
  expect(paramsOf(plan)['description']).toBe('bascule:{run}');
});

test('a snapshot is said to be replicated only by a job that is not disabled', async () => {
  const world = fourNodes();
  world.jobs = [job('103-0', 'ovh1', 'ovh3', { disabled: true }), job('103-1', 'ovh1', 'ovh4')];
  const plan = await planOf('snapshot create', { vmid: '103', snapshot: 'v3' }, world);
  expect(plan.intent['copies']).toBe('103-1 to ovh4');
});

test.each([
  [{ efidisk0: 'files:200/vm-200-disk-2.raw' }, 'efidisk0 (files:200/vm-200-disk-2.raw)'],
  [{ tpmstate0: 'files:200/vm-200-disk-2.raw' }, 'tpmstate0 (files:200/vm-200-disk-2.raw)'],
  [{ sata0: '/dev/sdb', sata1: 'thick:vm-200-disk-0' }, 'sata0 (/dev/sdb) and sata1 (thick:vm-200-disk-0)'],
  [{ sata0: 'san:0.0.1' }, 'sata0 (san:0.0.1) or scsi0 (local-zfs:vm-200-disk-0) or scsi1 (files:200/a.qcow2)'],
])('a VM with %o is refused a snapshot, and only the disks that can be at fault are named', async (more, named) => {
  const innocent = {
    scsi0: 'local-zfs:vm-200-disk-0',
    scsi1: 'files:200/a.qcow2',
    ide0: 'files:200/vm-200-cloudinit.raw,media=cdrom',
    ide2: 'none,media=cdrom',
    unused0: 'files:200/vm-200-disk-1.raw',
  };
  const { world } = scenarioWith(
    storage('files', { type: 'dir' }),
    storage('thick', { type: 'lvm' }),
    storage('san', { type: 'iscsi' }),
    disks(200, { ...innocent, ...more }),
  );
  const { why, next } = await refusalOf(
    'snapshot create',
    { vmid: '200', snapshot: 'v1' },
    { ...world, unable: [200] },
  );
  expect(why).toBe(`${named} cannot have snapshots, and Proxmox snapshots all disks or none`);
  expect(String(next).includes('move that disk')).toBe(!named.includes('/dev/'));
});
