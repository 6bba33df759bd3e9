import { expect, test } from 'vitest';
import { allInSlices, inSlices } from '../../src/core/slices.ts';

const numbers = Array.from({ length: 250 }, (_, n) => n);

test('others get their turn in the middle of a long list, which stays whole and in order', async () => {
  let overtaken = false;
  setImmediate(() => {
    overtaken = true;
  });
  const done = await inSlices(numbers, (some) => some.map((n) => ({ n, overtaken })));
  expect(done.map(({ n }) => n)).toEqual(numbers);
  expect([done[0]?.overtaken, done.at(-1)?.overtaken]).toEqual([false, true]);
});

test('no question waits for the answer of another, and answers that are lists stay lists', async () => {
  const last = Promise.withResolvers<void>();
  const answers = await allInSlices(numbers, async (n) => {
    if (n === 249) last.resolve();
    await last.promise;
    return [n];
  });
  expect(answers).toEqual(numbers.map((n) => [n]));
});

test('a failure in the first slice reaches the caller', async () => {
  await expect(allInSlices(numbers, async (n) => n || Promise.reject(new Error('no')))).rejects.toThrow('no');
});
