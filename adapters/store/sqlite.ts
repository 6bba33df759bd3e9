import { chmodSync, existsSync, mkdirSync } from 'node:fs';
import { dirname } from 'node:path';
import { DatabaseSync, type SQLInputValue, type StatementSync } from 'node:sqlite';
import { pathToFileURL } from 'node:url';
import { Kysely, type SqliteDatabase, SqliteDialect, type SqliteStatement } from 'kysely';
import { Failed, fail } from '../../src/core/failure.ts';
import type { Tables } from './schema.ts';

/** Versions before this one can corrupt a WAL database after a crash during a checkpoint. */
const OLDEST_SQLITE = [3, 51, 3] as const;

/** SQLite gives this error code when another process has locked the file. */
const SQLITE_BUSY = 5;

/** The bot has about a hundred different statements. */
const MAX_CACHED_STATEMENTS = 300;

const NOTHING_TO_DO: SqliteStatement = {
  reader: false,
  all: () => [],
  run: () => ({ changes: 0, lastInsertRowid: 0 }),
  iterate: () => [].values(),
};

/** Gives node:sqlite the interface that Kysely's SQLite dialect expects, and caches prepared statements. */
function adaptForKysely(db: DatabaseSync): SqliteDatabase {
  const cache = new Map<string, { readonly statement: StatementSync; readonly reader: boolean }>();
  const prepareCached = (text: string) => {
    const cached = cache.get(text);
    if (cached) return cached;
    const statement = db.prepare(text);
    const prepared = { statement, reader: statement.columns().length > 0 };
    // A change of a table changes the columns that the cached statements return.
    const changesTables = /^\s*(?:create|alter|drop)\b/i.test(text);
    if (changesTables || cache.size >= MAX_CACHED_STATEMENTS) cache.clear();
    if (!changesTables) cache.set(text, prepared);
    return prepared;
  };
  return {
    close: () => db.close(),
    prepare(text) {
      // On a full disk SQLite rolls back by itself. A second rollback would fail, and its error would hide that cause.
      if (text === 'rollback' && !db.isTransaction) return NOTHING_TO_DO;
      const { statement, reader } = prepareCached(text);
      const toSqlValues = (parameters: readonly unknown[]) =>
        parameters.map((parameter) => parameter ?? null) as SQLInputValue[];
      return {
        reader,
        all: (parameters) => statement.all(...toSqlValues(parameters)),
        run: (parameters) => statement.run(...toSqlValues(parameters)),
        // An iterator gets a statement of its own, because others may run the same query while it is open.
        iterate: (parameters) => db.prepare(text).iterate(...toSqlValues(parameters)) as IterableIterator<unknown>,
      };
    },
  };
}

function isRecentEnough(version: string): boolean {
  const parts = version.split('.').map(Number);
  for (const [index, required] of OLDEST_SQLITE.entries()) {
    const actual = parts[index] ?? 0;
    if (actual !== required) return actual > required;
  }
  return true;
}

/** Throws Failed when this version of SQLite, written like `3.51.3`, could corrupt the journal in a crash. */
export function assertSqliteVersion(version: string): void {
  if (isRecentEnough(version)) return;
  fail('bad-input', {
    what: 'The store was not opened',
    why: `SQLite ${version} of this Node is too old for a journal that must survive a crash: ${OLDEST_SQLITE.join('.')} is needed`,
    next: 'use the newest Node 24: node -p process.versions.sqlite tells what it holds',
  });
}

/** Opens the file (made with mode 0600), checks the engine's version and sets it to lose nothing on power loss. */
export function openSqlite(file: string): Kysely<Tables> {
  try {
    if (file !== ':memory:') mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
    const db = new DatabaseSync(file, { timeout: 5000 });
    if (file !== ':memory:') chmodSync(file, 0o600);
    const { v } = db.prepare('select sqlite_version() as v').get() as { v: string };
    assertSqliteVersion(v);
    // The file shrinks when rows are deleted. It can be asked for only before the first page is written.
    if (db.prepare('pragma page_count').get()?.['page_count'] === 0) db.exec('pragma auto_vacuum = full');
    db.exec(
      'pragma journal_mode = wal; pragma synchronous = full; pragma foreign_keys = on; pragma busy_timeout = 5000;',
    );
    return new Kysely<Tables>({ dialect: new SqliteDialect({ database: adaptForKysely(db) }) });
  } catch (error) {
    return failToOpen(file, error);
  }
}

/** The errors of SQLite and of the file system name neither the file nor a remedy, so this adds both. */
function failToOpen(file: string, error: unknown): never {
  if (error instanceof Failed) throw error;
  return fail('unavailable', {
    what: 'The store was not opened',
    why: `${file}: ${(error as Error).message}`,
    next: isDamagedStoreError(error as Error)
      ? 'restore your last backup, or look whether store: in the config names the right file'
      : 'the account that runs Bascule must be able to write the file and its folder; store: in the config names it',
  });
}

export const isDamagedStoreError = ({ message }: Error): boolean => /not a database|malformed/.test(message);

/**
 * Opens the file read-only, also while a bot writes. A write-ahead log that another process left is read as well. Where
 * nothing can be written, as on a mounted backup, the file must be complete without such a log.
 */
export function openSqliteReadOnly(file: string): Kysely<Tables> {
  const open = (path: string | URL): SqliteDatabase => {
    const db = new DatabaseSync(path, { readOnly: true, timeout: 5000 });
    db.prepare('select 1 from audit_head').get();
    return adaptForKysely(db);
  };
  const immutableUrl = pathToFileURL(file);
  immutableUrl.searchParams.set('immutable', '1');
  try {
    return new Kysely<Tables>({ dialect: new SqliteDialect({ database: open(file) }) });
  } catch (error) {
    if (existsSync(`${file}-wal`)) throw error;
    return new Kysely<Tables>({ dialect: new SqliteDialect({ database: open(immutableUrl) }) });
  }
}

/**
 * Holds an exclusive lock on `<file>.lock` for the life of the process. The operating system drops it when the
 * process dies, also by kill -9. Returns undefined when another process holds it.
 */
export function lockStoreFile(file: string): { release(): void } | undefined {
  if (file === ':memory:') return { release: () => undefined };
  let lock: DatabaseSync | undefined;
  try {
    mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
    lock = new DatabaseSync(`${file}.lock`, { timeout: 0 });
    lock.exec('pragma locking_mode = exclusive; begin exclusive;');
  } catch (error) {
    lock?.close();
    return (error as { errcode?: number }).errcode === SQLITE_BUSY ? undefined : failToOpen(`${file}.lock`, error);
  }
  return { release: () => lock.close() };
}
