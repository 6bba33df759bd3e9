import { expect, test } from 'vitest';
import { scenarioOf } from './scenario.ts';
import { playOutage } from './story.ts';

test('after a power cut the cards are true, and whoever follows them gets the lost files back', async () => {
  const { violations, confirmed } = await playOutage(scenarioOf(0));
  expect(violations).toEqual([]);
  expect([...confirmed]).toEqual(
    expect.arrayContaining(['copy kept', 'rejoin safe', 'loss', 'downtime', 'file got back']),
  );
}, 120_000);
