import { MIB } from '../../basics/byte-units.ts';
import { MINUTE } from '../../basics/time-units.ts';
import type { Backup } from '../backups.ts';

/** A test may take this long, besides unpacking. */
const WITHOUT_UNPACKING = 15 * MINUTE;
const UNPACKED_BYTES_PER_SECOND = 50 * MIB;

export const secondsForTest = ({ size }: Pick<Backup, 'size'>): number =>
  WITHOUT_UNPACKING + size / UNPACKED_BYTES_PER_SECOND;
