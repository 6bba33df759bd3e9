import { expect, test } from 'vitest';
import { openTestWorld } from '../../support/fakes/test-world.ts';

test('readonly show names the reason of readonly on, until readonly off', async () => {
  const world = await openTestWorld();
  await world.alice.says('readonly on reason:broken disk');
  await world.settled();
  await world.vera.says('readonly show');
  await world.vera.reads('Read-only mode is ON', 'broken disk', 'An admin can end');
  await world.alice.says('readonly off');
  await world.settled();
  await world.vera.says('readonly show');
  expect(await world.vera.reads('stops all changes')).toContain('Read-only mode is off');
});
