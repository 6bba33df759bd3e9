import { expect, test } from 'vitest';
import { ONLY_BY_HAND, whyCannotReplicate } from '../../../../handlers/replication/jobs/obstacle.ts';
import { planOf } from '../../../support/commands/call-command.ts';
import {
  type CommandScenario,
  contextOf,
  expectOutcome,
  expectPlan,
  type Row,
  typed,
} from '../../../support/commands/command-cases.ts';
import { fourNodes } from '../../../support/commands/fake-cluster-reader.ts';
import { disks, off, storage, world } from '../../../support/commands/scenario.ts';
import { conflict, oldDisks, ROOT } from '../job-scenario.ts';

async function obstacle(scenario: CommandScenario) {
  const { reader } = contextOf(scenario);
  return whyCannotReplicate(
    await reader.guestDetail(await reader.findGuest('103')),
    scenario.options['target'],
    reader,
  );
}
const toOvh4 = typed({ target: 'ovh4' });

// biome-ignore format: this is a table
test.each<Row>([
  ['none without a target', undefined],
  ['none with a sound target', undefined, toOvh4],
  ['a storage of the target', /not active on ovh4/, toOvh4, storage('local-zfs', { active: false }, 'ovh4')],
  ['an old disk there', /already has/, toOvh4, oldDisks('local-zfs', 103)],
  ['a token that may replicate nothing', ONLY_BY_HAND, world({ permissions: { '/': ['VM.Audit'] } })],
  ['a token that may replicate only others', /lacks VM.Replicate/, world({ permissions: { '/': [], '/vms/110': ['VM.Replicate'] } })],
  ['a token with only the right of Proxmox 8', /lacks VM.Replicate/, world({ permissions: { '/': ['Datastore.Allocate'] } })],
  ['none if the token sees no rights', undefined, world({ permissions: {} })],
  ['none if its rights cannot be read', undefined, world({ broken: { permissions: 'timeout' } })],
])('the obstacle to a replica is %s', (_name, ...row) => expectOutcome(obstacle, ...row));

const beside = (more: Record<string, string>) => disks(103, { rootfs: ROOT, ...more });
const copies = (...storages: string[]) => ({ intent: { storages } });
const ON_DIR = 'local:103/vm-103-disk-1.raw';

// biome-ignore format: this is a table
test.each<Row>([
  ['offers the other nodes that are up', { refused: 'bad-input', why: /on ovh1 itself/, next: /: target:ovh2, target:ovh4$/ }, typed({ target: 'ovh1' }), off('ovh3')],
  ['says so if none is up', { next: /no other node/ }, typed({ target: 'ovh1' }), off('ovh2', 'ovh3', 'ovh4')],
  ['sorts the storages', copies('fast', 'local-zfs', 'tank'), storage('fast'), storage('tank'), beside({ mp0: 'tank:subvol-103-disk-2', mp1: 'fast:subvol-103-disk-1' })],
  ['skips a shared disk', copies('local-zfs'), beside({ mp0: 'backups:103/vm-103-disk-1.raw' })],
  ['skips an excluded mount', copies('local-zfs'), beside({ mp0: '/srv,mp=/srv,replicate=0' })],
  ['skips CD drives', copies('local-zfs'), beside({ ide0: 'local:iso/a.iso,media=cdrom', ide1: 'none,media=cdrom' })],
  ['refuses a bind mount', conflict(/mp0 is a bind or device mount/), beside({ mp0: '/srv,mp=/srv' })],
  ['refuses a guest on shared storage, which needs no replica', conflict(/None of its disks/), storage('local-zfs', { shared: true })],
  ['needs the storage on the target', conflict(/ovh4 has no storage fast; both sides/), storage('fast', {}, 'ovh1'), beside({ mp0: 'fast:subvol-103-disk-1' })],
  ['needs it on the source', conflict(/ovh1 has no storage/), beside({ mp0: 'fast:subvol-103-disk-1' })],
  ['needs it active', { refused: 'unavailable', why: /not active on ovh4/ }, storage('local-zfs', { active: false }, 'ovh4')],
  ['advises moving a disk to ZFS', { ...conflict(/only ZFS/), next: /^move/ }, beside({ mp0: ON_DIR })],
  ['advises deleting an unused one', { next: /unused0: .*disk remove/ }, beside({ unused0: ON_DIR })],
  ['names the snapshot that holds one', { next: /delete that snapshot/ }, world({ snapshotVolumes: { 103: [{ key: 'mp0', storage: 'local', volid: ON_DIR, replicate: true, snapshot: 'old' }] } })],
])('replication add %s', (_name, expected, ...given) => expectPlan('replication add', expected, typed({ vmid: '103' }), toOvh4, ...given));

test('a VM is replicated without its CD, its cloud-init disk and excluded devices of the host', async () => {
  const world = fourNodes();
  const volume = (key: string, volid: string, storage?: string) => ({ key, volid, storage, replicate: true });
  const device = volume('scsi1', '/dev/disk/by-id/x');
  const vm = world.guests[3]!;
  world.guests[3] = { ...vm, volumes: [device] };
  await expect(planOf('replication add', { vmid: '200', target: 'ovh4' }, world)).rejects.toThrow(
    'scsi1 is a bind or device mount (/dev/disk/by-id/x), which cannot be replicated',
  );
  world.guests[3] = {
    ...vm,
    volumes: [
      volume('ide2', 'local:iso/debian-13.iso', 'local'),
      volume('ide0', 'local-zfs:vm-200-cloudinit', 'local-zfs'),
      volume('sata0', 'none'),
      { ...device, replicate: false },
      volume('scsi0', 'local-zfs:vm-200-disk-0', 'local-zfs'),
    ],
  };
  const plan = await planOf('replication add', { vmid: '200', target: 'ovh4' }, world);
  expect(plan.intent['storages']).toEqual(['local-zfs']);
});
