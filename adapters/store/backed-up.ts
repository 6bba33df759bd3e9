import { STORE_BACKED_UP } from '../../src/core/systems.ts';
import { openDatabase } from './database.ts';
import type { Where } from './location.ts';
import { saveSetting } from './settings.ts';

/** Records when the store was backed up, in epoch milliseconds. It does not migrate: an older bot may be using it. */
export async function noteBackup(location: Where, at: number): Promise<void> {
  const db = openDatabase(location);
  try {
    await saveSetting(db, STORE_BACKED_UP, String(at));
  } finally {
    await db.destroy();
  }
}
