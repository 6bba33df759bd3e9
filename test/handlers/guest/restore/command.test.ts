import { expect, test } from 'vitest';
import { openTestWorld } from '../../../support/fakes/test-world.ts';

test('vm restore is what qmrestore leads to', async () => {
  const world = await openTestWorld();
  await world.oscar.says('qmrestore latest 200');
  expect(await world.oscar.reads('VM 200 docker-staging was not restored')).toContain('has no backup');
});
