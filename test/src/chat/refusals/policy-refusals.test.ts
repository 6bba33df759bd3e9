import { expect, test } from 'vitest';
import { openTestWorld } from '../../../support/fakes/test-world.ts';

test('a viewer may not ask for a change, and the refusal is in the audit', async () => {
  const world = await openTestWorld();
  const { vera } = world;
  await vera.says('ct start matomo');
  await vera.reads('ct start NOT ALLOWED');
  expect(await world.store.requests({})).toEqual([]);
  const audit = await world.store.auditFrom(0, 100);
  expect(audit.map(({ kind, who }) => ({ kind, who }))).toEqual([{ kind: 'refused', who: 'vera' }]);
});
