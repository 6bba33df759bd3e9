import { DAY } from '../../../../core/time-units.ts';
import type { WearValue } from './smart.ts';

/** How much life an SSD has left, and how fast it goes. Some count the other way, which shows once their value moves. */

export interface Wear {
  /** The last few values, oldest first, each with the time at which it was first read. */
  readonly steps: readonly (readonly [at: number, value: number])[];
  readonly counts?: WearValue['counts'];
  /** At its pace it is used up soon. */
  readonly isFast?: boolean;
}

const STEPS = 6;
/** A value that jumps so far is of another drive or another firmware. */
const JUMP = 30;
/** Days of life left from which a drive wears fast, and from which it no longer does. */
const SOON = 60;
const NOT_SOON = 180;
/** Points that it must have lost: one or two may be the rounding. */
const LOST = 3;

export function nextWear(before: Wear | undefined, { value, counts }: WearValue, at: number): Wear {
  const last = before?.steps.at(-1)?.[1];
  if (!before || last === undefined || isJump(before, value - last)) return { steps: [[at, value]], counts };
  const steps = value === last ? before.steps : [...before.steps, [at, value] as const].slice(-STEPS);
  const wear = { steps, counts: counts ?? directionOf(steps, before.counts) };
  const isFast = (daysLeft(wear, at) ?? Number.POSITIVE_INFINITY) <= (before.isFast ? NOT_SOON : SOON);
  return { ...wear, ...(isFast && { isFast }) };
}

const isJump = ({ counts }: Wear, change: number): boolean => (counts === 'used' ? -change : change) > JUMP;

/** A value that has fallen is life left. A high one that rises once may only waver, and is not yet taken for wear. */
function directionOf(steps: Wear['steps'], known: Wear['counts']): Wear['counts'] {
  const values = steps.map(([, value]) => value);
  if (values.some((value, n) => value < (values[n - 1] ?? value))) return 'left';
  const hasRisen = values.length > (values[0]! < 50 ? 1 : 2);
  return known ?? (hasRisen ? 'used' : undefined);
}

const lifeAt = ({ counts }: Wear, value: number): number => (counts === 'used' ? 100 - value : value);

/** Percent. */
export const lifeLeft = (wear: Wear): number => lifeAt(wear, wear.steps.at(-1)![1]);

export function daysLeft(wear: Wear, at: number): number | undefined {
  const [since, first] = wear.steps[0]!;
  const lost = lifeAt(wear, first) - lifeLeft(wear);
  return lost >= LOST && at - since >= DAY ? (lifeLeft(wear) * (at - since)) / lost / DAY : undefined;
}
