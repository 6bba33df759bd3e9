import { expect, test } from 'vitest';
import { endOf } from '../../support/fakes/request-end.ts';
import { addSnapshot, approved, names, openWithSnapshot } from './snapshot-world.ts';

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
