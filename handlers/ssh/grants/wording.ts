import { parseStamp } from '../../../src/core/plans/plan.ts';
import { countOf, formatDurationInWords, formatInZone } from '../../../src/core/text/format.ts';
import { describePeriod, type Period } from '../../options/period.ts';
import type { GrantIntent } from './intent.ts';

/** The words that all requests for SSH access share. Their title is also the notification, so sudo comes first. */

/** Writes `Sudo on CT 104 mongodb for Dana`. */
export const accessTitle = (sudo: boolean, guest: string, name: string): string =>
  `${sudo ? 'Sudo on' : 'SSH access to'} ${guest} for ${name}`;

/** Writes `30 days`, `until Wed 6 Jan 18:00` or `with no end`. */
export const lengthInTitle = (limit: Period, zone: string): string =>
  limit.until || !Number.isFinite(limit.seconds) ? describePeriod(limit, zone) : formatDurationInWords(limit.seconds);

/** The values of `for:` and `until:` that a card states by giving this end. */
export function statedEnd({ lease, until, zone = 'UTC' }: { lease?: number | null; until?: string; zone?: string }) {
  if (!until) return { for: lease ?? Number.POSITIVE_INFINITY };
  const formats = ['HH:mm', 'ccc', 'd LLL', 'd LLL HH:mm', 'ccc d LLL HH:mm'];
  return { until: formats.map((format) => formatInZone(parseStamp(until), zone, format)) };
}

/** With sudo this is also the plan's danger, which a card then shows in its place. */
export function loginSentence(
  { user, login, sudo }: Pick<GrantIntent, 'user' | 'login' | 'sudo'>,
  keys: number,
  ending = '',
): string {
  const source = user === login.toLowerCase() ? 'from GitHub' : `of ${login} on GitHub`;
  const rights = sudo ? ', and can become root without a password' : ending;
  return `Logs in as ${user}, with ${countOf(keys, 'key')} ${source}${rights}.`;
}
