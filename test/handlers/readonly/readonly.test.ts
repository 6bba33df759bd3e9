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

test('a cluster that is read-only in the config stays so, whoever asks in chat', async () => {
  const { alice } = await openTestWorld({ cluster: { readonly: true } });
  await alice.says('ct start 115');
  await alice.reads('ct start NOT POSSIBLE here', 'its config says readonly: true');
  await alice.says('readonly off');
  await alice.reads('Read-only mode was not ended', 'readonly: true in the config');
});
