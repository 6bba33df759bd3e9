import { DAY, MINUTE, toMs } from '../../../src/core/basics/time-units.ts';

/** Decides when a snapshot that was not taken is worth a notice, and when a new one. Times are epoch milliseconds. */

/** A busy guest may miss its snapshot for a while, `since` then, before that is a problem. */
export const isMissedTooLong = (since: number, now: number): boolean => now - since >= toMs(45 * MINUTE);

export interface ProblemNotice {
  readonly key: string;
  readonly subjects: string[];
  readonly at: number;
}

/** Only a new guest or reason gets a new key, and so a new message. Otherwise the notice that was `told` is edited. */
export function noticeAbout(subjects: readonly string[], told: ProblemNotice | undefined, at: number): ProblemNotice {
  // A lock or an outage hides a problem for a while. One that is back after days is news, and no edit of an old card.
  const known = told && at - told.at < toMs(2 * DAY) ? told.subjects : [];
  const key = told && subjects.every((one) => known.includes(one)) ? told.key : `snapshots/left/${at}`;
  return { key, subjects: [...new Set([...known, ...subjects])], at };
}
