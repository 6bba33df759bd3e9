import { type Kysely, sql } from 'kysely';
import { fillAuditIndexColumns } from './audit.ts';
import { migrateToFormat9 } from './format-9/index.ts';
import type { Tables } from './schema.ts';
import { enableAutoVacuum } from './shrink.ts';

/**
 * Migrations run in order, each in one transaction with the change of the version, and are never edited after a
 * release. The types that they use (text, integer, bigint) exist in SQLite and PostgreSQL.
 */
type Migration = (db: Kysely<Tables>) => Promise<void>;

const createFirstTables: Migration = async (db) => {
  const { schema } = db;
  await schema
    .createTable('requests')
    .addColumn('id', 'text', (c) => c.primaryKey())
    .addColumn('state', 'text', (c) => c.notNull())
    .addColumn('cluster', 'text', (c) => c.notNull())
    .addColumn('command', 'text', (c) => c.notNull())
    .addColumn('action', 'text', (c) => c.notNull())
    .addColumn('risk', 'text', (c) => c.notNull())
    .addColumn('options_json', 'text', (c) => c.notNull())
    .addColumn('requester', 'text', (c) => c.notNull())
    .addColumn('actor_json', 'text', (c) => c.notNull())
    .addColumn('place_json', 'text', (c) => c.notNull())
    .addColumn('plan_json', 'text', (c) => c.notNull())
    .addColumn('fingerprint', 'text', (c) => c.notNull())
    .addColumn('created_at', 'bigint', (c) => c.notNull())
    .addColumn('expires_at', 'bigint', (c) => c.notNull())
    .addColumn('approved_at', 'bigint')
    .addColumn('started_at', 'bigint')
    .addColumn('ended_at', 'bigint')
    .addColumn('note', 'text', (c) => c.notNull())
    .addColumn('left_json', 'text', (c) => c.notNull())
    .addColumn('stop_asked', 'integer', (c) => c.notNull().defaultTo(0))
    .execute();
  await schema.createIndex('requests_by_state').on('requests').columns(['state', 'created_at']).execute();
  await schema
    .createTable('votes')
    .addColumn('request', 'text', (c) => c.notNull())
    .addColumn('person', 'text', (c) => c.notNull())
    .addColumn('kind', 'text', (c) => c.notNull())
    .addColumn('fingerprint', 'text', (c) => c.notNull())
    .addColumn('actor_json', 'text', (c) => c.notNull())
    .addColumn('roles_json', 'text', (c) => c.notNull())
    .addColumn('typed', 'integer', (c) => c.notNull())
    .addColumn('reason', 'text', (c) => c.notNull())
    .addColumn('at', 'bigint', (c) => c.notNull())
    .addPrimaryKeyConstraint('votes_once', ['request', 'person', 'kind', 'fingerprint'])
    .execute();
  await schema
    .createTable('buttons')
    .addColumn('ref', 'text', (c) => c.primaryKey())
    .addColumn('request', 'text', (c) => c.notNull())
    .addColumn('verb', 'text', (c) => c.notNull())
    .addColumn('fingerprint', 'text', (c) => c.notNull())
    .addColumn('typed', 'text')
    .execute();
  await schema
    .createTable('slots')
    .addColumn('name', 'text', (c) => c.primaryKey())
    .addColumn('request', 'text', (c) => c.notNull())
    .execute();
  await schema
    .createTable('steps')
    .addColumn('request', 'text', (c) => c.notNull())
    .addColumn('n', 'integer', (c) => c.notNull())
    .addColumn('name', 'text', (c) => c.notNull())
    .addColumn('says', 'text', (c) => c.notNull())
    .addColumn('state', 'text', (c) => c.notNull())
    .addColumn('upid', 'text')
    .addColumn('started_at', 'bigint')
    .addColumn('ended_at', 'bigint')
    .addColumn('note', 'text', (c) => c.notNull())
    .addColumn('sent', 'integer', (c) => c.notNull())
    .addColumn('ours', 'integer', (c) => c.notNull())
    .addPrimaryKeyConstraint('steps_once', ['request', 'n'])
    .execute();
  await schema
    .createTable('messages')
    .addColumn('key', 'text', (c) => c.primaryKey())
    .addColumn('place_json', 'text', (c) => c.notNull())
    .addColumn('card_json', 'text', (c) => c.notNull())
    .addColumn('version', 'integer', (c) => c.notNull())
    .addColumn('delivered', 'integer', (c) => c.notNull())
    .addColumn('posted_json', 'text')
    .addColumn('sending', 'integer', (c) => c.notNull())
    .addColumn('at', 'bigint', (c) => c.notNull())
    .execute();
  await schema
    .createTable('deliveries')
    .addColumn('id', 'text', (c) => c.primaryKey())
    .addColumn('at', 'bigint', (c) => c.notNull())
    .execute();
  await schema
    .createTable('audit')
    .addColumn('seq', 'bigint', (c) => c.primaryKey())
    .addColumn('at', 'bigint', (c) => c.notNull())
    .addColumn('id', 'text', (c) => c.notNull())
    .addColumn('kind', 'text', (c) => c.notNull())
    .addColumn('who', 'text', (c) => c.notNull())
    .addColumn('body_json', 'text', (c) => c.notNull())
    .addColumn('previous', 'text', (c) => c.notNull())
    .addColumn('hash', 'text', (c) => c.notNull())
    .execute();
  await schema.createIndex('audit_by_id').on('audit').column('id').execute();
  await schema
    .createTable('audit_head')
    .addColumn('one', 'integer', (c) => c.primaryKey())
    .addColumn('seq', 'bigint', (c) => c.notNull())
    .addColumn('hash', 'text', (c) => c.notNull())
    .execute();
  await sql`insert into audit_head (one, seq, hash) values (1, 0, ${'0'.repeat(64)})`.execute(db);
  await schema
    .createTable('settings')
    .addColumn('name', 'text', (c) => c.primaryKey())
    .addColumn('value', 'text', (c) => c.notNull())
    .execute();
  await schema
    .createTable('leader')
    .addColumn('one', 'integer', (c) => c.primaryKey())
    .addColumn('epoch', 'bigint', (c) => c.notNull())
    .execute();
  await sql`insert into leader (one, epoch) values (1, 0)`.execute(db);
};

/** Adds the results of steps, the kept records, the buttons of notices, and schedules. */
const addRecordsAndSchedules: Migration = async (db) => {
  const { schema } = db;
  await schema.alterTable('steps').addColumn('result_json', 'text').execute();
  await schema
    .createTable('books')
    .addColumn('shelf', 'text', (c) => c.notNull())
    .addColumn('key', 'text', (c) => c.notNull())
    .addColumn('value_json', 'text', (c) => c.notNull())
    .addColumn('run', 'text', (c) => c.notNull())
    .addColumn('at', 'bigint', (c) => c.notNull())
    .addPrimaryKeyConstraint('books_once', ['shelf', 'key'])
    .execute();
  await schema
    .createTable('offers')
    .addColumn('ref', 'text', (c) => c.primaryKey())
    .addColumn('notice', 'text', (c) => c.notNull())
    .addColumn('cluster', 'text', (c) => c.notNull())
    .addColumn('command', 'text', (c) => c.notNull())
    .addColumn('options_json', 'text', (c) => c.notNull())
    .addColumn('at', 'bigint', (c) => c.notNull())
    .execute();
  await schema
    .createTable('schedules')
    .addColumn('name', 'text', (c) => c.primaryKey())
    .addColumn('due', 'bigint', (c) => c.notNull())
    .execute();
};

/** Adds what monitoring remembers of each cluster, and incidents. */
const addMonitoring: Migration = async ({ schema }) => {
  await schema
    .createTable('watch_memory')
    .addColumn('cluster', 'text', (c) => c.primaryKey())
    .addColumn('at', 'bigint', (c) => c.notNull())
    .addColumn('memory_json', 'text', (c) => c.notNull())
    .addColumn('untaken_json', 'text', (c) => c.notNull())
    .execute();
  await schema
    .createTable('incidents')
    .addColumn('id', 'text', (c) => c.primaryKey())
    .addColumn('cluster', 'text', (c) => c.notNull())
    .addColumn('state', 'text', (c) => c.notNull())
    .addColumn('opened_at', 'bigint', (c) => c.notNull())
    .addColumn('changed_at', 'bigint', (c) => c.notNull())
    .addColumn('incident_json', 'text', (c) => c.notNull())
    .execute();
  await schema.createIndex('incidents_by_state').on('incidents').columns(['state', 'cluster', 'changed_at']).execute();
};

/** Adds the queue for webhooks that come to a process which does not lead. */
const addWebhookQueue: Migration = async ({ schema }) => {
  await schema
    .createTable('hints')
    .addColumn('key', 'text', (c) => c.primaryKey())
    .addColumn('at', 'bigint', (c) => c.notNull())
    .addColumn('observation_json', 'text', (c) => c.notNull())
    .execute();
};

/** Adds the seals of the audit, and the columns that it is searched by. */
const addAuditSeals: Migration = async (db) => {
  const { schema } = db;
  await schema
    .alterTable('audit')
    .addColumn('seal', 'text', (c) => c.notNull().defaultTo(''))
    .execute();
  await schema.alterTable('audit').addColumn('action', 'text').execute();
  await schema.alterTable('audit').addColumn('guest', 'text').execute();
  await schema
    .alterTable('audit_head')
    .addColumn('seal', 'text', (c) => c.notNull().defaultTo(''))
    .execute();
  await fillAuditIndexColumns(db);
  for (const column of ['who', 'action', 'guest'] as const)
    await schema.createIndex(`audit_by_${column}`).on('audit').columns([column, 'at', 'seq']).execute();
  await schema.createIndex('audit_by_time').on('audit').columns(['at', 'seq']).execute();
};

/** Adds whether a vote had a second factor, the last code that each person used, and each account's wrong codes. */
const addSecondFactors: Migration = async ({ schema }) => {
  await schema
    .alterTable('votes')
    .addColumn('factor', 'integer', (c) => c.notNull().defaultTo(0))
    .execute();
  await schema
    .createTable('used_codes')
    .addColumn('person', 'text', (c) => c.primaryKey())
    .addColumn('step', 'bigint', (c) => c.notNull())
    .execute();
  await schema
    .createTable('code_tries')
    .addColumn('account', 'text', (c) => c.primaryKey())
    .addColumn('person', 'text', (c) => c.notNull())
    .addColumn('tries', 'integer', (c) => c.notNull())
    .addColumn('locked_until', 'bigint', (c) => c.notNull())
    .execute();
};

/** Adds where each vote was given. Older votes were judged by where the request was made. */
const addVotePlaces: Migration = async (db) => {
  await db.schema
    .alterTable('votes')
    .addColumn('place_json', 'text', (c) => c.notNull().defaultTo('{}'))
    .execute();
  await sql`update votes set place_json = (select place_json from requests where id = votes.request)`.execute(db);
};

/** Adds indexes and counts, so that no query gets slower as the years go by. */
const addIndexesAndCounts: Migration = async (db) => {
  for (const index of [
    'requests_by_time on requests (created_at desc)',
    'requests_by_cluster on requests (state, cluster, created_at)',
    'requests_by_command on requests (command, cluster, state)',
    'requests_by_end on requests (state, ended_at) where ended_at is not null',
    'votes_by_kind on votes (kind)',
    'buttons_by_request on buttons (request)',
    'deliveries_by_time on deliveries (at)',
    'messages_by_time on messages (at)',
    'messages_undelivered on messages (at) where delivered < version',
    'messages_unposted on messages (at) where posted_json is null',
    "messages_of_incidents on messages (at) where key like 'incident/%'",
    "offers_of_answers on offers (at) where notice like 'answer/%'",
    "offers_of_incidents on offers (at) where notice like 'incident/%'",
  ])
    await sql.raw(`create index ${index}`).execute(db);
  await db.schema
    .createTable('request_counts')
    .addColumn('cluster', 'text', (c) => c.notNull())
    .addColumn('command', 'text', (c) => c.notNull())
    .addColumn('state', 'text', (c) => c.notNull())
    .addColumn('count', 'bigint', (c) => c.notNull())
    .addPrimaryKeyConstraint('request_counts_once', ['cluster', 'command', 'state'])
    .execute();
  await db.schema
    .createTable('vote_counts')
    .addColumn('kind', 'text', (c) => c.primaryKey())
    .addColumn('count', 'bigint', (c) => c.notNull())
    .execute();
  await sql`insert into request_counts
    select cluster, command, state, count(*) from requests group by command, cluster, state`.execute(db);
  await sql`insert into vote_counts select kind, count(*) from votes group by kind`.execute(db);
};

/** Adds the tables of bots that share the clusters: the members, the owner of each cluster, and their letters. */
const addClusterSharing: Migration = async ({ schema }) => {
  await schema
    .createTable('members')
    .addColumn('id', 'bigint', (c) => c.primaryKey())
    .addColumn('clusters_json', 'text', (c) => c.notNull())
    .execute();
  await schema
    .createTable('owners')
    .addColumn('cluster', 'text', (c) => c.primaryKey())
    .addColumn('member', 'bigint', (c) => c.notNull())
    .addColumn('pulse_json', 'text', (c) => c.notNull())
    .addColumn('guests_json', 'text', (c) => c.notNull())
    .addColumn('edition', 'bigint', (c) => c.notNull())
    .execute();
  await schema
    .createTable('letters')
    .addColumn('id', 'text', (c) => c.primaryKey())
    .addColumn('seq', 'bigint', (c) => c.notNull())
    .addColumn('reader', 'text', (c) => c.notNull())
    .addColumn('cluster', 'text', (c) => c.notNull())
    .addColumn('topic', 'text', (c) => c.notNull())
    .addColumn('body_json', 'text', (c) => c.notNull())
    .execute();
};

const addIndexesAndSharing: Migration = async (db) => {
  await addIndexesAndCounts(db);
  await addClusterSharing(db);
};

const MIGRATIONS: readonly Migration[] = [
  createFirstTables,
  addRecordsAndSchedules,
  addMonitoring,
  addWebhookQueue,
  addAuditSeals,
  addSecondFactors,
  addVotePlaces,
  addIndexesAndSharing,
  migrateToFormat9,
];

export const STORE_FORMAT = MIGRATIONS.length;

/** The process that migrates holds this advisory lock, which is not the leader's. */
const MIGRATION_LOCK = 0x6261_736d; // "basm"

export async function schemaVersion(db: Kysely<Tables>): Promise<number> {
  const { rows } = await sql<{ version: number }>`select version from schema_version where one = 1`.execute(db);
  return Number(rows[0]?.version ?? 0);
}

function assertNotNewer(version: number): void {
  if (version > STORE_FORMAT)
    throw new Error(
      `the store has schema version ${version}, this Bascule knows ${STORE_FORMAT}: start the newer Bascule again`,
    );
}

/** Throws when a newer Bascule wrote the store. */
export async function needsMigration(db: Kysely<Tables>): Promise<boolean> {
  const version = await schemaVersion(db);
  assertNotNewer(version);
  return version < STORE_FORMAT;
}

/** No release has written an older format, so no bot can be using one. */
const FIRST_RELEASED_FORMAT = 7;

/**
 * Creates the tables of a new store, and refuses that of a newer Bascule. A store of an earlier release keeps its format
 * until this process leads: that release may be using it, or be started again because this one fails on its config.
 */
export async function prepareStore(db: Kysely<Tables>, kind: 'sqlite' | 'postgres'): Promise<void> {
  const version = await db.transaction().execute((tx) => lockVersion(tx, kind));
  if (version < FIRST_RELEASED_FORMAT) await migrate(db, kind);
  else if (kind === 'sqlite') await enableAutoVacuum(db);
}

/** Reads the format, which nobody else can change until the transaction ends. Throws when a newer Bascule wrote it. */
async function lockVersion(tx: Kysely<Tables>, kind: 'sqlite' | 'postgres'): Promise<number> {
  // On an empty PostgreSQL two processes would make the same table at once, which `if not exists` does not prevent.
  if (kind === 'postgres') await sql`select pg_advisory_xact_lock(${MIGRATION_LOCK})`.execute(tx);
  await sql`create table if not exists schema_version (one integer primary key, version integer not null)`.execute(tx);
  await sql`insert into schema_version (one, version) values (1, 0) on conflict do nothing`.execute(tx);
  // The update takes the row's lock, so two starting processes migrate one after the other.
  const { rows } = await sql<{
    version: number;
  }>`update schema_version set version = version where one = 1 returning version`.execute(tx);
  const version = Number(rows[0]?.version ?? 0);
  assertNotNewer(version);
  return version;
}

/** Brings the schema to a version, by default the newest. Throws when a newer Bascule wrote the store. */
export async function migrate(
  db: Kysely<Tables>,
  kind: 'sqlite' | 'postgres' = 'sqlite',
  targetVersion = STORE_FORMAT,
): Promise<void> {
  for (;;) {
    const done = await db.transaction().execute(async (tx) => {
      const version = await lockVersion(tx, kind);
      // A new SQLite file has nothing to lose, so it gets all migrations at once and waits for the disk only once.
      const isNewFile = version === 0 && kind === 'sqlite';
      const nextVersion = isNewFile ? targetVersion : Math.min(targetVersion, version + 1);
      const steps = MIGRATIONS.slice(version, nextVersion);
      if (steps.length === 0) return true;
      for (const step of steps) await step(tx);
      await sql`update schema_version set version = ${version + steps.length} where one = 1`.execute(tx);
      return false;
    });
    if (done) break;
  }
  if (kind === 'sqlite') await enableAutoVacuum(db);
}
