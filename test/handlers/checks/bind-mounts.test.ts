import { test } from 'vitest';
import { bindMountsCheck } from '../../../handlers/checks/bind-mounts.ts';
import { aboutCluster, disks, guest, hidden, off } from '../../support/commands/scenario.ts';
import { expectFindings, NOTHING, note, type Row } from './findings.ts';
import {
  backUp,
  destroy,
  joinJob,
  move,
  ROOT_DISK,
  recover,
  replication,
  resizeDisk,
  rollback,
  snapshot,
} from './sample-changes.ts';

const withBindMount = (vmid: number) => disks(vmid, { rootfs: ROOT_DISK, mp0: '/tank/photos,mp=/photos' });
const withShare = guest(200, {
  devices: [
    { key: 'hostpci0', mapping: 'gpu' },
    { key: 'virtiofs0', mapping: 'media' },
  ],
});
const LEFT_OUT = [
  [snapshot(), 'Not included in Proxmox snapshots'],
  [rollback(), 'Not rolled back'],
  [backUp(), 'Not backed up'],
  [joinJob({ vmid: 103 }), 'Not backed up'],
  [replication(), 'Not replicated'],
  [move(), 'Not moved'],
  [recover(), 'Not moved'],
  [resizeDisk(), 'Not included in these sizes'],
  [destroy(), 'Not deleted'],
] as const;

// biome-ignore format: this is a table
test.each<Row>([
  ...LEFT_OUT.map(([change, words]): Row => [`says "${words}" for ${change.kind}`, change, [note(words, 'mp0 /photos')]]),
  ['says nothing of a guest without one', move({ vmid: 110 }), NOTHING],
  ['names the virtiofs share of a VM, and no other device', backUp({ vmid: 200 }), [note('Not backed up: virtiofs0 media (a virtiofs share)')], withShare],
  ['says nothing of a VM without a share', backUp({ vmid: 200 }), NOTHING],
  ['tells containers and VMs apart', [backUp(), backUp({ vmid: 200 })], [note('bind mounts of 103 robotoff.'), note('virtiofs shares of 200 win.')], withShare],
  ['says nothing of a hidden guest', move(), NOTHING, hidden(103)],
  ['names the guests where there are two', [move(), move({ vmid: 110 })], [note('of 103 robotoff', '110 metabase')], withBindMount(110)],
  ['names the guest where the plan is not about it', move(), [note('of 103 robotoff')], aboutCluster],
  ['does not name the guest that the plan is about', move(), [note(/^(?!.*robotoff)/, 'Not moved')]],
  ['says once what each kind of change leaves out', [snapshot(), backUp(), joinJob({ vmid: 103 })], [note('Not included in Proxmox snapshots'), note('Not backed up')]],
  ['says nothing of a guest that cannot be read', move(), NOTHING, off('ovh1')],
])('the check bind-mounts %s', (_name, changes, finds, ...given) =>
  expectFindings(bindMountsCheck, changes, finds, withBindMount(103), ...given),
);
