import { type Kysely, sql, type Transaction } from 'kysely';
import type { Tables } from './schema.ts';

/** On PostgreSQL: a bot that hangs in this transaction must not hold up all the others for good. */
export async function limitHanging(tx: Transaction<Tables>): Promise<void> {
  await sql`set local idle_in_transaction_session_timeout = '30s'`.execute(tx);
}

/**
 * For what a power cut may take back as long as nothing was changed: deliveries and the audit of looks. The
 * embedded log is one file, so the next write that matters brings them to the disk as well, and a killed process
 * loses nothing at all. Without this every look would stop the whole process twice until a disk has spun.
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
