import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Kysely } from 'kysely';
import {
  type AuditSealerFactory,
  openStore,
  type SqlStore,
  type StoreLocation,
} from '../../../adapters/store/index.ts';
import { openPostgres } from '../../../adapters/store/postgres.ts';
import type { Tables } from '../../../adapters/store/schema.ts';
import { openSqlite } from '../../../adapters/store/sqlite.ts';
import type { Postgres } from './postgres.ts';

/** A database of its own for one test, and how to open it again from scratch. */
export interface TestDatabase {
  readonly where: StoreLocation;
  open(sealerOf?: AuditSealerFactory): Promise<SqlStore>;
  /** The tables, past the store. */
  raw(): Kysely<Tables>;
  clear(): void;
}

/** By engine; call that of PostgreSQL only where there is one. */
export const testDatabasesOn = (
  postgres: Postgres | undefined,
): Readonly<Record<string, () => Promise<TestDatabase>>> => ({
  SQLite: async () => {
    const folder = mkdtempSync(join(tmpdir(), 'bascule-store-'));
    const file = join(folder, 'deep', 'bascule.sqlite');
    return {
      where: { file },
      open: (sealerOf) => openStore({ file }, sealerOf),
      raw: () => openSqlite(file),
      clear: () => rmSync(folder, { recursive: true }),
    };
  },
  PostgreSQL: async () => {
    const url = await postgres!.fresh();
    return {
      where: { url },
      open: (sealerOf) => openStore({ url }, sealerOf),
      raw: () => openPostgres(url).db,
      clear: () => undefined,
    };
  },
});
