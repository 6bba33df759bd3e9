import { expect, test, vi } from 'vitest';
import { NODE_UNREACHABLE } from '../../../../src/core/text/common-words.ts';
import { open } from '../news-world.ts';

test('every line of a thread bears the name of what began the alert', async () => {
  const { world, take, lost, back } = await open();
  await take(lost());
  const queued = vi.spyOn(world.store, 'queueMessage');
  await take(back());
  const replies = queued.mock.calls.flatMap(([{ place, card }]) => (place.thread ? [card] : []));
  expect(replies).toMatchObject([
    { title: expect.stringContaining('ovh2 is back'), threadName: `${NODE_UNREACHABLE}: ovh2` },
  ]);
});
