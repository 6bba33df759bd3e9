import { createRequire } from 'node:module';
import { CompiledQuery, type DatabaseConnection, Kysely, PostgresDialect } from 'kysely';
import type pg from 'pg';
import type { Tables } from './schema.ts';

/**
 * The leading process holds this session advisory lock. It needs a direct or session-mode connection: a transaction
 * pooler would lose it.
 */
export const LEADER_LOCK = 0x6261_7363; // "basc"

/** By itself PostgreSQL keeps the locks of a machine that has vanished for two hours; with this for 25 s. */
const KEEPALIVE_SETTINGS =
  'set tcp_keepalives_idle = 10; set tcp_keepalives_interval = 5; set tcp_keepalives_count = 3; ' +
  // While data is on its way to that machine, only this setting counts. PostgreSQL has it since version 12.
  "select set_config(name, '25000', false) from pg_settings where name = 'tcp_user_timeout'";

/** The driver is loaded only when it is needed, because most bots use SQLite. */
function loadPg(): typeof pg {
  const loaded: typeof pg = createRequire(import.meta.url)('pg');
  // bigint columns hold epoch milliseconds and counters, all well below 2^53.
  loaded.types.setTypeParser(20, Number);
  return loaded;
}

export function openPostgres(url: string): { db: Kysely<Tables>; pool: pg.Pool } {
  const pool = new (loadPg().Pool)({ connectionString: url, max: 8, connectionTimeoutMillis: 5000 });
  // A dropped idle connection is replaced by the pool; the query that meets it reports it.
  pool.on('error', () => undefined);
  const onCreateConnection = async (connection: DatabaseConnection) => {
    await connection.executeQuery(CompiledQuery.raw(KEEPALIVE_SETTINGS));
  };
  return { db: new Kysely<Tables>({ dialect: new PostgresDialect({ pool, onCreateConnection }) }), pool };
}

export interface LockSession {
  /** Calls one of the functions that try to take an advisory lock. */
  tryLock(call: string, ...keys: number[]): Promise<boolean>;
  listen(channel: string, onNotification: (payload: string | undefined) => void): Promise<void>;
  /** Shows in `pg_stat_activity` that this process is at work: the kernel keeps the session of one that hangs. */
  startHeartbeat(intervalMs: number): void;
  release(): Promise<void>;
}

/** Tries to take the leader's lock in exclusive mode. */
export function acquireLeaderSession(url: string, onLost: (why: string) => void): Promise<LockSession | undefined> {
  return openLockSession(url, (session) => session.tryLock('pg_try_advisory_lock($1)', LEADER_LOCK), onLost);
}

/**
 * Opens a connection outside the pool, and keeps it if `acquireLocks` succeeds. The connection is the proof of life:
 * when it ends, PostgreSQL gives the locks to the next process, and `onLost` is called here.
 */
export async function openLockSession(
  url: string,
  acquireLocks: (session: LockSession) => Promise<boolean>,
  onLost: (why: string) => void,
): Promise<LockSession | undefined> {
  const client = new (loadPg().Client)({
    connectionString: url,
    keepAlive: true,
    keepAliveInitialDelayMillis: 10_000,
    connectionTimeoutMillis: 5000,
  });
  let holdsLocks = false;
  const reportLost = (why: string) => {
    if (holdsLocks) onLost(why);
    holdsLocks = false;
  };
  client.on('error', (error: Error) => reportLost(error.message));
  client.on('end', () => reportLost('the session to PostgreSQL ended'));
  const session: LockSession = {
    tryLock: async (call, ...keys) => (await client.query(`select ${call} as held`, keys)).rows[0]?.held === true,
    async listen(channel, onNotification) {
      client.on('notification', ({ payload }) => onNotification(payload));
      await client.query(`listen ${client.escapeIdentifier(channel)}`);
    },
    startHeartbeat(intervalMs) {
      const scheduleHeartbeat = () => setTimeout(sendHeartbeat, intervalMs).unref();
      const sendHeartbeat = () => {
        if (holdsLocks) client.query('select 1').then(scheduleHeartbeat, (error: Error) => reportLost(error.message));
      };
      scheduleHeartbeat();
    },
    async release() {
      holdsLocks = false;
      await client.end();
    },
  };
  await client.connect();
  try {
    await client.query(KEEPALIVE_SETTINGS);
    holdsLocks = await acquireLocks(session);
    return holdsLocks ? session : undefined;
  } finally {
    if (!holdsLocks) await client.end();
  }
}
