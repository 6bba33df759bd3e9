import { expect, test } from 'vitest';
import { openScriptedInit } from './scripted-init.ts';

test('a node that is off is left out and named', async () => {
  const { simulator, connects } = await openScriptedInit();
  await simulator.unplug('ovh3');
  const { draft, said } = await connects();
  expect(draft.get(['clusters', 'off', 'urls'])).toHaveLength(3);
  expect(said).toContain('ovh3 is unreachable now.');
});
