import { expect, test } from 'vitest';
import { openAfterPowerCut } from '../monitoring/systems/hosts/power-cut-world.ts';

test.each([
  [true, /All back after the outage of ovh2(?!,)/],
  [false, /All back after the outage of ovh2, as far as the API shows/],
])('all back is one message and no alert (SSH: %s)', async (ssh, words) => {
  const { goesOn, said, alerts } = await openAfterPowerCut(ssh);
  await goesOn(4);
  expect(said()).toEqual([]);
  await goesOn(5);
  expect(said()).toEqual([expect.stringMatching(words)]);
  expect(await alerts()).toEqual([]);
});

test('a channel for what is critical is not told that all is back', async () => {
  const { goesOn, said } = await openAfterPowerCut(true, { severity: 'critical' });
  await goesOn(9);
  expect(said()).toEqual([]);
});
