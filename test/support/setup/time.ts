import { DateTime } from 'luxon';
import { ROOMY_DISK } from './roomy-disk.ts';
import { setDate } from './shifted-date.js';

/**
 * A Wednesday morning, far from the night's work, the daily report and a change of the clocks. The schedules of every two,
 * five and ten minutes have just been due, and a code of a second factor is new.
 */
const QUIET_MOMENT = '2027-01-13T10:10:01';

const FOR_CHILDREN = `--import=${new URL('./shifted-date.js', import.meta.url).href}`;
const ownOptions = `${process.env['NODE_OPTIONS'] ?? ''} --import=${ROOMY_DISK}`;

/** Where the tests of this file begin. */
let beginning: number | 'real' = 'real';

/** A time on the clocks of Paris, where the worlds are, unless it names its own offset. Epoch milliseconds. */
export function moment(text: string): number {
  const time = DateTime.fromISO(text, { zone: 'Europe/Paris' });
  if (!time.isValid) throw new Error(`${JSON.stringify(text)} is not a time such as ${QUIET_MOMENT}`);
  return time.toMillis();
}

/** Every Node that the file starts has its time too. */
export function beginFile(): void {
  beginning = moment(process.env['BASCULE_NOW'] || QUIET_MOMENT);
  process.env['NODE_OPTIONS'] = `${ownOptions} ${FOR_CHILDREN}`;
  process.env['TZ'] = 'UTC';
  setDate(beginning);
}

export const beginTest = (): void => setDate(beginning);

/** This test begins at another moment. Call it before a world is opened. */
export const beginAt = (at: number): void => setDate(at);

/**
 * The tests of this file have the machine's time, since they compare it with that of Perl, sshd, OpenSSL or the like.
 * Call it at the top of the file. They must hold at any hour.
 */
export function useRealTime(): void {
  beginning = 'real';
  process.env['NODE_OPTIONS'] = ownOptions;
  setDate(beginning);
}
