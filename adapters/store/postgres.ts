import { createRequire } from 'node:module';
import { Kysely, PostgresDialect } from 'kysely';
import type pg from 'pg';
import { trustMachineCas } from '../../src/core/network/machine-cas.ts';
import { asStoreNotOpened } from './postgres-problems.ts';
import type { Tables } from './schema.ts';

/**
 * The leading process holds this session advisory lock. It needs a direct or session-mode connection: a transaction
 * pooler would lose it.
 */
export const LEADER_LOCK = 0x6261_7363; // "basc"

const SESSION_SETTINGS =
  // By itself PostgreSQL keeps the locks of a machine that has vanished for two hours; with this for 25 s.
  'set tcp_keepalives_idle = 10; set tcp_keepalives_interval = 5; set tcp_keepalives_count = 3; ' +
  // While data is on its way to that machine, only this setting counts. PostgreSQL has it since version 12.
  "select set_config(name, '25000', false) from pg_settings where name = 'tcp_user_timeout'; " +
  // The pool closes idle connections itself, and the lead must outlast a pause. PostgreSQL has this since version 14.
  "select set_config(name, '0', false) from pg_settings where name = 'idle_session_timeout'";

const CONNECT_TIMEOUT_MS = 5000;
/** HAProxy and firewalls cut a connection that carries nothing. TCP's keepalive does not count for HAProxy. */
const HEARTBEAT_MS = 2000;
/** Less than the 25 s after which PostgreSQL gives the locks to another bot. */
const HEARTBEAT_TIMEOUT_MS = 20_000;
/** A connection of the pool that has rested for this long is tried before it is used. */
const TRY_AFTER_IDLE_MS = 1000;

/** The driver is loaded only when it is needed, because most bots use SQLite. */
export function loadPg(): typeof pg {
  const loaded: typeof pg = createRequire(import.meta.url)('pg');
  // bigint columns hold epoch milliseconds and counters, all well below 2^53.
  loaded.types.setTypeParser(20, Number);
  return loaded;
}

function connectionOptions(url: string): pg.ClientConfig {
  // libpq's word for the machine's CAs would be a file name to the driver.
  const connectionString = url.replace(/(?<=[?&])sslrootcert=system(&|$)/, '');
  const usesTls = /[?&]ssl/.test(connectionString) || process.env['PGSSLMODE'] !== undefined;
  if (usesTls && !/[?&]sslrootcert=/.test(connectionString)) trustMachineCas();
  return { connectionString, connectionTimeoutMillis: CONNECT_TIMEOUT_MS };
}

/** Without a listener, the error of a cut connection would end the process. The query that meets it reports it. */
const ignoreError = () => undefined;

/** Opens a connection outside the pool. */
export async function connectPostgresClient(url: string): Promise<pg.Client> {
  const client = new (loadPg().Client)({
    ...connectionOptions(url),
    keepAlive: true,
    keepAliveInitialDelayMillis: 10_000,
  });
  client.on('error', ignoreError);
  await client.connect();
  return client;
}

export function openPostgres(url: string): { db: Kysely<Tables>; pool: pg.Pool } {
  const pool = new (loadPg().Pool)({ ...connectionOptions(url), max: 8 });
  const releasedAt = new WeakMap<pg.PoolClient, number>();
  const withSettings = new WeakSet<pg.PoolClient>();
  pool.on('error', ignoreError);
  pool.on('connect', (client) => client.on('error', ignoreError));
  pool.on('release', (_error, client) => releasedAt.set(client, performance.now()));

  /**
   * Not left to Kysely's `onCreateConnection`, which never gives back a connection for which it has failed. The
   * pool would then wait for that one forever when it closes.
   */
  async function applySettings(client: pg.PoolClient): Promise<pg.PoolClient> {
    try {
      await client.query(SESSION_SETTINGS);
    } catch (error) {
      client.release(true);
      throw error;
    }
    withSettings.add(client);
    return client;
  }

  /** A proxy may cut an idle connection in the moment in which it is used, and a failed write ends the bot. */
  async function connect(): Promise<pg.PoolClient> {
    for (;;) {
      const client = await pool.connect();
      if (!withSettings.has(client)) return applySettings(client);
      const now = performance.now();
      if (now - (releasedAt.get(client) ?? now) < TRY_AFTER_IDLE_MS) return client;
      try {
        await client.query('select 1');
        return client;
      } catch {
        client.release(true);
      }
    }
  }
  const triedPool = { connect, end: () => pool.end(), options: pool.options };
  return { db: new Kysely<Tables>({ dialect: new PostgresDialect({ pool: triedPool }) }), pool };
}

export interface LockSession {
  /** Calls one of the functions that try to take an advisory lock. */
  tryLock(call: string, ...keys: number[]): Promise<boolean>;
  listen(channel: string, onNotification: (payload: string | undefined) => void): Promise<void>;
  release(): Promise<void>;
}

/** Tries to take the leader's lock in exclusive mode. */
export function acquireLeaderSession(url: string, onLost: (why: string) => void): Promise<LockSession | undefined> {
  return openLockSession(url, (session) => session.tryLock('pg_try_advisory_lock($1)', LEADER_LOCK), onLost);
}

/**
 * Opens a connection outside the pool, and keeps it if `acquireLocks` succeeds. The connection is the proof of life:
 * when it ends, PostgreSQL gives the locks to the next process, and `onLost` is called here. Throws Failed
 * (unavailable) when it cannot connect, or when the connection ends or falls silent before it has the locks.
 */
export async function openLockSession(
  url: string,
  acquireLocks: (session: LockSession) => Promise<boolean>,
  onLost: (why: string) => void,
): Promise<LockSession | undefined> {
  const client = await connectPostgresClient(url).catch((error: unknown) => {
    throw asStoreNotOpened(error);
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
    async release() {
      holdsLocks = false;
      await client.end();
    },
  };
  // A question to a machine that has vanished stays open for a quarter of an hour. Ending the client fails it.
  const deadline = setTimeout(() => void client.end(), HEARTBEAT_TIMEOUT_MS);
  try {
    await client.query(SESSION_SETTINGS);
    holdsLocks = await acquireLocks(session);
    if (holdsLocks) startHeartbeat(client, () => holdsLocks, reportLost);
    return holdsLocks ? session : undefined;
  } catch (error) {
    throw asStoreNotOpened(error);
  } finally {
    clearTimeout(deadline);
    if (!holdsLocks) await client.end();
  }
}

/** It also shows in `pg_stat_activity` that this process is at work: the kernel keeps the session of one that hangs. */
function startHeartbeat(client: pg.Client, isWanted: () => boolean, onLost: (why: string) => void): void {
  async function beat(): Promise<void> {
    if (!isWanted()) return;
    let isAnswered = false;
    const giveUp = () => {
      if (!isAnswered) onLost('PostgreSQL no longer answers');
    };
    // After a pause of this process, an answer that waits is read before the immediate runs.
    const deadline = setTimeout(() => setImmediate(giveUp), HEARTBEAT_TIMEOUT_MS).unref();
    try {
      await client.query('select 1');
      setTimeout(() => void beat(), HEARTBEAT_MS).unref();
    } catch (error) {
      onLost((error as Error).message);
    } finally {
      isAnswered = true;
      clearTimeout(deadline);
    }
  }
  setTimeout(() => void beat(), HEARTBEAT_MS).unref();
}
