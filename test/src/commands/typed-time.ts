import { parseCommandText } from '../../../src/commands/parse.ts';
import { fixSetTime } from '../../../src/commands/set-time.ts';
import { Failed } from '../../../src/core/failure.ts';
import { formatSetTime } from '../../../src/core/plans/set-time.ts';
import { registry } from '../../support/commands/resolve-line.ts';

export const parse = (line: string) => parseCommandText(line, registry, () => undefined, '');

/** Each offered choice is typed again, and shown as the time that it then gives. */
export function timeOf(typed: string, now = '2027-01-13T10:10:01+01:00'): string {
  try {
    return formatSetTime(
      fixSetTime(parse(`reboot wiki ${typed}`), { now: Date.parse(now), zone: 'Europe/Paris' }, '')!,
    );
  } catch (error) {
    if (!(error instanceof Failed)) throw error;
    return [error.message, ...error.offers.map(({ options }) => timeOf(`at:${options['at']}`, now))].join(' | ');
  }
}
