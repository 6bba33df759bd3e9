import { Duration } from 'luxon';
import { readTime } from '../options/read-time.ts';

/** Up to this many hours, a duration is given in minutes. */
const MAX_EXACT_HOURS = 3;

/** `until friday` includes the Friday. The duration is rounded up, so that nothing ends earlier than was asked. */
export function durationUntil(text: string, now: number, zone: string): string | undefined {
  const [end] = [text, `${text} 23:59`].flatMap((time) => {
    const read = readTime(time, { now, zone, side: 'future' });
    return 'value' in read ? [read.value] : [];
  });
  if (end === undefined || end <= now) return undefined;
  const length = Duration.fromMillis(end - now);
  const hours = Math.ceil(length.as('hours'));
  return hours > MAX_EXACT_HOURS ? `${hours}h` : `${Math.ceil(length.as('minutes'))}min`;
}
