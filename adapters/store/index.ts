import type { Kysely } from 'kysely';
import type { Sealer } from '../../src/core/audit-chain.ts';
import { Failed, fail } from '../../src/core/failure.ts';
import { headOf } from './audit.ts';
import type { Where } from './location.ts';
import { migrate } from './migrations.ts';
import { holdSession, openPostgres } from './postgres.ts';
import type { Tables } from './schema.ts';
import { type Hold, SqlStore } from './sql-store.ts';
import { holdFile, openSqlite } from './sqlite.ts';

export { SqlStore } from './sql-store.ts';

/** `wasSealed` says that the audit was sealed before, so its key must exist. */
export type SealerOf = (wasSealed: boolean) => Sealer;
export type { Where };

/** Opens and migrates the store. Without a sealer the audit is chained, but not sealed. */
export async function openStore(location: Where, sealerOf?: SealerOf): Promise<SqlStore> {
  if ('url' in location) return openPostgresStore(location.url, sealerOf);
  return openSqliteStore(location.file, sealerOf);
}

async function openPostgresStore(url: string, sealerOf?: SealerOf): Promise<SqlStore> {
  const { db } = openPostgres(url);
  try {
    await migrate(db, 'postgres');
    const acquireLead: Hold = (onLost) => holdSession(url, onLost);
    return new SqlStore('postgres', db, acquireLead, undefined, await sealerFor(db, sealerOf));
  } catch (error) {
    await db.destroy();
    const { message, code } = error as NodeJS.ErrnoException;
    if (error instanceof Failed || code === undefined) throw error;
    // The cause is left out, because the error about an unreadable URL contains the password.
    return fail('unavailable', {
      what: 'The store was not opened',
      why: `PostgreSQL: ${message || code}`,
      next: 'check store.url, and that this machine may connect',
    });
  }
}

async function openSqliteStore(file: string, sealerOf?: SealerOf): Promise<SqlStore> {
  // The lock comes first: a second process must not even migrate under a running one.
  const fileLock = holdFile(file);
  if (!fileLock)
    return fail('conflict', {
      what: 'The store was not opened',
      why: `another Bascule uses ${file}`,
      next: 'stop it first, or give this one a file of its own',
    });
  let db: Kysely<Tables> | undefined;
  try {
    db = openSqlite(file);
    await migrate(db, 'sqlite');
    // The process that has locked the file leads. The lock is released when the store closes, whether it led or not.
    const acquireLead: Hold = async () => ({ release: () => undefined });
    return new SqlStore('sqlite', db, acquireLead, fileLock.release, await sealerFor(db, sealerOf));
  } catch (error) {
    await db?.destroy();
    fileLock.release();
    throw error;
  }
}

async function sealerFor(db: Kysely<Tables>, sealerOf?: SealerOf): Promise<Sealer | undefined> {
  if (!sealerOf) return undefined;
  const head = await headOf(db);
  return sealerOf(head.seal !== '');
}
