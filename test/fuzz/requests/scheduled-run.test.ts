import { expect, onTestFinished, test } from 'vitest';
import { Staff } from './chat-users.ts';
import { Appointment } from './scheduled-run.ts';
import { Dice } from './seeded-random.ts';
import { openScene } from './world.ts';

test('a drain is held up only once the calls of its parallel moves have arrived', async () => {
  const world = await openScene();
  onTestFinished(() => world.close());
  const { slack, store } = world;
  await world.polls();
  const staff = new Staff(world, () => {});
  const appointment = new Appointment(world, new Dice(1), 'outlasted');
  const asked = (await staff.ask('alice', `node drain pve down:yes ${appointment.option}`))[0]!;
  await staff.agree(asked);
  await appointment.approach(asked.id, 'alice', () => false);

  // The first call is on its way until a move beside it has ended.
  const otherMove = Promise.withResolvers<void>();
  const write = store.writeStep.bind(store);
  let writes = 0;
  store.writeStep = async (row, audit) => {
    appointment.noteStep(row);
    if (writes++ === 0) await otherMove.promise;
    await write(row, audit);
    if (row.state !== 'done') return;
    appointment.holdUp([]);
    otherMove.resolve();
  };
  await appointment.arrive();
  const { state } = await slack.waitFor(async () => {
    world.clock.passes(1000);
    world.tasks.passes(1000);
    const request = (await store.request(asked.id))!;
    return request.endedAt ? request : undefined;
  }, 'the end of the drain');

  expect(await appointment.end(asked.id, 'alice', state)).toEqual([]);
  expect(world.clock.now() - appointment.changes[0]!, 'the hold-up').toBeGreaterThan(2 * 3_600_000);
});
