import { expect, test } from 'vitest';
import { RateLimits } from '../../../../src/chat/refusals/rate-limits.ts';
import { JumpingClock } from '../../runs/scripted.ts';

test('somebody who has run out of commands waits as long as the refusal says, can still click, and slows nobody else', () => {
  const clock = new JumpingClock();
  const limits = new RateLimits({ commands: 2, clicks: 2 } as never, clock);
  const type = (person: string) => limits.countUse(person, 'commands')?.failure.what;
  const refusal = 'Too many commands from your account: wait 30 s';
  expect(['oscar', 'oscar', 'oscar', 'nina'].map(type)).toEqual([undefined, undefined, refusal, undefined]);
  expect(limits.countUse('oscar', 'clicks')).toBeUndefined();
  clock.elapsedMs = 30_000;
  expect(['oscar', 'oscar'].map(type)).toEqual([undefined, refusal]);
});
