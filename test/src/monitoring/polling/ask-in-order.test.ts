import { expect, test } from 'vitest';
import { askInOrder } from '../../../../src/monitoring/polling/ask-in-order.ts';

test('a node that hangs holds up no question to the others, and answers keep their order', async () => {
  const lastAsked = Promise.withResolvers<void>();
  const answers = askInOrder([1, 2, 3], async (node) => {
    if (node === 1) await lastAsked.promise;
    if (node === 3) lastAsked.resolve();
    return node;
  });
  expect(await Promise.all(answers)).toEqual([1, 2, 3]);
});
