import { expect, test } from 'vitest';
import { startService } from '../pager-calls.ts';
import { openWithPagers } from '../pager-world.ts';

test('Matrix shows a repeated call once, and an alert that comes back twice', async () => {
  const { settings, delivered, faults } = await startService('matrix');
  const { world, take, waitFor, lost, back } = await openWithPagers({ room: settings });
  faults.losesAnswers = true;
  await take(lost());
  faults.losesAnswers = false;
  await waitFor(60_000);
  expect(delivered).toHaveLength(1);
  await take(back());
  await take(lost({ startedAt: world.clock.now() / 1000 }));
  expect(delivered.map(({ isLoud }) => isLoud)).toEqual([true, false, true]);
});
