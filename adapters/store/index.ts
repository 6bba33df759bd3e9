import type { Kysely } from 'kysely';
import { fail } from '../../src/core/failure.ts';
import type { AuditSealer } from '../../src/core/store/audit-chain.ts';
import { readAuditHead } from './audit.ts';
import type { StoreLocation } from './location.ts';
import { prepareStore } from './migrations.ts';
import { acquireLeaderSession, openPostgres } from './postgres.ts';
import { examinePostgres } from './postgres-checks.ts';
import { asStoreNotOpened, storeNotOpenedError } from './postgres-problems.ts';
import type { Tables } from './schema.ts';
import { type AcquireLead, SqlStore } from './sql-store.ts';
import { lockStoreFile, openSqlite } from './sqlite.ts';

export { SqlStore } from './sql-store.ts';

/** `wasSealed` says that the audit was sealed before, so its key must exist. */
export type AuditSealerFactory = (wasSealed: boolean) => AuditSealer;
export type { StoreLocation };

/** Opens the store, which is migrated when this process takes the lead. Without a sealer the audit is chained, but not sealed. */
export async function openStore(location: StoreLocation, sealerOf?: AuditSealerFactory): Promise<SqlStore> {
  if ('url' in location) return openPostgresStore(location.url, sealerOf);
  return openSqliteStore(location.file, sealerOf);
}

async function openPostgresStore(url: string, sealerOf?: AuditSealerFactory): Promise<SqlStore> {
  const { db } = openPostgres(url);
  try {
    const [problem] = (await examinePostgres(url)).problems;
    if (problem) throw storeNotOpenedError(problem);
    await prepareStore(db, 'postgres');
    const acquireLead: AcquireLead = (onLost) => acquireLeaderSession(url, onLost);
    return new SqlStore('postgres', db, acquireLead, undefined, await sealerFor(db, sealerOf));
  } catch (error) {
    await db.destroy();
    throw asStoreNotOpened(error);
  }
}

async function openSqliteStore(file: string, sealerOf?: AuditSealerFactory): Promise<SqlStore> {
  // The lock comes first: a second process must not even migrate under a running one.
  const fileLock = lockStoreFile(file);
  if (!fileLock)
    return fail('conflict', {
      what: 'The store was not opened',
      why: `another Bascule uses ${file}`,
      next: 'stop it first, or give this one a file of its own',
    });
  let db: Kysely<Tables> | undefined;
  try {
    db = openSqlite(file);
    await prepareStore(db, 'sqlite');
    // The process that has locked the file leads. The lock is released when the store closes, whether it led or not.
    const acquireLead: AcquireLead = async () => ({ release: () => undefined });
    return new SqlStore('sqlite', db, acquireLead, fileLock.release, await sealerFor(db, sealerOf));
  } catch (error) {
    await db?.destroy();
    fileLock.release();
    throw error;
  }
}

async function sealerFor(db: Kysely<Tables>, sealerOf?: AuditSealerFactory): Promise<AuditSealer | undefined> {
  if (!sealerOf) return undefined;
  const head = await readAuditHead(db);
  return sealerOf(head.seal !== '');
}
