import { expect, test } from 'vitest';
import { openTestWorld } from '../../support/fakes/test-world.ts';

test('with readonly: true in the config, no change can be requested, but people can look', async () => {
  const world = await openTestWorld({ config: { readonly: true } });
  const { oscar } = world;
  await oscar.says('ct stop 120');
  await oscar.reads('ct stop NOT POSSIBLE here', 'readonly: true');
  expect(await world.store.requests({})).toEqual([]);
  await oscar.says('ct list');
  await oscar.reads('120', 'staging');
});
