import { expect, test } from 'vitest';
import { watching } from './calm-poller.ts';

test('what is heard while the store writes is never stored as told without its news', async () => {
  const { poller, stored, answer, writing } = watching(3);
  const degraded = (name: string) =>
    poller.processWebhook(answer('/nodes/node1/disks/zfs', [{ name, health: 'DEGRADED' }]));
  await Promise.all([degraded('first'), writing.then(() => degraded('later'))]);
  expect(stored.map((pair) => pair.map((json) => json.includes('node1/later')))).toEqual([
    [false, false],
    [true, true],
  ]);
});
