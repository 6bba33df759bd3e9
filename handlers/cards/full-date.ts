import type { CardTime } from '../../src/core/chat/card.ts';
import { parseStamp } from '../../src/core/plans/plan.ts';
import { formatIsoDateTimeWithZone, formatWeekday } from '../../src/core/text/format.ts';

/** Writes `Sat 2026-11-21 18:30 CET`, for times that are days away and readers in other zones. */
export const fullDateText = (at: number, zone: string): string =>
  `${formatWeekday(at, zone)} ${formatIsoDateTimeWithZone(at, zone)}`;

/** Gives that time for a line of a card, where each reader sees it in their own zone. */
export const fullDateMoment = (at: number, zone: string): CardTime => ({ at, text: fullDateText(at, zone) });

export const fullDateOfStamp = (stamp: string, zone: string): string => fullDateText(parseStamp(stamp), zone);
