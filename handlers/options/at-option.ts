import { DateTime, Info } from 'luxon';
import { MINUTE, toMs } from '../../src/core/basics/time-units.ts';
import type { CommandOption, SetTimeReading } from '../../src/core/commands/command.ts';
import { readDuration } from '../../src/core/text/read-duration.ts';
import { defineOption, optional, quoteTyped } from './define.ts';
import { readTime } from './read-time.ts';

/** Reads `at:`. Nobody may be watching when that time comes, so a text that may mean two moments is never guessed. */

const ZONE = /(?: ([a-z]+\/[\w/+-]+)|(?<=:\d\d|[ap]m)(?:\.\d+)? ?(?:z|utc|gmt|(?:utc|gmt)?([+-]\d\d?)(?::?(\d\d))?))$/;
const ZONE_ABBREVIATION = / ([cew]es?t|(?:[acemp]|a[cekw]|nz)[sd]t|[bhijk]st|mes?z|msk)$/;
const CLOCK_BEFORE_DAY = /^(\d\d?(?::\d\d)? ?[ap]m|\d\d?:\d\d|noon|midnight) (?![ap]\.?m)(.+)$/;
/** Whether a text is a time at all does not depend on the present, as long as that is in a leap year. */
const ANY_TIME = Date.UTC(2028, 0, 1);

export const setTimeOption: CommandOption = {
  ...optional(
    defineOption({
      summary: 'When to run it: 22:00 or sat 03:00; default: at once',
      example: 'at:22:00',
      takes: 'words',
      read(text) {
        const reading = readSetTime(text, ANY_TIME, 'utc');
        return 'problem' in reading && !reading.choices
          ? { problem: `${quoteTyped(text)} ${reading.problem}` }
          : { value: text };
      },
    }),
  ),
  readSetTime,
};

function readSetTime(text: string, now: number, clusterZone: string): SetTimeReading {
  const typed = text
    .toLowerCase()
    .replace(/\b(?:at|on|this) |["'“”]|[.!]$/g, '')
    .replace(/\s+/g, ' ')
    .trim();
  if (/^(?:every|each|daily|nightly|weekly|monthly)\b/.test(typed))
    return { problem: 'is no single time: nothing recurs, a request runs once' };
  if (typed === 'now') return { problem: 'is no later time: leave at: out, or give one' };
  const withColon = typed.replace(
    /(?<!in |\S)([01]?\d|2[0-3])h(\d\d)?(?= |$)/,
    (_, hour: string, minute?: string) => `${hour}:${minute ?? '00'}`,
  );
  const [zoneText = '', named, hours = '', minutes] = ZONE.exec(withColon) ?? [];
  const zone = zoneText === '' ? clusterZone : (named ?? `utc${hours}${minutes ? `:${minutes}` : ''}`);
  if (!Info.normalizeZone(zone).isValid) return { problem: 'names an unknown time zone' };
  const onClock = readClockTime(withColon.replace(ZONE, ''), now, zone);

  const seconds = readDuration(typed.replace(/^\+/, ''));
  if (seconds === undefined || ('value' in onClock && /^\d\dh\d\d$/.test(typed))) return onClock;
  const value = Math.ceil((now + toMs(seconds)) / toMs(MINUTE)) * toMs(MINUTE);
  if ('value' in onClock)
    return { problem: 'may be a time of day or a time from now', choices: [onClock.value, value] };
  return onClock.choices ? onClock : { value };
}

/** The text is first read as if the clocks never changed, since Luxon would silently move a time that they skip. */
function readClockTime(typed: string, now: number, zone: string): SetTimeReading {
  const text = typed
    .replace(ZONE_ABBREVIATION, '')
    .replace(/^24:00$/, 'midnight')
    // No month has such a number, so `22.30` is no date.
    .replace(/(?<=(?:^| )\d\d?)\.(?=(?:00|1[3-9]|[2-5]\d)$)/, ':')
    .replace(CLOCK_BEFORE_DAY, '$2 $1')
    .replace(/^tonight /, '');
  if (/. midnight$/.test(text)) return { problem: 'may be the start or the end of that day: write 00:00 or 23:59' };
  if (readDuration(text.replace(/ ago$/, '')) !== undefined) return { problem: 'is not a time of day' };
  const present = DateTime.fromMillis(now, { zone });
  // Right before the clocks go back, a time that has just passed comes once more.
  const offset = Math.min(present.offset, present.plus({ hours: 1 }).offset);
  const read = readTime(text, { now: now + toMs(offset * MINUTE), zone: 'utc', side: 'future' });
  if ('problem' in read)
    return { problem: read.reason ? 'is not a time of day' : read.problem.replace(/: write .*/, '') };
  const wall = DateTime.fromMillis(read.value, { zone: 'utc', locale: 'en-US' }).startOf('minute');
  if (/^(?:mon|tue|wed|thu|fri|sat|sun)/.test(text) && !text.startsWith(wall.toFormat('ccc').toLowerCase()))
    return askBack(`names two days: that date is a ${wall.toFormat('cccc')}`, []);
  if (typed.includes('tonight') && wall.hour > 6 && wall.hour < 13)
    return askBack('is not at night: use the 24-hour clock', []);

  const moment = wall.setZone(zone, { keepLocalTime: true });
  const skipped = moment.setZone('utc', { keepLocalTime: true }).diff(wall);
  if (skipped.toMillis() !== 0)
    return askBack('does not exist that night, because the clocks go forward', [moment.minus(skipped), moment]);
  const abbreviation = ZONE_ABBREVIATION.exec(typed)?.[1]?.toUpperCase();
  const isMeant = (one: DateTime) =>
    !abbreviation || ['en-GB', 'en-US'].some((locale) => one.toFormat('ZZZZ', { locale }) === abbreviation);
  const [first, second] = moment.getPossibleOffsets().filter(isMeant);
  if (!first) return askBack(`is not in the time of ${zone}: for another zone, write UTC, +02:00 or Asia/Tokyo`, []);
  return second
    ? askBack('comes twice that night, because the clocks go back', [first, second])
    : { value: first.toMillis() };
}

const askBack = (problem: string, moments: readonly DateTime[]): SetTimeReading => ({
  problem,
  choices: moments.map((moment) => moment.toMillis()),
});
