import { expect, onTestFinished, test, vi } from 'vitest';
import { unlessFailed } from '../../../../src/core/failure.ts';
import { asOptional, awaitAnswer, withSecondTry } from '../../../../src/core/waiting/bystanders.ts';

test.each([
  { does: 'asks a quick node once', takesMs: 500, matters: true, tries: 1, value: 'answer' },
  { does: 'goes on without a slow node that does not matter', takesMs: 6_000, matters: false, tries: 1 },
  { does: 'waits for a slow node that matters', takesMs: 6_000, matters: true, tries: 2, value: 'answer' },
  { does: 'gives up on a node that hangs', takesMs: 30_000, matters: true, tries: 2 },
])('a plan $does', async ({ takesMs, matters, tries, value }) => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'setInterval', 'clearInterval'] });
  onTestFinished(() => void vi.useRealTimers());
  const ask = vi.fn(() => new Promise((resolve) => setTimeout(resolve, takesMs, 'answer')));
  const work = () => unlessFailed(() => asOptional(() => awaitAnswer({ cluster: 'lab', node: 'pve2' }, ask)));
  const reading = withSecondTry(work, { isDoubtful: () => matters });
  await vi.advanceTimersByTimeAsync(60_000);
  expect(await reading).toMatchObject({ value, missed: value ? [] : [{ name: 'pve2' }] });
  expect(ask).toHaveBeenCalledTimes(tries);
});
