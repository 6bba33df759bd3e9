import { existsSync } from 'node:fs';
import { type Kysely, sql } from 'kysely';
import { fail } from '../../src/core/failure.ts';
import { asText } from '../../src/core/json.ts';
import type { StoredEnrolment } from '../../src/core/second-factors.ts';
import { enrolmentsFile, openEnrolments } from './enrolments.ts';
import { migrate, schemaVersion } from './migrations.ts';
import { holdSession, openPostgres } from './postgres.ts';
import type { Tables } from './schema.ts';
import { holdFile, openSqlite } from './sqlite.ts';

/**
 * The whole store as text, one JSON object a line: first what it is, then every row, last how many there were. It is the
 * same for both databases, so a backup of one can be restored into the other, and into a newer Bascule.
 */
type Where = { readonly file: string } | { readonly url: string };
type Row = Record<string, unknown>;

/** Second factors, which rest apart: in a backup they are with the rest. */
const APART = 'enrolments';
/** Who leads now, and who has which cluster, is nobody's past. */
const LEFT_OUT = ['leader', 'members', 'owners', 'schema_version', APART];
const PAGE = 5000;
/** SQLite takes 32,766 values in one statement. */
const VALUES = 10_000;

/** Everything as it is at one moment, also while the bot works. Resolves the number of rows. */
export async function dumpStore(where: Where, write: (line: string) => Promise<void>): Promise<number> {
  if ('file' in where && !existsSync(where.file))
    return fail('not-found', {
      what: 'Nothing was backed up',
      why: `there is no store ${where.file}`,
      next: 'give the config of the bot with --config',
    });
  const db = 'url' in where ? openPostgres(where.url).db : openSqlite(where.file);
  let rows = 0;
  try {
    const begin = 'url' in where ? db.transaction().setIsolationLevel('repeatable read') : db.transaction();
    await begin.execute(async (tx) => {
      await write(JSON.stringify({ bascule: 'store', schema: await schemaVersion(tx) }));
      for (const table of await tablesOf(tx, 'url' in where)) {
        for (let page = 0; ; page += 1) {
          const found = await pageOf(tx, table, page, 'url' in where);
          for (const row of found) await write(JSON.stringify({ table, row }));
          rows += found.length;
          if (found.length < PAGE) break;
        }
      }
      for (const row of await enrolmentsOf(where)) {
        await write(JSON.stringify({ table: APART, row }));
        rows += 1;
      }
      await write(JSON.stringify({ rows }));
    });
  } finally {
    await db.destroy();
  }
  return rows;
}

/** Looks only: a file made here would belong to whoever makes the backup. */
async function enrolmentsOf(where: Where): Promise<readonly StoredEnrolment[]> {
  if ('file' in where && !existsSync(enrolmentsFile(where.file))) return [];
  const enrolments = openEnrolments(where);
  try {
    return await enrolments.all();
  } finally {
    await enrolments.close();
  }
}

async function putEnrolments(where: Where, rows: readonly Row[]): Promise<void> {
  if (rows.length === 0) return;
  const enrolments = openEnrolments(where);
  try {
    // The file beside the old store may have stayed: who got a new phone since the backup keeps it.
    const there = new Map((await enrolments.all()).map((one) => [one.person, one.at]));
    for (const row of rows as unknown as readonly StoredEnrolment[])
      if (row.at > (there.get(row.person) ?? 0)) await enrolments.write(row);
  } finally {
    await enrolments.close();
  }
}

async function tablesOf(db: Kysely<Tables>, postgres: boolean): Promise<readonly string[]> {
  const { rows } = postgres
    ? await sql<{ name: string }>`select tablename as name from pg_tables where schemaname = current_schema()`.execute(
        db,
      )
    : await sql<{
        name: string;
      }>`select name from sqlite_master where type = 'table' and name not like 'sqlite_%'`.execute(db);
  return rows
    .map(({ name }) => name)
    .filter((name) => !LEFT_OUT.includes(name))
    .sort();
}

/** In the order of the rows in the file: no key of all tables is short, and within one transaction it stays. */
async function pageOf(db: Kysely<Tables>, table: string, page: number, postgres: boolean): Promise<readonly Row[]> {
  const place = sql.raw(postgres ? 'ctid' : 'rowid');
  const { rows } =
    await sql<Row>`select * from ${sql.table(table)} order by ${place} limit ${PAGE} offset ${page * PAGE}`.execute(db);
  return rows;
}

/**
 * Fills an empty store with what {@link dumpStore} wrote, whole or not at all. Throws Failed when a bot uses the store,
 * when it is not empty, and when the lines are not all of a backup.
 */
export async function loadStore(where: Where, lines: AsyncIterable<string>): Promise<number> {
  const held = 'url' in where ? await holdSession(where.url, () => undefined) : holdFile(where.file);
  if (!held) return refuse('a bot uses this store', 'stop it first');
  const postgres = 'url' in where;
  const db = postgres ? openPostgres(where.url).db : openSqlite(where.file);
  try {
    const reader = lines[Symbol.asyncIterator]();
    const schema = headOf((await reader.next()).value);
    await refuseFull(db, postgres);
    await migrate(db, postgres ? 'postgres' : 'sqlite', schema);
    const rows = await db.transaction().execute((tx) => fill(tx, reader, where));
    await migrate(db, postgres ? 'postgres' : 'sqlite');
    return rows;
  } finally {
    await db.destroy();
    await held.release();
  }
}

function headOf(line: unknown): number {
  const head = parsed(line);
  if (head['bascule'] === 'store' && Number.isInteger(head['schema'])) return Number(head['schema']);
  return refuse('this is not a backup of a store', 'give the file that bascule backup wrote');
}

async function refuseFull(db: Kysely<Tables>, postgres: boolean): Promise<void> {
  const tables = await tablesOf(db, postgres);
  for (const table of ['requests', 'audit', 'books'].filter((name) => tables.includes(name))) {
    const { rows } = await sql`select 1 from ${sql.table(table)} limit 1`.execute(db);
    if (rows.length > 0)
      refuse(
        'this store is not empty, and a backup never replaces one',
        'move the old store away, or name another one',
      );
  }
}

async function fill(tx: Kysely<Tables>, reader: AsyncIterator<string>, where: Where): Promise<number> {
  const known = new Set(await tablesOf(tx, 'url' in where));
  const apart: Row[] = [];
  // A new store has rows of its own, such as the empty head of the audit.
  for (const table of known) await sql`delete from ${sql.table(table)}`.execute(tx);
  let rows = 0;
  let table = '';
  let waiting: Row[] = [];
  const flush = async () => {
    if (waiting.length > 0)
      await tx
        .insertInto(table as keyof Tables)
        .values(waiting as never)
        .execute();
    waiting = [];
  };
  for (;;) {
    const { value, done } = await reader.next();
    if (done) return refuse('the end of the file is missing', 'copy the backup again, or take another one');
    const line = parsed(value);
    if (line['rows'] !== undefined) {
      await flush();
      if (line['rows'] !== rows)
        return refuse(`it must have ${asText(line['rows'])} rows, but has ${rows}`, 'take another one');
      await putEnrolments(where, apart);
      return rows;
    }
    const row = line['row'] as Row | undefined;
    if (line['table'] === APART && typeof row === 'object') {
      apart.push(row);
      rows += 1;
      continue;
    }
    if (typeof line['table'] !== 'string' || !known.has(line['table']) || typeof row !== 'object')
      return refuse(`line ${rows + 2} is not one of a backup`, 'take another one');
    if (line['table'] !== table || waiting.length * Object.keys(row).length > VALUES) await flush();
    table = line['table'];
    waiting.push(row);
    rows += 1;
  }
}

function parsed(line: unknown): Row {
  try {
    const value: unknown = JSON.parse(String(line));
    if (typeof value === 'object' && value !== null) return value as Row;
  } catch {
    // Told below, like anything else that is no line of ours.
  }
  return refuse('the file is damaged, or not a backup', 'take another one');
}

function refuse(why: string, next: string): never {
  return fail('bad-input', { what: 'Nothing was restored', why, next });
}
