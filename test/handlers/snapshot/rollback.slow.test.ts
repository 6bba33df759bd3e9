import { describe, expect, test } from 'vitest';
import { endOf } from '../../support/fakes/request-end.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';
import { PVE_VERSIONS } from '../../support/setup/extent.ts';
import {
  addSnapshot,
  approved,
  BACK,
  DELETE,
  MAKE,
  makes,
  names,
  openWithRollback,
  openWithSnapshot,
} from './snapshot-world.ts';

test('what the schedule made since does not keep anybody from going back', async () => {
  const house = { snapshots: [{ vmids: [120], keep: { hourly: '1d', daily: '7d' } }] };
  const world = await openWithRollback({ cluster: { house } });
  await world.oscar.says('snapshot create 120 before');
  await world.oscar.reads('create snapshot before', 'a rollback to this one deletes them');
  await world.oscar.runsIt('create snapshot');
  await endOf(world, 'snapshot create');
  await world.oscar.says('snapshot keep');
  await world.oscar.runsIt('scheduled snapshots');
  await endOf(world, 'snapshot keep');
  expect(names(world, 120)).toHaveLength(3);
  await world.alice.says('snapshot rollback 120 before');
  await world.alice.reads('newer scheduled snapshots are deleted first', 'bascule-hourly-', 'bascule-daily-');
  await world.oscar.clicks('Approve', 'roll CT 120');
  await world.alice.confirms('120');
  expect((await endOf(world, 'snapshot rollback')).state).toBe('done');
  expect(names(world, 120)).toEqual(['before']);
});

test('a lost answer to a rollback is found out by its task alone', async () => {
  const world = await openWithSnapshot();
  world.simulator.loseAnswer({ method: 'POST', path: /rollback$/ });
  await approved(world, 'snapshot rollback 120 before', 'roll CT 120');
  expect((await endOf(world, 'snapshot rollback')).state).toBe('done');
  expect(world.simulator.effects.count('rollback', '120/before')).toBe(1);
  expect(world.guest(120)!.running).toBe(true);
});

test('a lost answer to a rollback that nobody can find is never asked again', async () => {
  const world = await openWithSnapshot();
  world.simulator.onRequest({ method: 'POST', path: /rollback$/ }, { kind: 'drop' });
  await approved(world, 'snapshot rollback 120 before', 'roll CT 120');
  const request = await endOf(world, 'snapshot rollback');
  expect(request.state).toBe('in-doubt');
  expect(world.writes()).toEqual([BACK]);
  await world.alice.reads('roll CT 120', 'unknown whether', 'Not begun: Starting CT 120');
  expect(world.guest(120)).toMatchObject({ running: true });
});

test('a rollback that stops half way says that the guest is stopped and locked', async () => {
  const world = await openWithSnapshot();
  world.simulator.onTask({ type: 'vzrollback' }, { stage: 'rolling back', fail: 'zfs error: dataset is busy' });
  await approved(world, 'snapshot rollback 120 before', 'roll CT 120');
  expect((await endOf(world, 'snapshot rollback')).state).toBe('failed');
  await world.alice.reads('dataset is busy', 'Still there:', 'locked (rollback)', 'pct unlock 120');
  expect(world.guest(120)).toMatchObject({ running: false, lock: 'rollback' });
  expect(world.writes()).toEqual([BACK]);
});

test('a start that fails after the rollback says what was done and has no way back', async () => {
  const world = await openWithSnapshot();
  world.simulator.onTask({ type: 'vzstart' }, { stage: 'starting', fail: 'startup failed' });
  await approved(world, 'snapshot rollback 120 before', 'roll CT 120');
  expect((await endOf(world, 'snapshot rollback')).state).toBe('failed');
  await world.alice.reads('startup failed', 'rollback was done and cannot be undone');
});

test('a rollback without its optional privilege is refused with the pveum line that grants it', async () => {
  const world = await openTestWorld({ simulator: { speed: 0 } });
  addSnapshot(world, 120, 'before', 5);
  await world.alice.says('snapshot rollback 120 before');
  await world.alice.reads(
    'snapshot rollback NOT POSSIBLE here',
    'VM.Snapshot.Rollback',
    'pveum role add BasculeRollback',
  );
  expect(world.writes()).toEqual([]);
});

test('on ZFS only the newest can be gone back to, and the card says which are in the way', async () => {
  const world = await openWithRollback();
  for (const [name, hours] of [
    ['first', 9],
    ['second', 5],
  ] as const)
    addSnapshot(world, 120, name, hours);
  await world.alice.says('snapshot rollback 120 first');
  await world.alice.reads('CT 120 staging was not rolled back', 'only to the newest', 'second');
  expect(world.writes()).toEqual([]);
});

test('a snapshot that only the node knows of stops it, and nothing has changed', async () => {
  const world = await openWithSnapshot();
  world.guest(120)!.onDisk = [{ name: 'by-hand', at: Math.floor(Date.now() / 1000 - 3600) }];
  await approved(world, 'snapshot rollback 120 before', 'with zfs: the rollback fails and nothing changes');
  expect(await endOf(world, 'snapshot rollback')).toMatchObject({ state: 'failed', left: [] });
  await world.alice.reads("can't rollback, 'before' is not most recent snapshot", 'There is nothing to clean up');
  expect(world.guest(120)).toMatchObject({ running: true });
});

test('a replicated, protected guest: what is lost is on the card, and afterwards replication needs the snapshot', async () => {
  const world = await openWithRollback();
  addSnapshot(world, 117, 'before', 5);
  await world.alice.says('snapshot rollback 117 before');
  await world.alice.reads(
    'will be lost, also on the replica',
    '117-0 to ovh4',
    'The next replication goes on from before and puts the replica back',
    'does not prevent a rollback',
  );
  await world.oscar.clicks('Approve', 'roll CT 117');
  await world.alice.confirms('117');
  expect((await endOf(world, 'snapshot rollback')).state).toBe('done');
  await world.alice.reads('Do not delete before yet, because the next replication');
  await approved(world, 'snapshot delete 117 before', 'delete snapshot before');
  expect(await endOf(world, 'snapshot delete')).toMatchObject({ state: 'failed', left: [] });
  await world.alice.reads("needed by replication job '117-0' - run replication first");
  expect(names(world, 117)).toEqual(['before']);
});

const START = 'POST /nodes/ovh4/lxc/120/status/start';

describe.each(PVE_VERSIONS)('on PVE %s', (pve) => {
  test('a snapshot is created, listed and deleted, and its rollback needs an admin and an approval', async () => {
    const world = await openWithRollback({ pve });
    await makes(world, 'snapshot create vmid:120 snapshot:before notes:"before v2"');
    expect((await endOf(world, 'snapshot create')).state).toBe('done');
    await world.oscar.reads('Snapshot created: before of CT 120 staging');
    const made = await world.request('snapshot create');
    expect(world.guest(120)!.snapshots[0]).toMatchObject({ description: `before v2\nbascule:${made.id} by oscar\n` });

    await world.vera.says('snapshot list staging');
    await world.vera.reads('1 snapshot: CT 120 staging', 'before', 'bascule', 'before v2', 'With the node account');

    world.guest(120)!.config['memory'] = 4096;
    await world.vera.says('snapshot rollback 120 before');
    await world.vera.seesRefusal();
    await world.oscar.says('snapshot rollback 120 before');
    await world.oscar.seesRequest('alice can approve until', 'oscar must also confirm by typing 120');
    await world.oscar.clicks('Cancel request', 'roll CT 120');
    await world.becomes('withdrawn');
    await world.alice.says('snapshot rollback 120 before');
    await world.alice.seesRequest(
      'Requested by alice',
      'roll CT 120 staging on ovh4 back',
      'will be lost. This cannot be undone.',
      'stopped by force first',
    );
    await world.oscar.clicks('Approve', 'roll CT 120');
    await world.alice.confirms('120');
    expect((await endOf(world, 'snapshot rollback')).state).toBe('done');
    await world.alice.reads('CT 120 staging is back at snapshot before', 'staging is running');
    expect(world.guest(120)).toMatchObject({ running: true, parent: 'before' });
    expect(world.guest(120)!.config['memory']).not.toBe(4096);

    await approved(world, 'snapshot delete 120 before', 'delete snapshot before');
    expect((await endOf(world, 'snapshot delete')).state).toBe('done');
    expect(names(world, 120)).toEqual([]);
    expect(world.writes()).toEqual([MAKE, BACK, START, DELETE]);
    expect(world.simulator.requests.filter(({ status, method }) => method !== 'GET' && (status ?? 0) >= 400)).toEqual(
      [],
    );
    await world.vera.says('snapshot list 120');
    await world.vera.reads('No snapshots in Proxmox: CT 120 staging');
  });

  test('a VM likewise; rolled back with start:no it stays stopped', async () => {
    const world = await openWithRollback({ pve });
    await makes(world, 'snapshot create docker-staging v2');
    expect((await endOf(world, 'snapshot create')).state).toBe('done');
    await approved(world, 'snapshot rollback 200 v2 start:no', 'roll VM 200');
    expect((await endOf(world, 'snapshot rollback')).state).toBe('done');
    await world.alice.reads('VM 200 docker-staging is back at snapshot v2', 'docker-staging is stopped');
    expect(world.guest(200)!.running).toBe(false);
    await approved(world, 'snapshot delete 200 v2', 'delete snapshot v2');
    expect((await endOf(world, 'snapshot delete')).state).toBe('done');
    expect(names(world, 200)).toEqual([]);
  });
});
