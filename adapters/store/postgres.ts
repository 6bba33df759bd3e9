import { createRequire } from 'node:module';
import { CompiledQuery, type DatabaseConnection, Kysely, PostgresDialect } from 'kysely';
import type pg from 'pg';
import type { Tables } from './schema.ts';

/** Session advisory lock of the leading process. Needs direct or session-mode connections: a transaction pooler would lose it. */
export const LEADER_LOCK = 0x6261_7363; // "basc"

/** By itself PostgreSQL keeps the locks of a machine that has vanished for two hours; with this for 25 s. */
const NOTICE_SILENCE =
  'set tcp_keepalives_idle = 10; set tcp_keepalives_interval = 5; set tcp_keepalives_count = 3; ' +
  // While something is on its way to that machine, only this counts. PostgreSQL has it since 12.
  "select set_config(name, '25000', false) from pg_settings where name = 'tcp_user_timeout'";

/** Loaded when it is needed: most bots have SQLite. */
function library(): typeof pg {
  const loaded: typeof pg = createRequire(import.meta.url)('pg');
  // bigint columns hold epoch milliseconds and counters, all well below 2^53.
  loaded.types.setTypeParser(20, Number);
  return loaded;
}

export function openPostgres(url: string): { db: Kysely<Tables>; pool: pg.Pool } {
  const pool = new (library().Pool)({ connectionString: url, max: 8, connectionTimeoutMillis: 5000 });
  // A dropped idle connection is replaced by the pool; the query that meets it reports it.
  pool.on('error', () => undefined);
  const onCreateConnection = async (connection: DatabaseConnection) => {
    await connection.executeQuery(CompiledQuery.raw(NOTICE_SILENCE));
  };
  return { db: new Kysely<Tables>({ dialect: new PostgresDialect({ pool, onCreateConnection }) }), pool };
}

export interface Session {
  /** Calls one of the functions that try to take an advisory lock. */
  takes(call: string, ...keys: number[]): Promise<boolean>;
  listen(channel: string, hear: (payload: string | undefined) => void): Promise<void>;
  /** Shows in `pg_stat_activity` that this process is at work: the kernel keeps the session of one that hangs. */
  signEvery(ms: number): void;
  release(): Promise<void>;
}

/** Tries to take the leader's lock, for itself alone. */
export function holdSession(url: string, lost: (why: string) => void): Promise<Session | undefined> {
  return openSession(url, (session) => session.takes('pg_try_advisory_lock($1)', LEADER_LOCK), lost);
}

/**
 * A connection of its own, kept if `enter` got its locks. The connection is the proof of life: when it ends,
 * PostgreSQL gives the locks to the next, and `lost` is called here.
 */
export async function openSession(
  url: string,
  enter: (session: Session) => Promise<boolean>,
  lost: (why: string) => void,
): Promise<Session | undefined> {
  const client = new (library().Client)({
    connectionString: url,
    keepAlive: true,
    keepAliveInitialDelayMillis: 10_000,
    connectionTimeoutMillis: 5000,
  });
  let held = false;
  const gone = (why: string) => {
    if (held) lost(why);
    held = false;
  };
  client.on('error', (error: Error) => gone(error.message));
  client.on('end', () => gone('the session to PostgreSQL ended'));
  const session: Session = {
    takes: async (call, ...keys) => (await client.query(`select ${call} as held`, keys)).rows[0]?.held === true,
    async listen(channel, hear) {
      client.on('notification', ({ payload }) => hear(payload));
      await client.query(`listen ${client.escapeIdentifier(channel)}`);
    },
    signEvery(ms) {
      const next = () => setTimeout(sign, ms).unref();
      const sign = () => {
        if (held) client.query('select 1').then(next, (error: Error) => gone(error.message));
      };
      next();
    },
    async release() {
      held = false;
      await client.end();
    },
  };
  await client.connect();
  try {
    await client.query(NOTICE_SILENCE);
    held = await enter(session);
    return held ? session : undefined;
  } finally {
    if (!held) await client.end();
  }
}
