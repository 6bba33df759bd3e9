import { existsSync, renameSync } from 'node:fs';
import { sql } from 'kysely';
import { fail } from '../../src/core/failure.ts';
import { ENROLMENTS_TABLE } from './backup.ts';
import type { StoreLocation } from './location.ts';
import { schemaVersion } from './migrations.ts';
import { acquireLeaderSession, openPostgres } from './postgres.ts';
import { asStoreNotOpened } from './postgres-problems.ts';
import { lockStoreFile, openSqliteReadOnly } from './sqlite.ts';

/** An earlier release refuses a migrated store, and restores its backup only into an empty one. */

/** It changes nothing, and works while a bot runs. */
export async function readStoreFormat(location: StoreLocation): Promise<number> {
  const db = 'url' in location ? openPostgres(location.url).db : openSqliteReadOnly(location.file);
  try {
    return await schemaVersion(db);
  } catch (error) {
    throw 'url' in location ? asStoreNotOpened(error) : error;
  } finally {
    await db.destroy();
  }
}

/**
 * Leaves an empty store, and resolves to where its data is now, if it had any. Second factors stay in place: they have no
 * format, and a restore keeps the newer ones. Throws Failed while a bot uses the store.
 */
export async function setStoreAside(location: StoreLocation, name: string): Promise<string | undefined> {
  const lock =
    'url' in location ? await acquireLeaderSession(location.url, () => undefined) : lockStoreFile(location.file);
  if (!lock)
    return fail('conflict', {
      what: 'The store was not set aside',
      why: 'a bot uses it',
      next: 'stop every bot of this store, also the standbys, then type the same again',
    });
  try {
    return 'url' in location ? await moveTables(location.url, name) : moveFile(location.file, name);
  } finally {
    await lock.release();
  }
}

function moveFile(file: string, name: string): string | undefined {
  const aside = `${file}.${name}`;
  // The log goes first, or a new store could take it for its own.
  for (const ending of ['-wal', '-shm', ''])
    if (existsSync(`${file}${ending}`)) renameSync(`${file}${ending}`, `${aside}${ending}`);
  return existsSync(aside) ? aside : undefined;
}

async function moveTables(url: string, schema: string): Promise<string | undefined> {
  const { db } = openPostgres(url);
  try {
    return await db.transaction().execute(async (tx) => {
      const { rows } = await sql<{ name: string }>`select tablename as name from pg_tables
        where schemaname = current_schema() and tablename != ${ENROLMENTS_TABLE}`.execute(tx);
      if (rows.length === 0) return undefined;
      await tx.schema.createSchema(schema).execute();
      for (const { name } of rows) await tx.schema.alterTable(name).setSchema(schema).execute();
      return `the schema ${schema} of its database`;
    });
  } catch (error) {
    throw asStoreNotOpened(error);
  } finally {
    await db.destroy();
  }
}
