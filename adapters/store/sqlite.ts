import { chmodSync, existsSync, mkdirSync } from 'node:fs';
import { dirname } from 'node:path';
import { DatabaseSync, type SQLInputValue, type StatementSync } from 'node:sqlite';
import { pathToFileURL } from 'node:url';
import { Kysely, type SqliteDatabase, SqliteDialect, type SqliteStatement } from 'kysely';
import { Failed, fail } from '../../src/core/failure.ts';
import type { Tables } from './schema.ts';

/** Versions before this one can corrupt a WAL database after a crash during a checkpoint. */
const OLDEST_SQLITE = [3, 51, 3] as const;

/** SQLite’s word for a file that somebody else has locked. */
const BUSY = 5;

/** Statements kept ready at most; the bot has about a hundred. */
const KEPT = 300;

const NOTHING_TO_DO: SqliteStatement = {
  reader: false,
  all: () => [],
  run: () => ({ changes: 0, lastInsertRowid: 0 }),
  iterate: () => [].values(),
};

/** node:sqlite in the shape Kysely's SQLite dialect wants. */
function shape(db: DatabaseSync): SqliteDatabase {
  const kept = new Map<string, { readonly statement: StatementSync; readonly reader: boolean }>();
  const ready = (text: string) => {
    const known = kept.get(text);
    if (known) return known;
    const statement = db.prepare(text);
    const made = { statement, reader: statement.columns().length > 0 };
    // What changes a table changes what the others return.
    const changesTables = /^\s*(?:create|alter|drop)\b/i.test(text);
    if (changesTables || kept.size >= KEPT) kept.clear();
    if (!changesTables) kept.set(text, made);
    return made;
  };
  return {
    close: () => db.close(),
    prepare(text) {
      // On a full disk SQLite rolls back by itself. A second rollback would fail, and its error would hide that cause.
      if (text === 'rollback' && !db.isTransaction) return NOTHING_TO_DO;
      const { statement, reader } = ready(text);
      const values = (parameters: readonly unknown[]) =>
        parameters.map((p) => (p === undefined ? null : p)) as SQLInputValue[];
      return {
        reader,
        all: (parameters) => statement.all(...values(parameters)),
        run: (parameters) => statement.run(...values(parameters)),
        // One of its own: it is under way while others ask the same.
        iterate: (parameters) => db.prepare(text).iterate(...values(parameters)) as IterableIterator<unknown>,
      };
    },
  };
}

/** Throws Failed when this version of the engine, as `3.51.3`, is older than the one that keeps a journal whole. */
export function demandSqlite(version: string): void {
  const parts = version.split('.').map(Number);
  const differs = OLDEST_SQLITE.findIndex((n, i) => (parts[i] ?? 0) !== n);
  if (differs < 0 || (parts[differs] ?? 0) > OLDEST_SQLITE[differs]!) return;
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
    demandSqlite(v);
    // The file shrinks when rows are deleted. It can be asked for only before the first page is written.
    if (db.prepare('pragma page_count').get()?.['page_count'] === 0) db.exec('pragma auto_vacuum = full');
    db.exec(
      'pragma journal_mode = wal; pragma synchronous = full; pragma foreign_keys = on; pragma busy_timeout = 5000;',
    );
    return new Kysely<Tables>({ dialect: new SqliteDialect({ database: shape(db) }) });
  } catch (error) {
    return notOpened(file, error);
  }
}

/** What SQLite and the file system say names neither the file nor a way out. */
function notOpened(file: string, error: unknown): never {
  if (error instanceof Failed) throw error;
  return fail('unavailable', {
    what: 'The store was not opened',
    why: `${file}: ${(error as Error).message}`,
    next: isNoStore(error as Error)
      ? 'restore your last backup, or look whether store: in the config names the right file'
      : 'the account that runs Bascule must be able to write the file and its folder; store: in the config names it',
  });
}

export const isNoStore = ({ message }: Error): boolean => /not a database|malformed/.test(message);

/**
 * For reading only, also while a bot writes. A log that another process left behind is read as well; where nothing can be
 * written, as on a mounted backup, the file must be whole in itself.
 */
export function readSqlite(file: string): Kysely<Tables> {
  const open = (path: string | URL): SqliteDatabase => {
    const db = new DatabaseSync(path, { readOnly: true, timeout: 5000 });
    db.prepare('select 1 from audit_head').get();
    return shape(db);
  };
  const frozen = pathToFileURL(file);
  frozen.searchParams.set('immutable', '1');
  try {
    return new Kysely<Tables>({ dialect: new SqliteDialect({ database: open(file) }) });
  } catch (error) {
    if (existsSync(`${file}-wal`)) throw error;
    return new Kysely<Tables>({ dialect: new SqliteDialect({ database: open(frozen) }) });
  }
}

/**
 * Holds an exclusive lock on `<file>.lock` for the life of the process. The operating system drops it when the
 * process dies, also by kill -9. Returns undefined when another process holds it.
 */
export function holdFile(file: string): { release(): void } | undefined {
  if (file === ':memory:') return { release: () => undefined };
  let lock: DatabaseSync | undefined;
  try {
    mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
    lock = new DatabaseSync(`${file}.lock`, { timeout: 0 });
    lock.exec('pragma locking_mode = exclusive; begin exclusive;');
  } catch (error) {
    lock?.close();
    return (error as { errcode?: number }).errcode === BUSY ? undefined : notOpened(`${file}.lock`, error);
  }
  return { release: () => lock.close() };
}
