import { type Kysely, sql } from 'kysely';
import type { Tables } from './schema.ts';

/** SQLite gives this error code when the disk is full. */
const SQLITE_FULL = 13;

/**
 * A SQLite file that was made before format 8 keeps the space of deleted rows. Once a tenth of it is empty, it is
 * rewritten atomically, and from then on shrinks by itself. This takes seconds, so it is done only at the start.
 */
export async function enableAutoVacuum(db: Kysely<Tables>): Promise<void> {
  const { rows } = await sql`select 1 from pragma_auto_vacuum, pragma_freelist_count, pragma_page_count
    where auto_vacuum = 0 and freelist_count * 10 > page_count`.execute(db);
  if (rows.length === 0) return;
  await sql`pragma auto_vacuum = full`.execute(db);
  try {
    await sql`vacuum`.execute(db);
  } catch (error) {
    // Without room for the copy the store works as it is, and the next start tries again.
    if ((error as { errcode?: number }).errcode !== SQLITE_FULL) throw error;
  }
  await sql`pragma wal_checkpoint(truncate)`.execute(db);
}
