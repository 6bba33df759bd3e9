import { randomInt } from 'node:crypto';
import { type Kysely, sql, type Transaction } from 'kysely';
import type { Address, Bell, Joining, Membership, Ownership, Roster } from '../../src/core/spread.ts';
import { LostLead, type Store } from '../../src/core/store.ts';
import { keepLetter, letterRows } from './letters.ts';
import { LEADER_LOCK, openSession, type Session } from './postgres.ts';
import type { Tables } from './schema.ts';
import { limitHanging } from './transactions.ts';

/**
 * Bots that share the clusters on one PostgreSQL. Each holds the leader's lock in shared mode. So a bot that would do
 * everything alone, one of an earlier version too, cannot lead while one of them lives, nor they join while it leads.
 */

/** With its id, the proof that a member lives. */
const MEMBER_LOCK = 0x6261_7362; // "basb"
/** Of the member that leads. */
const FIRST_LOCK = 0x6261_736c; // "basl"
const BELLS = 'bascule';
const NOBODY = 0;
/** Milliseconds between two signs of life. */
const SIGN = 2000;

const isMemberLock = sql`locktype = 'advisory' and granted and classid = ${sql.lit(MEMBER_LOCK)} and objsubid = 2
  and database = (select oid from pg_database where datname = current_database())`;
const living = sql<number>`(select objid::bigint from pg_locks where ${isMemberLock})`;
/** Null for a session of another database user, or without `track_activities`. */
const silentFor = sql<number | null>`(
  select (extract(epoch from now() - max(query_start)) * 1000)::bigint from pg_locks join pg_stat_activity using (pid)
  where ${isMemberLock} and objid::bigint = members.id)`;

/** Throws LostLead, or keeps the cluster from changing hands until the transaction ends. */
export type Fence = (tx: Transaction<Tables>) => Promise<void>;

export interface Joined {
  readonly membership: Membership<Store>;
  /** False while another member leads. */
  lead(): Promise<boolean>;
  leave(): Promise<void>;
}

/** Undefined while a bot leads alone. */
export async function join(
  db: Kysely<Tables>,
  { url, clusters, lost, rung }: Joining,
  storeBehind: (fence: Fence) => Store,
): Promise<Joined | undefined> {
  const id = randomInt(1, 2 ** 31);
  const enter = async (session: Session) => {
    if (!(await session.takes('pg_try_advisory_lock_shared($1)', LEADER_LOCK))) return false;
    if (!(await session.takes('pg_try_advisory_lock($1, $2)', MEMBER_LOCK, id))) return false;
    await session.listen(BELLS, (bell) => rung(bell === 'work' ? bell : 'letters'));
    await db.deleteFrom('members').where('id', 'not in', living).execute();
    await db
      .insertInto('members')
      .values({ id, clusters_json: JSON.stringify(clusters) })
      .execute();
    return true;
  };
  const session = await openSession(url, enter, lost);
  session?.signEvery(SIGN);
  return (
    session && {
      membership: membership(db, id, storeBehind),
      lead: () => session.takes('pg_try_advisory_lock($1)', FIRST_LOCK),
      leave: session.release,
    }
  );
}

function membership(db: Kysely<Tables>, id: number, storeBehind: (fence: Fence) => Store): Membership<Store> {
  return {
    id,
    roster: () => roster(db),
    claim: async (cluster, hung) =>
      (await claim(db, cluster, id, hung)) ? ownership(db, cluster, id, storeBehind) : undefined,
    async withRuns() {
      const open = db.selectFrom('requests').where('state', 'in', ['approved', 'running', 'undoing']);
      return (await open.select('cluster').distinct().execute()).map(({ cluster }) => cluster);
    },
    send: (address, body) => send(db, address, body),
    ring: (bell) => ring(db, bell),
    pulses(cluster) {
      const all = db.selectFrom('owners').select(['cluster', 'pulse_json as pulse', 'edition']);
      return (cluster === undefined ? all : all.where('cluster', '=', cluster)).execute();
    },
    async guests(cluster) {
      const row = db.selectFrom('owners').select('guests_json').where('cluster', '=', cluster);
      return (await row.executeTakeFirstOrThrow()).guests_json;
    },
  };
}

async function roster(db: Kysely<Tables>): Promise<Roster> {
  const owners = await db.selectFrom('owners').select(['cluster', 'member']).where('member', '!=', NOBODY).execute();
  const members = await db
    .selectFrom('members')
    .selectAll()
    .select(silentFor.as('silent'))
    .where('id', 'in', living)
    .orderBy('id')
    .execute();
  return {
    members: members.map(({ id, clusters_json, silent }) => ({
      id,
      clusters: JSON.parse(clusters_json),
      silentFor: silent ?? undefined,
    })),
    owners: new Map(owners.map(({ cluster, member }) => [cluster, member])),
  };
}

function claim(db: Kysely<Tables>, cluster: string, id: number, hung?: number): Promise<boolean> {
  return db.transaction().execute(async (tx) => {
    await limitHanging(tx);
    const row = tx.selectFrom('owners').select('member').where('cluster', '=', cluster);
    if (!(await row.executeTakeFirst()))
      await tx
        .insertInto('owners')
        .values({ cluster, member: NOBODY, pulse_json: '{}', guests_json: '[]', edition: 0 })
        .onConflict((c) => c.doNothing())
        .execute();
    // Locks the row first: from here on its owner writes nothing. One that hangs in a write is not waited for.
    const owner = await row.forUpdate().skipLocked().executeTakeFirst();
    if (!owner) return false;
    const any = tx.updateTable('owners').set({ member: id }).where('cluster', '=', cluster);
    const isHarmless = owner.member === hung && !(await hasOpenCall(tx, cluster));
    return (await (isHarmless ? any : any.where('member', 'not in', living)).executeTakeFirst()).numUpdatedRows > 0n;
  });
}

/** Written down, and neither ended nor known as a task of Proxmox. */
async function hasOpenCall(tx: Transaction<Tables>, cluster: string): Promise<boolean> {
  const runs = tx
    .selectFrom('requests')
    .select('id')
    .where('cluster', '=', cluster)
    .where('state', 'in', ['running', 'undoing']);
  const open = tx
    .selectFrom('steps')
    .select('n')
    .where('request', 'in', runs)
    .where('state', '=', 'intent')
    .where('upid', 'is', null);
  return (await open.executeTakeFirst()) !== undefined;
}

function ownership(
  db: Kysely<Tables>,
  cluster: string,
  id: number,
  storeBehind: (fence: Fence) => Store,
): Ownership<Store> {
  const fence: Fence = async (tx) => {
    const mine = tx.selectFrom('owners').select('cluster').where('cluster', '=', cluster).where('member', '=', id);
    if (!(await mine.forUpdate().executeTakeFirst()))
      throw new LostLead(`another process has cluster ${cluster} now; this one stops writing`);
  };
  const fenced = (work: (tx: Transaction<Tables>) => Promise<unknown>) =>
    db.transaction().execute(async (tx) => {
      await limitHanging(tx);
      await fence(tx);
      await work(tx);
    });
  const row = (tx: Transaction<Tables>) => tx.updateTable('owners').where('cluster', '=', cluster);
  return {
    store: storeBehind(fence),
    // A former owner that wakes must not take away what the next one waits for.
    letters: { ...letterRows(db), forget: (letter) => fenced((tx) => letterRows(tx).forget(letter)) },
    send: (address, body) => fenced((tx) => send(tx, address, body)),
    publish(pulse, guests) {
      const changed = guests === undefined ? {} : { guests_json: guests, edition: sql<number>`edition + 1` };
      const values = { pulse_json: pulse, ...changed };
      return fenced((tx) => row(tx).set(values).execute());
    },
    async release() {
      await fenced((tx) => row(tx).set({ member: NOBODY }).execute());
      await ring(db, 'work');
    },
  };
}

async function send(db: Kysely<Tables>, address: Address, body: object): Promise<void> {
  await keepLetter(db, address, body);
  await ring(db, 'letters');
}

async function ring(db: Kysely<Tables>, bell: Bell): Promise<void> {
  await sql`select pg_notify(${BELLS}, ${bell})`.execute(db);
}
