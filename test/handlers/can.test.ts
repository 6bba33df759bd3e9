import { expect, onTestFinished, test } from 'vitest';
import { openWorld } from '../support/fakes/bot-world.ts';

test('can says what a command would need, and requests nothing', async () => {
  const world = await openWorld();
  onTestFinished(() => world.close());
  await world.oscar.says('can action:ct.stop vmid:staging');
  await world.oscar.reads('oscar may ask for ct stop 120 staging', 'Needs 1 approval from operator');
  expect(await world.store.requests({})).toEqual([]);
});
