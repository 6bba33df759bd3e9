import { expect, onTestFinished, test } from 'vitest';
import { openWorld } from '../../../support/fakes/bot-world.ts';

test('vm restore is what qmrestore leads to', async () => {
  const world = await openWorld();
  onTestFinished(() => world.close());
  await world.oscar.says('qmrestore latest 200');
  expect(await world.oscar.reads('VM 200 docker-staging was not restored')).toContain('has no backup');
});
