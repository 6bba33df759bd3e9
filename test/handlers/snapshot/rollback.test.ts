import { describe, expect, test } from 'vitest';
import type { ChangeCommand } from '../../../src/core/commands/command.ts';
import { commandNamed, defaults, planOf, refusalOf } from '../../support/commands/call-command.ts';
import { type FakeWorld, fourNodes, NOW, snapshot } from '../../support/commands/fake-cluster-reader.ts';
import { dangerCodes } from '../../support/commands/outcomes.ts';
import {
  asIs,
  expectRefusedWithAdvice,
  halfSnapshot,
  ofGuest,
  type RefusalRow,
} from '../../support/commands/refusal-cases.ts';
import { copiedAt } from '../../support/commands/replication-times.ts';

describe('snapshot rollback past scheduled snapshots', () => {
  const names = [5, 6, 7, 8].map((hour) => `bascule-hourly-20261115T0${hour}07`);
  const wanted = { vmid: '103', snapshot: 'before-upgrade' };
  const description = 'scheduled hourly\nbascule:abcdefgh';
  const scheduled = () => {
    const world = fourNodes();
    world.snapshots[103]!.push(...names.map((name, at) => snapshot(name, 4 - at, { description })));
    return world;
  };

  test('says how many go, which, and that a failure afterwards does not bring them back', async () => {
    const plan = await planOf('snapshot rollback', wanted, scheduled());
    const says = plan.risks.map((risk) => risk.says);
    expect(says).toContain(`4 newer scheduled snapshots are deleted first: ${names.join(', ')}.`);
    expect(plan.observations).toContainEqual({
      label: 'If somebody made newer snapshots with zfs',
      value: 'the rollback fails, and only the scheduled ones are gone',
    });
  });

  test('is refused while a replication that never ran needs them', async () => {
    const world = scheduled();
    world.states = [{ ...world.states[0]!, ...copiedAt(0) }];
    expect((await refusalOf('snapshot rollback', wanted, world)).next).toContain('replication run job:103-0');
  });
});

const HAS_NEWER = /only to the newest snapshot, and autodaily261114020001 has newer ones: before-upgrade/;
const mayOnlyRollBack = (world: FakeWorld) => (world.permissions = { '/': ['VM.Snapshot.Rollback'] });
const mayOnlySnapshot = (world: FakeWorld) =>
  (world.permissions = { '/': ['VM.Snapshot.Rollback'], '/vms': ['VM.Snapshot'] });
const snapshotWithMemory = (world: FakeWorld) => (world.snapshots[200] = [snapshot('golden', 3, { memory: true })]);

// biome-ignore format: this is a table
test.each<RefusalRow>([
  ['snapshot rollback', 'a name in another case', { vmid: '103', snapshot: 'Before-Upgrade' }, asIs, 'not-found', /no snapshot Before-Upgrade/],
  ['snapshot rollback', 'half a snapshot', { vmid: '103', snapshot: 'v3' }, halfSnapshot, 'conflict', /v3 is incomplete: creating or deleting it was interrupted/],
  ['snapshot rollback', 'an older snapshot on ZFS', { vmid: '103', snapshot: 'autodaily261114020001' }, asIs, 'conflict', HAS_NEWER],
  ['snapshot rollback', 'a token that may not start it after a rollback', { vmid: '103', snapshot: 'before-upgrade' }, mayOnlyRollBack, 'no-privilege', /lacks VM\.PowerMgmt on \/vms\/103/],
  ['snapshot rollback', 'a token that may not roll back', { vmid: '103', snapshot: 'before-upgrade' }, mayOnlySnapshot, 'no-privilege', /lacks VM\.Snapshot\.Rollback on \/vms\/103/],
  ['snapshot rollback', 'a guest of unknown state', { vmid: '103', snapshot: 'before-upgrade' }, ofGuest(0, { status: 'unknown' }), 'unavailable', /does not report whether it runs/],
  ['snapshot rollback', 'to keep a VM down whose memory comes back', { vmid: '200', snapshot: 'golden', start: 'no' }, snapshotWithMemory, 'bad-input', /golden includes its memory/],
])('%s refuses %s, says why and what next', expectRefusedWithAdvice);

test('a rollback says what is lost, what stops, and that protection does not help', async () => {
  const world = fourNodes();
  const roll = (options = {}) =>
    planOf('snapshot rollback', { vmid: '103', snapshot: 'before-upgrade', ...options }, world);
  world.guests[0] = { ...world.guests[0]!, protection: true };
  world.services = [{ sid: 'ct:103', node: 'ovh1', state: 'started' }];
  const plan = await roll();
  expect(dangerCodes(plan)).toEqual([
    'loses-changes',
    'configuration-back',
    'protection-no-help',
    'running',
    'ha-managed',
    'replication-restarts',
  ]);
  expect(plan.target.protected).toBe(true);
  expect(commandNamed('snapshot rollback').risk).toBe('destructive');
  expect(plan.risks[0]?.says).toContain('since Sun 15 Nov 09:02');
  expect((await roll({ start: 'no' })).steps.map((step) => step.name)).toEqual(['rollback']);
  world.guests[0] = { ...world.guests[0]!, status: 'stopped' };
  expect(dangerCodes(await roll())).not.toContain('running');
  expect((await roll()).steps.map((step) => step.name)).toEqual(['rollback']);
  expect((await roll({ start: 'yes' })).steps.map((step) => step.name)).toEqual(['rollback', 'start']);
});

test('a copy that is older than the snapshot loses nothing; one whose age is unknown may', async () => {
  const world = fourNodes();
  const roll = () => planOf('snapshot rollback', { vmid: '103', snapshot: 'before-upgrade' }, world);
  world.states = [{ ...world.states[0]!, ...copiedAt(NOW / 1000 - 6 * 3600) }];
  expect(dangerCodes(await roll())).not.toContain('replication-restarts');
  world.broken.replicationState = 'the node is silent';
  expect(dangerCodes(await roll())).toContain('replication-restarts');
});

test('off ZFS an older snapshot can be gone back to; where the storages are hidden Proxmox decides', async () => {
  const world = fourNodes();
  const roll = () => planOf('snapshot rollback', { vmid: '103', snapshot: 'autodaily261114020001' }, world);
  await expect(roll()).rejects.toThrow(/only to the newest/);
  world.broken.storages = 'no right to see them';
  expect((await roll()).guards).not.toContain('newest-snapshot:autodaily261114020001');
  world.broken = {};
  world.storages['ovh1']![0] = { ...world.storages['ovh1']![0]!, type: 'lvmthin' };
  expect(dangerCodes(await roll())).toEqual(['loses-changes', 'configuration-back', 'running']);
});

test('scheduled snapshots do not stand in the way of a rollback: they go first, and that is said', async () => {
  const world = fourNodes();
  const rules = { ...defaults, snapshots: [{ vmids: [103], tags: [], keep: { hourly: 86_400 } }] };
  const scheduled = (name: string, hours: number) =>
    snapshot(name, hours, { description: 'scheduled hourly\nbascule:abcdefgh' });
  const names = ['bascule-hourly-20261115T0807', 'bascule-hourly-20261115T0907'];
  world.snapshots[103]!.push(...names.map((name, at) => scheduled(name, 3 - at)));
  const roll = () => planOf('snapshot rollback', { vmid: '103', snapshot: 'before-upgrade' }, world);
  const plan = await roll();
  expect(plan.steps.map(({ name }) => name)).toEqual([...names.map((name) => `delete-${name}`), 'rollback', 'start']);
  expect(plan.risks.find(({ code }) => code === 'scheduled-snapshots-lost')?.says).toContain(names.join(', '));
  const card = await planOf('snapshot create', { vmid: '103', snapshot: 'v2' }, world, { defaults: rules });
  expect(card.observations).toContainEqual({
    label: 'Schedule',
    value: 'newer snapshots will follow, and a rollback to this one deletes them',
    stands: 'in-summary',
  });
  world.snapshots[103]!.push(snapshot('by-hand', 1));
  await expect(roll()).rejects.toThrow(/has newer ones: by-hand/);
});

test('a VM whose memory was kept runs on from it, without a start of ours', async () => {
  const world = fourNodes();
  world.snapshots[200] = [snapshot('golden', 3, { memory: true })];
  const plan = await planOf('snapshot rollback', { vmid: '200', snapshot: 'golden' }, world);
  expect(plan.steps.map((step) => step.name)).toEqual(['rollback']);
  expect((commandNamed('snapshot rollback') as ChangeCommand).preview(plan).lines?.[0]).toContain(
    'memory are rolled back',
  );
});

// biome-ignore format: this is a table
test.each([
  ['nothing where they are equal', { tags: ['b', 'a'] }, { tags: ['a', 'b'] }, undefined],
  ['a protection that ends', { protection: true }, { protection: false }, 'protection (on → off)'],
  ['each that changes', { onboot: false, tags: ['prod'] }, { onboot: true, tags: [] }, 'start at boot (off → on), tags (prod → none)'],
  ['all three if the snapshot cannot be read', {}, undefined, 'perhaps protection, start at boot and tags (timeout)'],
])('of protection, start at boot and tags, a rollback names %s', async (_name, now, saved, value) => {
  const world = fourNodes();
  Object.assign(world.guests.find(({ vmid }) => vmid === 103)!, now);
  if (saved) world.snapshotSetups = { 103: saved };
  else world.broken = { snapshotSetup: 'timeout' };
  const { observations } = await planOf('snapshot rollback', { vmid: '103', snapshot: 'before-upgrade', start: 'no' }, world);
  expect(observations.find(({ label }) => label === 'Also rolled back')?.value).toBe(value);
});

// biome-ignore format: this is a table
test.each([
  ['has no line of its own where nothing has changed', {}, undefined],
  ['names what has changed', { memory: 64, networks: [{ name: 'net7' }] }, 'These settings have changed since, and are rolled back too: memory, network.'],
  ['names a disk that the snapshot lacks', { volumes: [] }, 'Disks added since then are detached: rootfs.'],
  ['warns of all if the snapshot cannot be read', undefined, 'The guest’s size, network and mount points may be rolled back too. Disks added since then are detached.'],
])('the danger of a rollback for the hardware %s, and policies always find it', async (_name, saved, says) => {
  const world = fourNodes();
  if (saved) world.snapshotSetups = { 103: saved as never };
  else world.broken = { snapshotSetup: 'timeout' };
  const { risks } = await planOf('snapshot rollback', { vmid: '103', snapshot: 'before-upgrade', start: 'no' }, world);
  expect(risks.find(({ code }) => code === 'configuration-back')).toMatchObject(says ? { says } : { isCovered: true });
});
