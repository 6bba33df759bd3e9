import { expect, test } from 'vitest';
import { measureHeldWorkers } from '../../../adapters/proxmox/worker-count.ts';
import { virtualLine } from '../../support/fakes/timed-line.ts';

/** The ways of the slow reads take these times in turn, there and back. */
const stalls =
  (...ms: number[]) =>
  (read: string) =>
    (read === 'services' && ms.shift()) || 1;

test.each([1, 50, 150])('the count is exact on a line of %i ms each way', async (ms) => {
  for (const held of [0, 1, 2]) expect(await measureHeldWorkers(virtualLine(held, () => ms))).toBe(held);
});

test.each([1, 2])('with %i held, no two stalls of slow reads make the count too low', async (held) => {
  for (const ms of [200, 900])
    for (let first = 0; first < 8; first += 1)
      for (let second = first; second < 8; second += 1) {
        const ways = Array.from({ length: 8 }, (_, n) => (n === first || n === second ? ms : 1));
        expect(await measureHeldWorkers(virtualLine(held, stalls(...ways))), `${ways}`).toBeGreaterThanOrEqual(held);
      }
});

test('a read that fails during a round gives no count', async () => {
  const line = virtualLine(0);
  const read: typeof line.read = (name) => (line.now() > 250 ? Promise.reject(new Error('cut')) : line.read(name));
  await expect(measureHeldWorkers({ ...line, read })).rejects.toThrow('cut');
});
