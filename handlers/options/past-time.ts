import type { ReadContext } from '../../src/core/command.ts';
import { fail } from '../../src/core/failure.ts';
import type { OptionReading } from './index.ts';
import { readTime } from './read-time.ts';

/**
 * Reads `2026-12-01`, `2026-12-01 14:00` in the zone, `yesterday`, or an age such as `36h`, into epoch milliseconds.
 */
export const readPastTime = (text: string, zone: string, now: number): OptionReading<number> =>
  readTime(text, { zone, now, side: 'past' });

/** Reads what was typed as the option `name`, and throws when it is not a time. */
export function requirePastTime(
  name: string,
  text: string,
  what: string,
  { clock, zone }: Pick<ReadContext, 'clock' | 'zone'>,
): number {
  const reading = readPastTime(text, zone, clock.now());
  if ('value' in reading) return reading.value;
  return fail('bad-input', { what, why: `${name} ${reading.problem}`, next: 'correct it' });
}
