import { DateTime } from 'luxon';
import { formatDateAndTime, formatZoneName } from '../text/format.ts';
import type { Plan, SetTime } from './plan.ts';
import type { RequestRecord } from './request.ts';

export const MAX_DAYS_AHEAD = 7;

/** Writes `Sat 2 Jan 03:00 CET`. */
export const formatSetTime = ({ epochMs, zone }: SetTime): string =>
  `${formatDateAndTime(epochMs, zone)} ${formatZoneName(epochMs, zone)}`;

/** Writes a value for `at:` that means the same moment whenever it is typed: `2027-01-02T03:00+01:00`. */
export const setTimeAsTyped = ({ epochMs, zone }: SetTime): string =>
  DateTime.fromMillis(epochMs, { zone }).toFormat("yyyy-MM-dd'T'HH:mmZZ", { locale: 'en-US' });

/** The time that policies and forecasts go by: the set time until it has come, and from then on the real one. */
export const timeOfRun = ({ at }: Pick<Plan, 'at'>, now: number): number => Math.max(now, at?.epochMs ?? now);

/** A time that has come is not asked for again. Without a set time, `at` is an own option of a site's script. */
export function optionsWithoutSetTime({
  options,
  plan,
}: Pick<RequestRecord, 'options' | 'plan'>): RequestRecord['options'] {
  const { at: _past, ...others } = options;
  return plan.at ? others : options;
}
