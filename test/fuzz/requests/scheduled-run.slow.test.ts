import { expect, onTestFinished, test } from 'vitest';
import { ChatUsers } from './chat-users.ts';
import { ScheduledRun } from './scheduled-run.ts';
import { SeededRandom } from './seeded-random.ts';
import { openFuzzWorld } from './world.ts';

test('a drain is held up only once the calls of its parallel moves have arrived', async () => {
  const world = await openFuzzWorld();
  onTestFinished(() => world.close());
  const { slack, store } = world;
  await world.polls();
  const users = new ChatUsers(world, () => {});
  const scheduled = new ScheduledRun(world, new SeededRandom(1), 'outlasted');
  const asked = (await users.ask('alice', `node drain pve down:yes ${scheduled.option}`))[0]!;
  await users.agree(asked);
  await scheduled.approach(asked.id, 'alice', () => false);

  // The first call is on its way until a move beside it has ended.
  const otherMove = Promise.withResolvers<void>();
  const write = store.writeStep.bind(store);
  let writes = 0;
  store.writeStep = async (row, audit) => {
    scheduled.noteStep(row);
    if (writes++ === 0) await otherMove.promise;
    await write(row, audit);
    if (row.state !== 'done') return;
    scheduled.holdUp([]);
    otherMove.resolve();
  };
  await scheduled.arrive();
  const { state } = await slack.waitFor(async () => {
    world.clock.passes(1000);
    world.tasks.passes(1000);
    const request = (await store.request(asked.id))!;
    return request.endedAt ? request : undefined;
  }, 'the end of the drain');

  expect(await scheduled.end(asked.id, 'alice', state)).toEqual([]);
  expect(world.clock.now() - scheduled.changes[0]!, 'the hold-up').toBeGreaterThan(2 * 3_600_000);
});
