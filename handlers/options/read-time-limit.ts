import { toMs } from '../../src/core/basics/time-units.ts';
import { readDuration } from '../../src/core/text/read-duration.ts';
import { readEndTime, type TimeContext } from './read-time.ts';

/** Either the text before a time limit and its `end` in epoch milliseconds, or what is wrong with the limit. */
export type TextWithTimeLimit =
  | { readonly text: string; readonly end?: number }
  | { readonly wanted: string; readonly problem: string };

/**
 * Splits a time limit off the end of a text: `maintenance until 18:00`, `broken disk for 2 hours`. Words that only look
 * like one, as in `until Oscar is back` or `for the upgrade`, stay part of the text.
 */
export function splitOffTimeLimit(text: string, context: Omit<TimeContext, 'side'>): TextWithTimeLimit {
  const [, before = '', word, wanted = ''] =
    /^(.*?)[\s,]*\b(until|till|for) ((?:(?!\b(?:until|till|for) ).)+)$/i.exec(text) ?? [];
  if (word === undefined) return { text };
  if (word.toLowerCase() === 'for') {
    const seconds = readDuration(wanted);
    if (seconds === undefined) return { text };
    return { text: before, end: context.now + toMs(seconds) };
  }
  const time = readEndTime(wanted, context);
  if ('value' in time) return { text: before, end: time.value };
  const looksLikeTime = time.reason !== 'no-time' || /^\d+[:.-]\d/.test(wanted);
  if (looksLikeTime) return { wanted, problem: time.problem };
  return { text };
}
