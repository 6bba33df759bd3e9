import { expect, test } from 'vitest';
import type { GuestRun } from '../../../../src/core/twins/history.ts';
import { findStaleTwin, type StaleTwin } from '../../../../src/core/twins/stale.ts';
import { ran } from './sample-twins.ts';

const first = { isFirst: true } as const;
const resumed = (from: number, seenAt: number) => ran(from, undefined, { seenAt, wasUnseen: true });

// biome-ignore format: one case on each line
test.each<[string, GuestRun[], GuestRun[], StaleTwin | undefined]>([
  ['the host boots after the spare has taken over', [ran(0, 100), ran(900)], [ran(500, undefined, first)], 'here'],
  ['it boots before the spare’s copy is noticed', [ran(0, 100), ran(510, undefined, { seenAt: 520 })], [ran(500, undefined, { ...first, seenAt: 520 })], 'here'],
  ['both are noticed only much later', [ran(0, 100), ran(510, undefined, { seenAt: 5000 })], [ran(500, undefined, { ...first, seenAt: 5000 })], undefined],
  ['it has booted just before the spare’s copy', [ran(0, 100), ran(490, undefined, { seenAt: 520 })], [ran(500, undefined, { ...first, seenAt: 520 })], 'there'],
  ['the spare’s copy reboots beside it', [ran(0, 100), ran(900)], [ran(500, 1000, first), ran(1100)], 'here'],
  ['a standby is started beside the original', [ran(0)], [ran(500, undefined, first)], 'there'],
  ['a standby that was once tried takes over', [ran(0, 1000), ran(3000)], [ran(500, 600, first), ran(2000)], 'here'],
  ['the spare boots after the guest was restored at home', [ran(0, 100), ran(2000, undefined, first)], [ran(500, 1000, first), ran(3000)], 'there'],
  ['after a power cut, the stale copy is the first to start', [ran(0, 100), ran(2000)], [ran(500, 1000, first), ran(3000)], undefined],
  ['it starts alone once more', [ran(0, 100), ran(2000, 2100), ran(2200)], [ran(500, 1000, first), ran(3000)], undefined],
  ['only the line was cut', [ran(0, 100), resumed(0, 900)], [ran(500, undefined, first)], undefined],
  ['the line to the spare drops, and comes back', [ran(0, 100), ran(900)], [ran(500, 600, first), resumed(500, 700)], 'here'],
  ['the line to the stale copy drops, and comes back', [ran(0, 100), ran(900, 1000), resumed(900, 1200)], [ran(500, undefined, first)], 'here'],
  ['the copy was started while the bot was off', [ran(0)], [ran(500, undefined, { ...first, seenAt: 5000 })], undefined],
  ['the host booted while the bot was off', [ran(0, 100), ran(900, undefined, { seenAt: 5000 })], [ran(500, undefined, first)], 'here'],
  ['both were found running', [ran(0, undefined, { seenAt: 600 })], [ran(500, undefined, { seenAt: 600 })], undefined],
  ['neither has run', [], [], undefined],
])('%s', (_, here, there, stale) => {
  expect(findStaleTwin({ runs: here }, { runs: there })).toBe(stale);
  expect(findStaleTwin({ runs: there }, { runs: here })).toBe(stale && { here: 'there', there: 'here' }[stale]);
});

test('later runs do not count for an earlier time, nor runs whose surroundings are forgotten', () => {
  const [here, there] = [{ runs: [ran(0, 100), ran(900)] }, { runs: [ran(500)] }];
  expect(findStaleTwin(here, there, 400)).toBe('there');
  expect(findStaleTwin({ runs: [ran(900)], runsSince: 800 }, there)).toBeUndefined();
});

// biome-ignore format: one case on each line
test.each<[string, GuestRun[], StaleTwin | undefined]>([
  ['the old copy stays off', [ran(0, 100)], 'here'],
  ['it starts while the spare’s copy is down', [ran(0, 100), ran(2000)], undefined],
  ['it is restored first', [ran(0, 100), ran(2000, undefined, first)], 'there'],
])('the spare’s copy has rebooted so often that its takeover is forgotten, and %s', (_, here, stale) => {
  expect(findStaleTwin({ runs: here }, { runs: [ran(900, 1000), ran(3000)], runsSince: 800 })).toBe(stale);
});
