import { STORE_BACKED_UP } from '../../src/core/systems.ts';
import { openPostgres } from './postgres.ts';
import { openSqlite } from './sqlite.ts';

/** Notes in the store when it was backed up, epoch milliseconds. Its format stays as it is: an older bot may be using it. */
export async function noteBackup(
  where: { readonly file: string } | { readonly url: string },
  at: number,
): Promise<void> {
  const db = 'url' in where ? openPostgres(where.url).db : openSqlite(where.file);
  const value = String(at);
  try {
    await db
      .insertInto('settings')
      .values({ name: STORE_BACKED_UP, value })
      .onConflict((conflict) => conflict.column('name').doUpdateSet({ value }))
      .execute();
  } finally {
    await db.destroy();
  }
}
