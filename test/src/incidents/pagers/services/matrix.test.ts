import { expect, test } from 'vitest';
import { world } from '../../news-world.ts';
import { startService } from '../pager-calls.ts';
import { back, lost, openWithPagers, take, waitFor } from '../pager-world.ts';

test('Matrix shows a repeated call once, and an alert that comes back twice', async () => {
  const { settings, delivered, faults } = await startService('matrix');
  await openWithPagers({ room: settings });
  faults.losesAnswers = true;
  await take(lost());
  faults.losesAnswers = false;
  await waitFor(60_000);
  expect(delivered).toHaveLength(1);
  await take(back());
  await take(lost({ startedAt: world.clock.now() / 1000 }));
  expect(delivered.map(({ isLoud }) => isLoud)).toEqual([true, false, true]);
});
