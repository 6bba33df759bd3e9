import { z } from 'zod';
import { MINUTE, toMs } from '../../../src/core/basics/time-units.ts';
import { hasElapsed } from '../../../src/core/clock.ts';
import type { QueuedAccess } from '../../ssh/grants/queue.ts';

/** Decides when a queued change of access is tried again. Times are epoch milliseconds. */

/** This stores for each queued entry when the bot first and last tried it, and which run had approved it. */
export const triedSchema = z.record(
  z.string(),
  z.strictObject({ run: z.string(), at: z.number(), since: z.number().optional() }),
);

export type Tries = z.infer<typeof triedSchema>[string];

/** The bot waits this long after a refusal or a failed run. For a removal, the pauses double until they are as long. */
const RETRY_AFTER_MS = toMs(30 * MINUTE);

export const firstTryOf = ({ since, at }: Tries): number => since ?? at;

export const isTryDue = (kind: QueuedAccess['kind'], tries: Tries | undefined, now: number): boolean =>
  !tries || hasElapsed(pauseAfter(tries, kind), tries.at, now);

/** A removal is urgent, so its pause starts at a minute, and lasts as long as all its tries have taken so far. */
function pauseAfter(tries: Tries, kind: QueuedAccess['kind']): number {
  if (kind === 'grant') return RETRY_AFTER_MS;
  const triedForMs = tries.at - firstTryOf(tries);
  return Math.max(toMs(MINUTE), Math.min(triedForMs, RETRY_AFTER_MS));
}
