import { afterEach, beforeEach, expect, test } from 'vitest';
import { planOf } from '../../support/commands/call-command.ts';
import { type FakeWorld, fourNodes, job } from '../../support/commands/fake-cluster-reader.ts';
import {
  asIs,
  disabledJob,
  expectRefusedWithAdvice,
  isOff,
  jobInRemoval,
  ofGuest,
  ofStorage,
  type RefusalRow,
} from '../../support/commands/refusal-cases.ts';
import { openWorld, type World } from '../../support/fakes/bot-world.ts';

/** The first run of a new job writes over whatever the target has of the guest. */
let world: World;
beforeEach(async () => {
  world = await openWorld({ ssh: true });
  world.simulator.replicationRound();
});
afterEach(() => world.close());

/** 104 ran on ovh2 until that failed; somebody removed only the job and started it on ovh1 by hand. */
function ranThere(): void {
  const { state } = world.simulator.world;
  state.jobs.delete('104-0');
  world.guest(104)!.node = 'ovh1';
}
const disksOn = (node: string) =>
  world.simulator.world.volumes.filter((each) => each.vmid === 104 && each.node === node).map(({ volid }) => volid);

test('a node that has an older copy of the guest, or a newer one, is refused as a target', async () => {
  ranThere();
  const [disk] = disksOn('ovh2');
  await world.oscar.says('replication add 104 ovh2');
  const refusal = await world.oscar.reads('No replication job to ovh2 was added for CT 104 mongodb');
  expect(refusal).toContain(`ovh2 already has ${disk}`);
  expect(refusal).toContain('newer data may be there if a guest 104 ran on ovh2 before');
  expect(refusal).toContain('storage space node:ovh2');
  expect(world.writes()).toEqual([]);
  // Where nothing of it is, it may go.
  await world.oscar.says('replication add 104 ovh4');
  await world.oscar.reads('replicate CT 104 mongodb from ovh1 to ovh4');
});

test('the way that the refusal names shows how to check that copy before it is deleted', async () => {
  ranThere();
  const [disk] = disksOn('ovh2');
  await world.oscar.says(`storage space node:ovh2 storage:${disk!.split(':')[0]}`);
  const card = await world.oscar.reads('Old copy of 104 mongodb');
  expect(card).toContain('keep it, it has changes of its own');
  expect(card).toContain(`pvesm free ${disk}`);
});

test('a bandwidth limit is shown in the unit of Proxmox, and the job gets it', async () => {
  await world.oscar.says('replication add 104 ovh4 rate:100 Mbit/s');
  await world.oscar.reads('replicate CT 104 mongodb', 'at up to 12.5 MB/s');
  await world.oscar.runsIt();
  await world.oscar.reads('Replication added', 'at up to 12.5 MB/s');
  expect(world.simulator.world.state.jobs.get('104-1')).toMatchObject({ target: 'ovh4', rate: 12.5 });
});

test('a unit after a blank is never dropped from the limit, and a refusal says what is wrong with it', async () => {
  for (const [rate, why] of Object.entries({
    '100 Mbps': 'bits or bytes',
    '5 Mbit/s': 'below 1 MB/s',
    '900 kB/s': 'below 1 MB/s',
  })) {
    await world.oscar.says(`replication add 104 ovh4 rate:${rate}`);
    expect(await world.oscar.reads(rate, why)).not.toMatch(/too many|Did you mean/);
  }
  expect(await world.store.requests({ limit: 1 })).toEqual([]);
  await world.oscar.says('replication add 104 ovh4 rate:50 MB/s');
  await world.oscar.reads('at up to 50 MB/s');
});

test('a target that is off gets the other nodes offered, but not that of the guest', async () => {
  await world.simulator.unplug('ovh4');
  await world.oscar.says('replication add 104 ovh4');
  expect(await world.oscar.reads('ovh4 is offline')).toContain('choose another node: target:ovh1, target:ovh3');
});

const bindMount = ofGuest(1, { volumes: [{ key: 'mp0', volid: '/mnt/data', replicate: true }] });
const skippedBindMount = ofGuest(1, { volumes: [{ key: 'mp0', volid: '/mnt/data', replicate: false }] });
const mayOnlyAudit110 = (world: FakeWorld) => (world.permissions = { '/': ['VM.Replicate'], '/vms/110': ['VM.Audit'] });
const mayAllocateOneStorageOn8 = (world: FakeWorld) => {
  world.version = { major: 8, minor: 4, text: '8.4.21' };
  world.permissions = { '/': ['VM.Replicate'], '/storage/local-zfs': ['Datastore.Allocate'] };
};

// biome-ignore format: this is a table
test.each<RefusalRow>([
  ['replication add', 'replicating to its own node', { vmid: '110', target: 'ovh1' }, asIs, 'bad-input', /on ovh1 itself/],
  ['replication add', 'replicating to an unknown node', { vmid: '110', target: 'ovh9' }, asIs, 'not-found', /There is no node ovh9/],
  ['replication add', 'replicating to a dead node', { vmid: '110', target: 'ovh3' }, isOff('ovh3'), 'unavailable', /ovh3 is offline/],
  ['replication add', 'a second job to one target', { vmid: '103', target: 'ovh3' }, asIs, 'conflict', /Job 103-0 already copies the guest there/],
  ['replication add', 'a second job where the first is disabled', { vmid: '103', target: 'ovh3' }, disabledJob, 'conflict', /Job 103-0 to that node is disabled/],
  ['replication add', 'a job to a target that is just being removed', { vmid: '103', target: 'ovh3' }, jobInRemoval, 'conflict', /being removed/],
  ['replication add', 'replicating without the storage', { vmid: '110', target: 'ovh3' }, ofStorage('ovh3', { id: 'tank' }), 'conflict', /no storage local-zfs; both sides/],
  ['replication add', 'replicating a bind mount', { vmid: '110', target: 'ovh3' }, bindMount, 'conflict', /mp0 is a bind or device mount/],
  ['replication add', 'replicating nothing', { vmid: '110', target: 'ovh3' }, skippedBindMount, 'conflict', /None of its disks needs a copy/],
  ['replication add', 'replicating without the right on 9', { vmid: '110', target: 'ovh3' }, mayOnlyAudit110, 'no-privilege', /VM\.Replicate on \/vms\/110/],
  ['replication add', 'replicating without the right on 8', { vmid: '110', target: 'ovh3' }, mayAllocateOneStorageOn8, 'no-privilege', /Datastore\.Allocate on \/storage \(PVE 8\)/],
])('%s refuses %s, says why and what next', expectRefusedWithAdvice);

test('the number of a removed job is taken until it is gone', async () => {
  const world = fourNodes();
  world.jobs = [job('110-0', 'ovh1', 'ovh2', { removing: true })];
  const around = { reserved: ['replication/off/110-1'] };
  const plan = await planOf('replication add', { vmid: '110', target: 'ovh3' }, world, around);
  expect(plan.intent['job']).toBe('110-2');
});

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

test('rights that cannot be read are shown, not assumed', async () => {
  const world = fourNodes();
  world.permissions = {};
  const plan = await planOf('replication add', { vmid: '110', target: 'ovh3' }, world);
  expect(plan.observations.at(-1)).toEqual({
    label: 'Token rights',
    value: 'not checked: the token cannot read its own rights',
  });
});
