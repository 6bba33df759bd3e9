import { expect, test } from 'vitest';
import { endOf } from '../../support/fakes/request-end.ts';
import { addSnapshot, approved, names, openWithRollback, openWithSnapshot } from './snapshot-world.ts';

test('a lost answer to a delete is found out by what is gone; one that never arrived is left to a person', async () => {
  const world = await openWithSnapshot();
  world.simulator.loseAnswer({ method: 'DELETE', path: /snapshot\/before$/ });
  await approved(world, 'snapshot delete 120 before', 'delete snapshot before');
  expect((await endOf(world, 'snapshot delete')).state).toBe('done');
  addSnapshot(world, 120, 'after', 4);
  world.simulator.onRequest({ method: 'DELETE', path: /snapshot\/after$/ }, { kind: 'drop' });
  await approved(world, 'snapshot delete 120 after', 'delete snapshot after');
  expect((await endOf(world, 'snapshot delete')).state).toBe('in-doubt');
  expect(names(world, 120)).toEqual(['after']);
});

test('a delete that stops half way says so', async () => {
  const world = await openWithSnapshot();
  world.simulator.onTask({ type: 'vzdelsnapshot' }, { stage: 'deleting', fail: 'zfs error: dataset is busy' });
  await approved(world, 'snapshot delete 120 before', 'delete snapshot before');
  expect((await endOf(world, 'snapshot delete')).state).toBe('failed');
  await world.alice.reads('dataset is busy', 'half deleted', 'pct unlock 120');
});

test('a snapshot that was made anew under the same name after the approval is not touched', async () => {
  const world = await openWithSnapshot();
  await world.alice.says('snapshot delete 120 before');
  await world.alice.reads('delete snapshot before');
  world.guest(120)!.snapshots = [];
  addSnapshot(world, 120, 'before', 1);
  await world.oscar.clicks('Approve', 'delete snapshot before');
  await world.slack.waitFor(
    async () => (await world.store.requests({ limit: 9 })).some(({ state }) => state === 'superseded'),
    'a new card',
  );
  await world.settled();
  expect(await world.request('snapshot delete')).toMatchObject({ state: 'waiting', votes: [] });
  expect(world.writes()).toEqual([]);
  expect(names(world, 120)).toEqual(['before']);
});

test('older: deletes on one approval what its plan showed, and none that has come of age since', async () => {
  const world = await openWithRollback();
  addSnapshot(world, 120, 'v1', 900);
  addSnapshot(world, 120, 'v2', 800);
  addSnapshot(world, 120, 'almost', 1);
  addSnapshot(world, 110, 'old', 700);
  addSnapshot(world, 110, 'autodaily261001020001', 600);
  await world.alice.says('snapshot delete 120 v1 older:14d');
  await world.alice.reads('A name and older: both say');
  await world.alice.says('snapshot delete 110,120 older:14d');
  await world.alice.reads('delete the snapshots older than 14 d of 2 guests', '1 made by a schedule');
  Object.assign(world.guest(120)!.snapshots.at(-1)!, { snaptime: 1_700_000_000 });
  await world.alice.confirms('2 guests');
  await world.oscar.clicks('Approve', 'delete the snapshots');
  expect((await endOf(world, 'snapshot delete')).state).toBe('done');
  expect([names(world, 120), names(world, 110)]).toEqual([['almost'], ['autodaily261001020001']]);
});
