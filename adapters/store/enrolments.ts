import { type Kysely, sql } from 'kysely';
import type { Enrolment, EnrolmentStore, StoredEnrolment } from '../../src/core/people/second-factors.ts';
import type { StoreLocation } from './location.ts';
import { openPostgres } from './postgres.ts';
import { openSqlite } from './sqlite.ts';

/**
 * Second factors have a file of their own beside an embedded store: a terminal writes it while the bot has the store for
 * itself. In PostgreSQL they are a table like any other.
 */
interface EnrolmentTables {
  enrolments: {
    person: string;
    id: string;
    at: number;
    by_account: string;
    sealed: string | null;
    step: number;
    /** 1 once the enrolment has been written to the audit. */
    told: number;
  };
}

export const enrolmentsFile = (store: string): string => {
  if (store === ':memory:') return store;
  return `${store}.factors`;
};

/** The database is opened at the first query. */
export function openEnrolments(location: StoreLocation): EnrolmentStore {
  let connection: Promise<Kysely<EnrolmentTables>> | undefined;
  const connect = () => {
    connection ??= open(location);
    // After a failure, the next query tries to connect again.
    connection.catch(() => {
      connection = undefined;
    });
    return connection;
  };
  return {
    async all() {
      const db = await connect();
      const rows = await db.selectFrom('enrolments').selectAll().orderBy('person').execute();
      return rows.map(fromRow);
    },
    async write(enrolment) {
      const row = toRow(enrolment);
      const db = await connect();
      await db
        .insertInto('enrolments')
        .values(row)
        .onConflict((c) => c.column('person').doUpdateSet(row))
        .execute();
    },
    async markAudited({ person, id }) {
      const db = await connect();
      await db.updateTable('enrolments').set({ told: 1 }).where('person', '=', person).where('id', '=', id).execute();
    },
    async forget({ person, id }: Enrolment) {
      const db = await connect();
      await db.deleteFrom('enrolments').where('person', '=', person).where('id', '=', id).execute();
    },
    async close() {
      await (await connection)?.destroy();
    },
  };
}

function openEnrolmentDatabase(location: StoreLocation) {
  if ('url' in location) return openPostgres(location.url).db;
  return openSqlite(enrolmentsFile(location.file));
}

async function open(location: StoreLocation): Promise<Kysely<EnrolmentTables>> {
  const db = openEnrolmentDatabase(location) as unknown as Kysely<EnrolmentTables>;
  try {
    await db.transaction().execute(async (tx) => {
      // On PostgreSQL two processes could create the table at once, which `if not exists` does not prevent.
      if ('url' in location) await sql`select pg_advisory_xact_lock(${TABLE_LOCK})`.execute(tx);
      await sql`create table if not exists enrolments (
        person text primary key, id text not null, at bigint not null, by_account text not null,
        sealed text, step bigint not null, told integer not null)`.execute(tx);
    });
    return db;
  } catch (error) {
    await db.destroy();
    throw error;
  }
}

const TABLE_LOCK = 0x6261_7365; // "base"

const fromRow = (row: EnrolmentTables['enrolments']): StoredEnrolment => ({
  person: row.person,
  id: row.id,
  at: Number(row.at),
  by: row.by_account,
  sealed: row.sealed ?? undefined,
  step: Number(row.step),
  told: Number(row.told) === 1,
});

const toRow = ({ person, id, at, by, sealed, step, told }: StoredEnrolment): EnrolmentTables['enrolments'] => ({
  person,
  id,
  at,
  by_account: by,
  sealed: sealed ?? null,
  step,
  told: told ? 1 : 0,
});
