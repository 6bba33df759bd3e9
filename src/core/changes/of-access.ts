import { z } from 'zod';
import { type Effect, isKeepRecord, isNodeCall, type KeepRecord, type NodeCall } from '../effects.ts';
import { GRANTS, QUEUE } from '../records-kept.ts';

/**
 * The same calls give access and take it away: each writes what is to be there afterwards. Which of the two it is shows
 * beside `before`, the call that takes the step back. Where that is missing, whatever is written counts as given.
 */

type How = 'give' | 'end';

const argsOf = (effect: Effect | undefined): NodeCall['args'] => (effect && isNodeCall(effect) ? effect.args : {});
const linesOf = ({ lines }: NodeCall['args']) => (Array.isArray(lines) ? lines : []);

/** A line holds its own end, so a later end makes it a new line. */
export function accessByKeys({ args }: NodeCall, before: Effect | undefined): How {
  const old = linesOf(argsOf(before));
  const isFewer = linesOf(args).length < old.length && linesOf(args).every((line) => old.includes(line));
  return isFewer || linesOf(args).length === 0 ? 'end' : 'give';
}

export const accessByAccount = ({ args }: NodeCall, before: Effect | undefined): How =>
  args['sudo'] !== true && argsOf(before)['sudo'] === true ? 'end' : 'give';

/** What of a recorded grant lets somebody in. Its end may still be a hole. */
const granted = z.object({
  fingerprints: z.array(z.string()),
  sudo: z.boolean(),
  until: z.string().optional(),
  jump: z.unknown().optional(),
});
const queued = z.object({ kind: z.string() });

/** It is undefined where the record changes nobody's access. */
export function accessByRecord({ shelf, value }: KeepRecord, before: Effect | undefined): How | undefined {
  const old = before && isKeepRecord(before) ? before.value : null;
  // What waits for a stopped container is done later without another approval, so it counts now, and not when it leaves.
  if (shelf === QUEUE && value !== null) return queued.safeParse(value).data?.kind === 'grant' ? 'give' : 'end';
  if (shelf === QUEUE) return queued.safeParse(old).data?.kind === 'grant' ? 'end' : undefined;
  if (shelf !== GRANTS) return undefined;
  if (value === null) return 'end';
  const [now, was] = [value, old].map((record) => granted.safeParse(record).data);
  if (!now || !was) return 'give';
  const gives =
    now.fingerprints.some((print) => !was.fingerprints.includes(print)) ||
    now.until !== was.until ||
    (now.sudo && !was.sudo) ||
    (now.jump !== undefined && was.jump === undefined);
  return gives ? 'give' : 'end';
}
