/**
 * Schemas for settings that are durations, such as `8h`, `10min` or `2h30`. Their parsed value is in seconds. A bare `m`
 * means months in `longDurationSetting`, and minutes in the others.
 */

import { z } from 'zod';
import { HOUR, MINUTE } from '../../core/basics/time-units.ts';
import { type LoneM, meansNoEnd, readConfigDuration } from '../../core/text/read-duration.ts';

/** Whether a duration is one number with a bare `m`, such as `10m`. */
export const hasLoneM = (text: string): boolean => /^\s*\d+\s*m\s*$/i.test(text);

/** The JSON schema gives editors this pattern, since they cannot run the reader. */
const EDITOR_PATTERN = String.raw`^\s*(\d+(\.\d+)?\s*(min|h|d|w|mo|m|y|s)[a-z]*\s*)+\d*$`;

const NEEDS_UNIT = 'must be a number with its unit: min, h, d, w, mo (months) or y, for example 8h';

function durationSchema(loneM: LoneM, problem: string, isInRange: (seconds: number) => boolean, extraMeta = {}) {
  return z
    .string({ error: ({ input }) => (input === undefined ? undefined : problem) })
    .meta({ pattern: EDITOR_PATTERN, 'x-unit': 's', ...extraMeta })
    .transform((text, context) => {
      const seconds = /^0 ?(s|m|min)$/.test(text) ? 0 : readConfigDuration(text, loneM);
      if (seconds !== undefined && isInRange(seconds)) return seconds;
      context.addIssue({ code: 'custom', message: problem, input: text });
      return z.NEVER;
    });
}

/** A setting of at least a minute, in which `10m` is ten minutes. */
export const durationSetting = (about: string) =>
  durationSchema('minutes', NEEDS_UNIT, (seconds) => seconds >= MINUTE, { 'x-m': 'minutes' }).describe(about);

/** A wait in which `10m` is ten minutes, and `0min` is none. */
export const delaySetting = (about: string) =>
  durationSchema('minutes', NEEDS_UNIT, (seconds) => seconds === 0 || seconds >= MINUTE, { 'x-m': 'minutes' }).describe(
    about,
  );

/** A setting for what is kept or allowed for long. Here `2m` is two months, as it always was. */
export const longDurationSetting = (about: string) =>
  durationSchema('months', NEEDS_UNIT, (seconds) => seconds >= MINUTE, { 'x-m': 'months' }).describe(about);

/** A setting of at least a minute that may also be `never`, which is an infinite number of seconds. */
export function durationOrNeverSetting(loneM: LoneM, about: string) {
  const problem = `${NEEDS_UNIT}, or never`;
  return z
    .string({ error: ({ input }) => (input === undefined ? undefined : problem) })
    .meta({ pattern: `${EDITOR_PATTERN}|^[A-Za-z ]+$`, 'x-unit': 's', 'x-m': loneM })
    .transform((text, context) => {
      if (meansNoEnd(text)) return Number.POSITIVE_INFINITY;
      const seconds = readConfigDuration(text, loneM);
      if (seconds !== undefined && seconds >= MINUTE) return seconds;
      context.addIssue({ code: 'custom', message: problem, input: text });
      return z.NEVER;
    })
    .describe(about);
}

/** A setting for how often something is checked, from two seconds to `maxSeconds`. */
export function intervalSetting(about: string, maxSeconds: number) {
  const longest = maxSeconds >= HOUR ? `${maxSeconds / HOUR}h` : `${maxSeconds}s`;
  const problem = `must be a number with s, min, h or d, between 2s and ${longest}, for example 10s`;
  return durationSchema('minutes', problem, (seconds) => seconds >= 2 && seconds <= maxSeconds).describe(about);
}
