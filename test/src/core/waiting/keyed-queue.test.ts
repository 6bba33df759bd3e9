import { expect, test } from 'vitest';
import { KeyedQueue } from '../../../../src/core/waiting/keyed-queue.ts';

test('work of one key waits for the work before it, that of another key does not', async () => {
  const queue = new KeyedQueue();
  const seen: string[] = [];
  const first = Promise.withResolvers<void>();
  const a = queue.run('a', async () => {
    await first.promise;
    seen.push('a1');
  });
  const b = queue.run('a', async () => seen.push('a2'));
  await queue.run('b', async () => seen.push('b'));
  expect(seen).toEqual(['b']);
  first.resolve();
  await Promise.all([a, b]);
  expect(seen).toEqual(['b', 'a1', 'a2']);
});

test('work that fails tells only who asked for it, and the next goes on', async () => {
  const queue = new KeyedQueue();
  const failed = queue.run('a', () => Promise.reject(new Error('full')));
  const next = queue.run('a', async () => 'done');
  await expect(failed).rejects.toThrow('full');
  expect(await next).toBe('done');
});

test('it is settled when also what came in meanwhile is done', async () => {
  const queue = new KeyedQueue();
  const seen: string[] = [];
  void queue.run('a', async () => void queue.run('b', async () => void seen.push('late')));
  await queue.settled();
  expect(seen).toEqual(['late']);
});
