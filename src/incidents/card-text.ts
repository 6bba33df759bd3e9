import type { CardLink } from '../core/card.ts';
import { formatClockTime, formatZoneName } from '../core/text/format.ts';
import { toMs } from '../core/time-units.ts';

/** These are the small pieces of text that several cards of alerts share. */

export function titleLineOf(text: string): string {
  const [title = ''] = text.split('\n');
  return title;
}

export const isNextStepLine = (line: string): boolean => line.startsWith('Next: ');

/** Writes epoch seconds as `13:41:21 CET`. */
export const clockWithZone = (at: number, zone: string): string =>
  `${formatClockTime(at, zone)} ${formatZoneName(toMs(at), zone)}`;

export const linkToAlert = (id: string): CardLink => ({ says: `alert ${id}`, to: { alert: id } });
