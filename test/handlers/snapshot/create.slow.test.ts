import { expect, test } from 'vitest';
import { endOf } from '../../support/fakes/request-end.ts';
import { addSnapshot, DELETE, MAKE, makes, names, openWithRollback } from './snapshot-world.ts';

test('a lost answer to a create is found out, and nothing is made twice', async () => {
  const world = await openWithRollback();
  world.simulator.loseAnswer({ method: 'POST', path: /snapshot$/ });
  await makes(world);
  expect((await endOf(world, 'snapshot create')).state).toBe('done');
  expect(world.writes()).toEqual([MAKE]);
  expect(world.simulator.effects.count('snapshot', '120/before')).toBe(1);
});

test('a lost answer to a create that never arrived is asked again', async () => {
  const world = await openWithRollback();
  world.simulator.onRequest({ method: 'POST', path: /snapshot$/ }, { kind: 'drop' });
  await makes(world);
  expect((await endOf(world, 'snapshot create')).state).toBe('done');
  expect(world.simulator.effects.count('snapshot', '120/before')).toBe(1);
});

test('a lost answer to a create that takes effect only after it was asked again is ours all the same', async () => {
  const world = await openWithRollback();
  world.simulator.onRequest({ method: 'POST', path: /snapshot$/ }, { kind: 'drop' });
  world.tasks.hold(() => world.writes().length === 2);
  await makes(world);
  await world.slack.waitFor(() => world.writes().length === 2, 'the second try');
  const { id } = await world.request('snapshot create');
  addSnapshot(world, 120, 'before', 0, `bascule:${id}\n`);
  world.tasks.release();
  expect(await endOf(world, 'snapshot create')).toMatchObject({ state: 'done' });
  expect(world.simulator.tasks.of('ovh4')[0]?.exitstatus).toBe("snapshot name 'before' already used");
  expect(world.writes()).toEqual([MAKE, MAKE]);
  expect(names(world, 120)).toEqual(['before']);
});

test('a create that fails in its task leaves nothing', async () => {
  const world = await openWithRollback();
  world.simulator.onTask({ type: 'vzsnapshot' }, { stage: 'prepared', fail: 'zfs error: out of space' });
  await makes(world);
  expect(await endOf(world, 'snapshot create')).toMatchObject({ state: 'failed', left: [] });
  await world.oscar.reads('FAILED: create snapshot', 'out of space', 'There is nothing to clean up');
  expect(world.guest(120)).toMatchObject({ snapshots: [] });
  expect(world.guest(120)!.lock).toBeUndefined();
});

test('a create that is killed leaves a half one and its lock, and the card says how to clear them', async () => {
  const world = await openWithRollback();
  world.simulator.onTask({ type: 'vzsnapshot' }, { stage: 'prepared', kill: true });
  await makes(world);
  const request = await endOf(world, 'snapshot create');
  expect(request.state).toBe('failed');
  await world.oscar.reads('Still there:', 'pct unlock 120', 'pct delsnapshot 120 before --force 1');
  expect(world.guest(120)).toMatchObject({ lock: 'snapshot', snapshots: [{ name: 'before', snapstate: 'prepare' }] });
  await world.vera.says('snapshot list 120');
  await world.vera.reads('1 UNUSABLE');
  await world.oscar.says('snapshot create 120 another');
  await world.oscar.reads('another', 'locked (snapshot)');
});

test('a snapshot of somebody else that takes the name meanwhile is neither overwritten nor taken back', async () => {
  const world = await openWithRollback();
  world.tasks.hold(() => world.writes().includes(MAKE));
  await makes(world);
  await world.slack.waitFor(() => world.writes().includes(MAKE), MAKE);
  addSnapshot(world, 120, 'before', 0, 'theirs');
  world.tasks.release();
  expect(await endOf(world, 'snapshot create')).toMatchObject({ state: 'failed', left: [] });
  expect(world.guest(120)!.snapshots).toMatchObject([{ name: 'before', description: 'theirs' }]);
  expect(world.writes()).toEqual([MAKE]);
});

test('a create that is stopped under way is taken back, and only it', async () => {
  const world = await openWithRollback();
  addSnapshot(world, 120, 'older', 5);
  world.tasks.hold(() => world.writes().includes(MAKE));
  await makes(world);
  const request = await world.slack.waitFor(async () => {
    const newest = await world.request('snapshot create').catch(() => undefined);
    return newest && (await world.store.steps(newest.id))[0]?.upid ? newest : undefined;
  }, 'the task');
  await world.oscar.says(`run cancel ${request.id}`);
  await world.oscar.reads('Stopping: create snapshot before');
  world.tasks.release();
  expect(await endOf(world, 'snapshot create')).toMatchObject({ state: 'failed', left: [] });
  expect(world.writes()).toEqual([MAKE, DELETE]);
  expect(names(world, 120)).toEqual(['older']);
  expect(world.guest(120)).toMatchObject({ parent: 'older' });
});
