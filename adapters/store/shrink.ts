import { type Kysely, sql } from 'kysely';
import type { Tables } from './schema.ts';

/** SQLite’s word for a disk without room. */
const FULL = 13;

/**
 * A SQLite file that was made before format 8 keeps the room of what is deleted. Once a tenth of it is empty it is written
 * anew, whole or not at all, and from then on shrinks by itself. Only for a start: it takes seconds.
 */
export async function letShrink(db: Kysely<Tables>): Promise<void> {
  const { rows } = await sql`select 1 from pragma_auto_vacuum, pragma_freelist_count, pragma_page_count
    where auto_vacuum = 0 and freelist_count * 10 > page_count`.execute(db);
  if (rows.length === 0) return;
  await sql`pragma auto_vacuum = full`.execute(db);
  try {
    await sql`vacuum`.execute(db);
  } catch (error) {
    // Without room for the copy the store works as it is, and the next start tries again.
    if ((error as { errcode?: number }).errcode !== FULL) throw error;
  }
  await sql`pragma wal_checkpoint(truncate)`.execute(db);
}
