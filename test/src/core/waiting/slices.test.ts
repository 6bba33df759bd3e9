import { expect, onTestFinished, test, vi } from 'vitest';
import { allInSlices, inSlices, mapWithLimit } from '../../../../src/core/waiting/slices.ts';

const numbers = Array.from({ length: 250 }, (_, n) => n);

test('others get their turn in the middle of a long list, which stays whole and in order', async () => {
  let overtaken = false;
  let now = 0;
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => now);
  onTestFinished(() => clock.mockRestore());
  const done = await inSlices(numbers, (some) => {
    now += 10;
    setImmediate(() => {
      overtaken = true;
    });
    return some.map((n) => ({ n, overtaken }));
  });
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

test('of few at once, one that is slow holds up no other, and the answers stay in order', async () => {
  const last = Promise.withResolvers<void>();
  let [open, most] = [0, 0];
  const ask = async (n: number) => {
    open += 1;
    most = Math.max(most, open);
    if (n === 249) last.resolve();
    await (n === 0 ? last.promise : new Promise(setImmediate));
    open -= 1;
    return n;
  };
  expect(await mapWithLimit(numbers, ask, 3)).toEqual(numbers);
  expect(most).toBe(3);
});

test('a failure in the first slice reaches the caller', async () => {
  await expect(allInSlices(numbers, async (n) => n || Promise.reject(new Error('no')))).rejects.toThrow('no');
});
