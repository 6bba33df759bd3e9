import { type StatsFs, statfsSync } from 'node:fs';
import { dirname } from 'node:path';
import { GIB, MIB } from '../../src/core/basics/byte-units.ts';
import { MINUTE } from '../../src/core/basics/time-units.ts';
import type { DoctorFinding } from '../../src/core/site/doctor-finding.ts';
import type { StoreLocation } from './location.ts';

/** With less free space than this, the journal may soon fail to be written. */
const MIN_FREE_BYTES = 200 * MIB;
/** A warning needs both, since a tenth of a large disk lasts for years. */
const LOW = { share: 0.1, bytes: GIB };

/** The disk of a PostgreSQL server cannot be seen from here. */
export function examineStoreDisk(location: StoreLocation): DoctorFinding[] {
  if ('url' in location) return [];
  const folder = dirname(location.file);
  return [judgeFreeSpace(folder, statfsSync(folder))];
}

export function judgeFreeSpace(folder: string, space: Pick<StatsFs, 'bavail' | 'blocks' | 'bsize'>): DoctorFinding {
  const about = 'store';
  const freeBytes = space.bavail * space.bsize;
  const free = `${Math.floor(freeBytes / MIB)} MiB are free in ${folder}`;
  const isUrgent = freeBytes < MIN_FREE_BYTES;
  const isLow = freeBytes < LOW.bytes && space.bavail < space.blocks * LOW.share;
  if (!isUrgent && !isLow) return { about, state: 'ok', says: free };
  return {
    about,
    state: isUrgent ? 'wrong' : 'warning',
    says: `only ${free}`,
    remedy: 'free some space: the bot cannot run anything without its store',
    alert: {
      title: 'The disk of Bascule is almost FULL',
      over: 'The disk of Bascule has room again',
      severity: isUrgent ? 'error' : 'warning',
      after: 2 * MINUTE,
      lines: ['When it is full, Bascule stops and posts no more alerts.'],
    },
  };
}

/** SQLITE_READONLY, IOERR, CORRUPT, FULL and CANTOPEN. The higher bytes of a code only add detail. */
const SQLITE_DISK_CODES = [8, 10, 11, 13, 14];
/** PostgreSQL's disk_full and io_error. */
const POSTGRES_DISK_CODES = ['53100', '58030'];

/** Returns the database's words if its disk is at fault. Unlike a lost connection, no standby or restart mends that. */
export function diskFaultOf(error: unknown): string | undefined {
  if (!(error instanceof Error)) return undefined;
  const { errcode = 0, code = '' } = error as { errcode?: number; code?: string };
  const isFault = SQLITE_DISK_CODES.includes(errcode % 256) || POSTGRES_DISK_CODES.includes(code);
  return isFault ? error.message : diskFaultOf(error.cause);
}
