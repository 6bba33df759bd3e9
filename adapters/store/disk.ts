import { type StatsFs, statfsSync } from 'node:fs';
import { dirname } from 'node:path';
import { GIB, MIB } from '../../src/core/basics/byte-units.ts';
import { MINUTE } from '../../src/core/basics/time-units.ts';
import type { DoctorFinding } from '../../src/core/site/doctor-finding.ts';
import type { StoreFault } from '../../src/core/store/store.ts';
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

/** SQLite's READONLY, IOERR, FULL and CANTOPEN, and PostgreSQL's disk_full and io_error. */
const DISK_CODES = [8, 10, 13, 14, '53100', '58030'];
/** SQLite's CORRUPT and NOTADB, and PostgreSQL's data_corrupted. */
const DAMAGE_CODES = [11, 26, 'XX001'];

const CHECK_DISK = 'check whether the disk of the store is full or read-only';
const RESTORE =
  'the store is damaged. Stop the bot, move the store away, and load its last backup with bascule restore';

/** Finds a fault of the database's disk or files. Unlike a lost connection, no standby or restart mends that. */
export function diskFaultOf(error: unknown): StoreFault | undefined {
  if (!(error instanceof Error)) return undefined;
  const { errcode, code = '' } = error as { errcode?: number; code?: string };
  // The higher bytes of SQLite's code only add detail.
  const kind = errcode === undefined ? code : errcode % 256;
  if (DAMAGE_CODES.includes(kind)) return { why: error.message, next: RESTORE };
  return DISK_CODES.includes(kind) ? { why: error.message, next: CHECK_DISK } : diskFaultOf(error.cause);
}
