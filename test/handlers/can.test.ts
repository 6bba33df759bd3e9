import { expect, test } from 'vitest';
import { openTestWorld } from '../support/fakes/test-world.ts';

test('can says what a command would need, and requests nothing', async () => {
  const world = await openTestWorld();
  await world.oscar.says('can action:ct.stop vmid:staging');
  await world.oscar.reads('oscar may ask for ct stop 120 staging', 'Needs 1 approval from operator');
  expect(await world.store.requests({})).toEqual([]);
});
