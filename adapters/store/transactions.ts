import { type Kysely, sql, type Transaction } from 'kysely';
import type { Tables } from './schema.ts';

/** Makes PostgreSQL end this transaction if the bot hangs in it, so that it cannot block the other bots forever. */
export async function limitIdleTransaction(tx: Transaction<Tables>): Promise<void> {
  await sql`set local idle_in_transaction_session_timeout = '30s'`.execute(tx);
}

/**
 * Runs `work` without waiting for the disk. This is for rows that may be lost in a power cut as long as nothing was
 * changed: deliveries, the details of cards, and the audit of read commands. SQLite's log is one file, so the next write
 * that matters brings them to the disk as well, and a killed process loses nothing. Otherwise every read command would
 * block the whole process on the disk.
 */
export async function withoutSync<T>(
  kind: 'sqlite' | 'postgres',
  store: Kysely<Tables>,
  work: (db: Kysely<Tables>) => Promise<T>,
): Promise<T> {
  if (kind === 'postgres') return work(store);
  return store.connection().execute(async (db) => {
    await sql`pragma synchronous = normal`.execute(db);
    try {
      return await work(db);
    } finally {
      await sql`pragma synchronous = full`.execute(db);
    }
  });
}
