import { existsSync } from 'node:fs';
import { type Kysely, sql } from 'kysely';
import { MIB } from '../../src/core/basics/byte-units.ts';
import { asText, parseJson } from '../../src/core/basics/json.ts';
import { whyJsonIsTooBig } from '../../src/core/basics/json-limits.ts';
import { fail } from '../../src/core/failure.ts';
import type { StoredEnrolment } from '../../src/core/people/second-factors.ts';
import { openDatabase } from './database.ts';
import { enrolmentsFile, openEnrolments } from './enrolments.ts';
import { type DatabaseKind, databaseKindOf, type StoreLocation } from './location.ts';
import { migrate, STORE_FORMAT, schemaVersion } from './migrations.ts';
import { acquireLeaderSession } from './postgres.ts';
import type { Tables } from './schema.ts';
import { lockStoreFile } from './sqlite.ts';

/**
 * A backup is the whole store as text, with one JSON object on each line: a header, every row, and the number of rows.
 * It is the same for both databases, so a backup of one can be restored into the other, and into a newer Bascule.
 */

type Row = Record<string, unknown>;

/** Second factors are stored apart from the other tables, but a backup holds them with the rest. */
export const ENROLMENTS_TABLE = 'enrolments';
/** Who leads and who owns which cluster is true only for the running bots, so it is not backed up. */
const SKIPPED_TABLES = ['leader', 'members', 'owners', 'schema_version', ENROLMENTS_TABLE];
const PAGE_SIZE = 5000;
/** SQLite takes 32,766 values in one statement. */
const MAX_VALUES_PER_INSERT = 10_000;
/** Large rows are inserted sooner, so that the size of a backup does not decide how much memory it takes. */
const MAX_TEXT_PER_INSERT = 8 * MIB;

/** Writes a consistent snapshot, also while the bot works. Resolves to the number of rows. */
export async function dumpStore(location: StoreLocation, write: (line: string) => Promise<void>): Promise<number> {
  if ('file' in location && !existsSync(location.file))
    return fail('not-found', {
      what: 'Nothing was backed up',
      why: `there is no store ${location.file}`,
      next: 'give the config of the bot with --config',
    });
  const db = openDatabase(location);
  const kind = databaseKindOf(location);
  let rows = 0;
  try {
    let transaction = db.transaction();
    if (kind === 'postgres') transaction = transaction.setIsolationLevel('repeatable read');
    await transaction.execute(async (tx) => {
      await write(JSON.stringify({ bascule: 'store', schema: await schemaVersion(tx) }));
      for (const table of await listTables(tx, kind)) {
        for (let page = 0; ; page += 1) {
          const pageRows = await readPage(tx, table, page, kind);
          for (const row of pageRows) await write(JSON.stringify({ table, row }));
          rows += pageRows.length;
          if (pageRows.length < PAGE_SIZE) break;
        }
      }
      for (const row of await readEnrolments(location)) {
        await write(JSON.stringify({ table: ENROLMENTS_TABLE, row }));
        rows += 1;
      }
      await write(JSON.stringify({ rows }));
    });
  } finally {
    await db.destroy();
  }
  return rows;
}

/** This never creates the file, which would then belong to the account that makes the backup. */
async function readEnrolments(location: StoreLocation): Promise<readonly StoredEnrolment[]> {
  if ('file' in location && !existsSync(enrolmentsFile(location.file))) return [];
  const enrolments = openEnrolments(location);
  try {
    return await enrolments.all();
  } finally {
    await enrolments.close();
  }
}

async function restoreEnrolments(location: StoreLocation, rows: readonly Row[]): Promise<void> {
  if (rows.length === 0) return;
  const enrolments = openEnrolments(location);
  try {
    // The file beside the old store may still be there. A person who has enrolled again since the backup keeps that.
    const enrolledAt = new Map((await enrolments.all()).map((enrolment) => [enrolment.person, enrolment.at]));
    for (const row of rows as unknown as readonly StoredEnrolment[])
      if (row.at > (enrolledAt.get(row.person) ?? 0)) await enrolments.write(row);
  } finally {
    await enrolments.close();
  }
}

const TABLE_NAME_QUERIES = {
  postgres: sql<{ name: string }>`select tablename as name from pg_tables where schemaname = current_schema()`,
  sqlite: sql<{ name: string }>`select name from sqlite_master where type = 'table' and name not like 'sqlite_%'`,
};

async function listTables(db: Kysely<Tables>, kind: DatabaseKind): Promise<readonly string[]> {
  const { rows } = await TABLE_NAME_QUERIES[kind].execute(db);
  return rows
    .map(({ name }) => name)
    .filter((name) => !SKIPPED_TABLES.includes(name))
    .sort();
}

/**
 * Pages follow the physical order of the rows, which is stable within a transaction: not every table has a short key.
 */
async function readPage(db: Kysely<Tables>, table: string, page: number, kind: DatabaseKind): Promise<readonly Row[]> {
  const physicalOrder = sql.raw(kind === 'postgres' ? 'ctid' : 'rowid');
  const { rows } =
    await sql<Row>`select * from ${sql.table(table)} order by ${physicalOrder} limit ${PAGE_SIZE} offset ${page * PAGE_SIZE}`.execute(
      db,
    );
  return rows;
}

/**
 * Fills an empty store with what {@link dumpStore} wrote, whole or not at all. Throws Failed when a bot uses the store,
 * when it is not empty, and when the lines are not all of a backup.
 */
export async function loadStore(location: StoreLocation, lines: AsyncIterable<string>): Promise<number> {
  const lock =
    'url' in location ? await acquireLeaderSession(location.url, () => undefined) : lockStoreFile(location.file);
  if (!lock) return refuse('a bot uses this store', 'stop it first');
  const kind = databaseKindOf(location);
  const db = openDatabase(location);
  try {
    const reader = lines[Symbol.asyncIterator]();
    const schema = readSchemaVersion((await reader.next()).value);
    if (schema > STORE_FORMAT)
      refuse(
        `the backup has format ${schema}, and this Bascule knows ${STORE_FORMAT}`,
        'restore it with the newer Bascule',
      );
    await assertEmpty(db, kind);
    await migrate(db, kind, schema);
    const rows = await db.transaction().execute((tx) => insertRows(tx, reader, location));
    await migrate(db, kind);
    return rows;
  } finally {
    await db.destroy();
    await lock.release();
  }
}

function readSchemaVersion(line: unknown): number {
  const head = parseLine(line);
  if (head['bascule'] === 'store' && Number.isInteger(head['schema'])) return Number(head['schema']);
  return refuse('this is not a backup of a store', 'give the file that bascule backup wrote');
}

async function assertEmpty(db: Kysely<Tables>, kind: DatabaseKind): Promise<void> {
  const tables = await listTables(db, kind);
  for (const table of ['requests', 'audit', 'books'].filter((name) => tables.includes(name))) {
    const { rows } = await sql`select 1 from ${sql.table(table)} limit 1`.execute(db);
    if (rows.length > 0)
      refuse(
        'this store is not empty, and a backup never replaces one',
        'move the old store away, or name another one',
      );
  }
}

async function insertRows(tx: Kysely<Tables>, reader: AsyncIterator<string>, location: StoreLocation): Promise<number> {
  const tables = new Set(await listTables(tx, databaseKindOf(location)));
  const enrolmentRows: Row[] = [];
  // A new store has rows of its own, such as the empty head of the audit.
  for (const table of tables) await sql`delete from ${sql.table(table)}`.execute(tx);
  let rows = 0;
  let table = '';
  let batch: Row[] = [];
  let batchText = 0;
  const flush = async () => {
    if (batch.length > 0)
      await tx
        .insertInto(table as keyof Tables)
        .values(batch as never)
        .execute();
    batch = [];
    batchText = 0;
  };
  for (;;) {
    const { value, done } = await reader.next();
    if (done) return refuse('the end of the file is missing', 'copy the backup again, or take another one');
    const line = parseLine(value);
    if (line['rows'] !== undefined) {
      await flush();
      if (line['rows'] !== rows)
        return refuse(`it must have ${asText(line['rows'])} rows, but has ${rows}`, 'take another one');
      await restoreEnrolments(location, enrolmentRows);
      return rows;
    }
    const row = line['row'] as Row | undefined;
    if (line['table'] === ENROLMENTS_TABLE && typeof row === 'object') {
      enrolmentRows.push(row);
      rows += 1;
      continue;
    }
    if (typeof line['table'] !== 'string' || !tables.has(line['table']) || typeof row !== 'object')
      return refuse(`line ${rows + 2} is not one of a backup`, 'take another one');
    const isFull = batchText > MAX_TEXT_PER_INSERT || batch.length * Object.keys(row).length > MAX_VALUES_PER_INSERT;
    if (line['table'] !== table || isFull) await flush();
    table = line['table'];
    batch.push(row);
    batchText += value.length;
    rows += 1;
  }
}

function parseLine(line: unknown): Row {
  const tooBig = whyJsonIsTooBig(String(line));
  if (tooBig) return refuse(`a record ${tooBig}`, 'give the file that bascule backup wrote');
  const value = parseJson(String(line));
  if (typeof value === 'object' && value !== null) return value as Row;
  return refuse('the file is damaged, or not a backup', 'take another one');
}

function refuse(why: string, next: string): never {
  return fail('bad-input', { what: 'Nothing was restored', why, next });
}
