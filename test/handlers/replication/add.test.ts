import { expect, test } from 'vitest';
import { expectPlan, type Row, typed } from '../../support/commands/command-cases.ts';
import type { FakeWorld } from '../../support/commands/fake-cluster-reader.ts';
import {
  asIs,
  expectRefusedWithAdvice,
  isOff,
  ofGuest,
  type RefusalRow,
} from '../../support/commands/refusal-cases.ts';
import { around, off, world } from '../../support/commands/scenario.ts';
import type { World } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';
import { conflict, gone, otherJob } from './job-scenario.ts';

/** 104 ran on ovh2 until that failed; its job was removed, and it started on ovh1 by hand. Returns the disk left there. */
function ranThere(world: World): string | undefined {
  const { state } = world.simulator.world;
  state.jobs.delete('104-0');
  world.guest(104)!.node = 'ovh1';
  return world.simulator.world.volumes.find(({ vmid, node }) => vmid === 104 && node === 'ovh2')?.volid;
}

async function openReplicated(): Promise<World> {
  const world = await openTestWorld({ ssh: true });
  world.simulator.replicationRound();
  return world;
}

test('a node that has an older copy of the guest, or a newer one, is refused as a target', async () => {
  const world = await openReplicated();
  const disk = ranThere(world);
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
  const world = await openReplicated();
  const disk = ranThere(world);
  await world.oscar.says(`storage space node:ovh2 storage:${disk!.split(':')[0]}`);
  const card = await world.oscar.reads('Old copy of 104 mongodb');
  expect(card).toContain('keep it, it has changes of its own');
  expect(card).toContain(`pvesm free ${disk}`);
});

test('the requester confirms a new job alone, and its bandwidth limit is in the unit of Proxmox', async () => {
  const world = await openReplicated();
  await world.oscar.says('replication add 104 ovh4 rate:100 Mbit/s');
  await world.oscar.reads('replicate CT 104 mongodb', 'at up to 12.5 MB/s');
  await world.oscar.runsIt();
  await world.oscar.reads('Replication added', 'at up to 12.5 MB/s');
  expect(world.simulator.world.state.jobs.get('104-1')).toMatchObject({ target: 'ovh4', rate: 12.5 });
});

test('a unit after a blank is never dropped from the limit, and a refusal says what is wrong with it', async () => {
  const world = await openReplicated();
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
  const world = await openReplicated();
  await world.simulator.unplug('ovh4');
  await world.oscar.says('replication add 104 ovh4');
  expect(await world.oscar.reads('ovh4 is offline')).toContain('choose another node: target:ovh1, target:ovh3');
});

const skippedBindMount = ofGuest(1, { volumes: [{ key: 'mp0', volid: '/mnt/data', replicate: false }] });
const mayOnlyAudit110 = (world: FakeWorld) => (world.permissions = { '/': ['VM.Replicate'], '/vms/110': ['VM.Audit'] });
const mayAllocateOneStorageOn8 = (world: FakeWorld) => {
  world.version = { major: 8, minor: 4, text: '8.4.21' };
  world.permissions = { '/': ['VM.Replicate'], '/storage/local-zfs': ['Datastore.Allocate'] };
};

// biome-ignore format: this is a table
test.each<RefusalRow>([
  ['replication add', 'replicating to an unknown node', { vmid: '110', target: 'ovh9' }, asIs, 'not-found', /There is no node ovh9/],
  ['replication add', 'replicating to a dead node', { vmid: '110', target: 'ovh3' }, isOff('ovh3'), 'unavailable', /ovh3 is offline/],
  ['replication add', 'replicating nothing', { vmid: '110', target: 'ovh3' }, skippedBindMount, 'conflict', /None of its disks needs a copy/],
  ['replication add', 'replicating without the right on 9', { vmid: '110', target: 'ovh3' }, mayOnlyAudit110, 'no-privilege', /VM\.Replicate on \/vms\/110/],
  ['replication add', 'replicating without the right on 8', { vmid: '110', target: 'ovh3' }, mayAllocateOneStorageOn8, 'no-privilege', /Datastore\.Allocate on \/storage \(PVE 8\)/],
])('%s refuses %s, says why and what next', expectRefusedWithAdvice);

// biome-ignore format: this is a table
test.each<Row>([
  ['announces a full first copy', { preview: { summary: /ovh4/, lines: [], details: [/everything/] }, result: { lines: ['Its job runs every 5 min.'] } }],
  ['takes a typed schedule', { sent: [{ schedule: '*/15' }] }, typed({ schedule: '*/15' })],
  ['skips a reserved number', { intent: { job: '103-2' } }, around({ reserved: ['replication/off/103-1'] })],
  ['skips that of a removed job until it is gone', { intent: { job: '103-3' } }, otherJob('103-1', { target: 'ovh2', removing: true }), around({ reserved: ['replication/off/103-2'] })],
  ['ignores the jobs of other guests', { intent: { job: '103-0' }, facts: [/Disks/, /none$/] }, world({ jobs: [] }), otherJob('110-0')],
  ['says that the rights are not checked', { facts: [/Disks/, /jobs/, 'Token rights: not checked: the token cannot read its own rights'] }, world({ permissions: {} })],
  ['needs a second node', conflict(/only one node/), gone('ovh2'), gone('ovh3'), gone('ovh4')],
  ['refuses a second job to one node', conflict(/Job 103-1 already copies the guest there/), otherJob('103-1')],
  ['says if that job is disabled', conflict(/Job 103-1 to that node is disabled/), otherJob('103-1', { disabled: true })],
  ['says if that job is being removed', conflict(/being removed/), otherJob('103-1', { removing: true })],
  ['changes the rate of that job, and keeps its schedule', { sent: [{ rate: 5 }], intent: { schedule: '22:00' } }, otherJob('103-1', { schedule: '22:00' }), typed({ rate: '5' })],
  ['changes it while its target is off', { sent: [{ schedule: '*/30' }] }, otherJob('103-1'), typed({ schedule: '*/30' }), off('ovh4')],
  ['leaves it disabled', { preview: { lines: [/Before/, /stays disabled/] } }, otherJob('103-1', { disabled: true }), typed({ rate: '5' })],
  ['has nothing to do if it has that rate', conflict(/already/), otherJob('103-1', { rate: 5 }), typed({ rate: '5' })],
  ['does not change it while it is being removed', conflict(/removed/), otherJob('103-1', { removing: true }), typed({ rate: '5' })],
])('replication add %s', (_name, expected, ...given) =>
  expectPlan('replication add', expected, typed({ vmid: '103', target: 'ovh4' }), ...given),
);

test('replication add takes the next number and the schedule of the config', () =>
  expectPlan(
    'replication add',
    {
      sent: [{ id: '103-1', target: 'ovh4', schedule: '*/5' }],
      reserves: ['replication/off/103-1'],
      guards: [/ovh4/, 'replicates:ovh1+ovh4/local-zfs', 'replication-free:103-1'],
      target: { identity: 'BC:24:11:00:01:03' },
      facts: [/local-zfs$/, /103-0 to ovh3$/],
    },
    typed({ vmid: '103', target: 'ovh4' }),
  ));

test('the plan and the list say what would keep a replica from starting', async () => {
  const world = await openReplicated();
  const { config } = world.guest(104)!;
  config['rootfs'] = `${config['rootfs']},replicate=0`;
  config['mp0'] = `${String(config['rootfs']).split(':')[0]}:subvol-104-disk-1,mp=/srv,size=1G`;
  config['mp1'] = '/mnt/photos,mp=/photos,replicate=0';
  await world.oscar.says('replication list 104');
  expect(await world.oscar.reads('NOT OK')).toContain('no system disk: without mp1, rootfs');
  await world.oscar.says('replication add 104 ovh4');
  const plan = await world.oscar.reads('The replica lacks the system disk rootfs');
  expect(plan).toContain('mp1 is /mnt/photos of ovh2, which does not move along');
});
