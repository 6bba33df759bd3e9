import { randomInt } from 'node:crypto';
import { type Kysely, sql, type Transaction } from 'kysely';
import { RUNNABLE_STATES, RUNNING_STATES } from '../../src/core/plans/request.ts';
import type {
  BotMembership,
  BotRoster,
  ClusterOwnership,
  JoinOptions,
  LetterAddress,
  WakeUpBell,
} from '../../src/core/store/spread.ts';
import { LostLead, type Store } from '../../src/core/store/store.ts';
import { createLetterStore, queueLetter } from './letters.ts';
import { needsMigration } from './migrations.ts';
import { LEADER_LOCK, type LockSession, openLockSession } from './postgres.ts';
import { isDueBy } from './requests.ts';
import type { Tables } from './schema.ts';
import { limitIdleTransaction } from './transactions.ts';

/**
 * Bots that share the clusters on one PostgreSQL. Each holds the leader's lock in shared mode. So a bot that would do
 * everything alone, one of an earlier version too, cannot lead while one of them lives, nor they join while it leads.
 */

/** A member holds this lock, together with its id, as proof that it is alive. */
const MEMBER_LOCK = 0x6261_7362; // "basb"
/** The member that leads holds this lock. */
const LEADING_MEMBER_LOCK = 0x6261_736c; // "basl"
const BELL_CHANNEL = 'bascule';
const NOBODY = 0;

const isMemberLock = sql`locktype = 'advisory' and granted and classid = ${sql.lit(MEMBER_LOCK)} and objsubid = 2
  and database = (select oid from pg_database where datname = current_database())`;
const livingMemberIds = sql<number>`(select objid::bigint from pg_locks where ${isMemberLock})`;
/**
 * This gives the milliseconds since a member's last query. It is null for a session of another database user, or
 * without `track_activities`.
 */
const silentFor = sql<number | null>`(
  select (extract(epoch from now() - max(query_start)) * 1000)::bigint from pg_locks join pg_stat_activity using (pid)
  where ${isMemberLock} and objid::bigint = members.id)`;

/** Throws LostLead, or keeps the cluster from changing hands until the transaction ends. */
export type OwnerFence = (tx: Transaction<Tables>) => Promise<void>;

export interface JoinedMember {
  readonly membership: BotMembership<Store>;
  /** Resolves false while another member leads. */
  lead(): Promise<boolean>;
  leave(): Promise<void>;
}

/** Resolves undefined while a bot leads alone. */
export async function joinOtherBots(
  db: Kysely<Tables>,
  { url, clusters, onSessionLost, onBell }: JoinOptions,
  createFencedStore: (fence: OwnerFence) => Store,
): Promise<JoinedMember | undefined> {
  const id = randomInt(1, 2 ** 31);
  const enter = async (session: LockSession) => {
    if (!(await session.tryLock('pg_try_advisory_lock_shared($1)', LEADER_LOCK))) return false;
    if (!(await session.tryLock('pg_try_advisory_lock($1, $2)', MEMBER_LOCK, id))) return false;
    // No bot migrates while a member holds that lock, but a newer one may have done so just before.
    if (await needsMigration(db)) return false;
    await session.listen(BELL_CHANNEL, (bell) => onBell(bell === 'work' ? bell : 'letters'));
    await db.deleteFrom('members').where('id', 'not in', livingMemberIds).execute();
    await db
      .insertInto('members')
      .values({ id, cluster_names_json: JSON.stringify(clusters) })
      .execute();
    return true;
  };
  const session = await openLockSession(url, enter, onSessionLost);
  if (!session) return undefined;
  return {
    membership: createMembership(db, id, createFencedStore),
    lead: () => session.tryLock('pg_try_advisory_lock($1)', LEADING_MEMBER_LOCK),
    leave: session.release,
  };
}

function createMembership(
  db: Kysely<Tables>,
  id: number,
  createFencedStore: (fence: OwnerFence) => Store,
): BotMembership<Store> {
  return {
    id,
    roster: () => roster(db),
    async claim(cluster, hungMemberId) {
      if (!(await claim(db, cluster, id, hungMemberId))) return undefined;
      return createOwnership(db, cluster, id, createFencedStore);
    },
    async withRuns(now) {
      const open = db.selectFrom('requests').where('state', 'in', RUNNABLE_STATES);
      return (await open.where(isDueBy(now)).select('cluster').distinct().execute()).map(({ cluster }) => cluster);
    },
    send: (address, body) => send(db, address, body),
    ring: (bell) => ring(db, bell),
    pulses(cluster) {
      const all = db.selectFrom('owners').select(['cluster', 'pulse_json as pulse', 'edition']);
      if (cluster === undefined) return all.execute();
      return all.where('cluster', '=', cluster).execute();
    },
    async guests(cluster) {
      const row = db.selectFrom('owners').select('guests_json').where('cluster', '=', cluster);
      return (await row.executeTakeFirstOrThrow()).guests_json;
    },
  };
}

async function roster(db: Kysely<Tables>): Promise<BotRoster> {
  const owners = await db.selectFrom('owners').select(['cluster', 'member']).where('member', '!=', NOBODY).execute();
  const members = await db
    .selectFrom('members')
    .selectAll()
    .select(silentFor.as('silent'))
    .where('id', 'in', livingMemberIds)
    .orderBy('id')
    .execute();
  return {
    members: members.map(({ id, cluster_names_json, silent }) => ({
      id,
      clusters: JSON.parse(cluster_names_json),
      silentFor: silent ?? undefined,
    })),
    owners: new Map(owners.map(({ cluster, member }) => [cluster, member])),
  };
}

function claim(db: Kysely<Tables>, cluster: string, id: number, hungMemberId?: number): Promise<boolean> {
  return db.transaction().execute(async (tx) => {
    await limitIdleTransaction(tx);
    const row = tx.selectFrom('owners').select('member').where('cluster', '=', cluster);
    if (!(await row.executeTakeFirst()))
      await tx
        .insertInto('owners')
        .values({ cluster, member: NOBODY, pulse_json: '{}', guests_json: '[]', edition: 0 })
        .onConflict((c) => c.doNothing())
        .execute();
    // The row is locked first, so that its owner can write nothing more. An owner that hangs in a write is not waited
    // for.
    const owner = await row.forUpdate().skipLocked().executeTakeFirst();
    if (!owner) return false;
    let takeOver = tx.updateTable('owners').set({ member: id }).where('cluster', '=', cluster);
    const canTakeFromHungOwner = owner.member === hungMemberId && !(await hasOpenCall(tx, cluster));
    if (!canTakeFromHungOwner) takeOver = takeOver.where('member', 'not in', livingMemberIds);
    const { numUpdatedRows } = await takeOver.executeTakeFirst();
    return numUpdatedRows > 0n;
  });
}

/** A call is open when its intent is recorded, but it has neither ended nor become a known task of Proxmox. */
async function hasOpenCall(tx: Transaction<Tables>, cluster: string): Promise<boolean> {
  const runs = tx
    .selectFrom('requests')
    .select('id')
    .where('cluster', '=', cluster)
    .where('state', 'in', RUNNING_STATES);
  const open = tx
    .selectFrom('steps')
    .select('n')
    .where('request', 'in', runs)
    .where('state', '=', 'intent')
    .where('upid', 'is', null);
  return (await open.executeTakeFirst()) !== undefined;
}

function createOwnership(
  db: Kysely<Tables>,
  cluster: string,
  id: number,
  createFencedStore: (fence: OwnerFence) => Store,
): ClusterOwnership<Store> {
  const fence: OwnerFence = async (tx) => {
    const ownRow = tx.selectFrom('owners').select('cluster').where('cluster', '=', cluster).where('member', '=', id);
    if (!(await ownRow.forUpdate().executeTakeFirst()))
      throw new LostLead(`another process has cluster ${cluster} now; this one stops writing`);
  };
  const fenced = (work: (tx: Transaction<Tables>) => Promise<unknown>) =>
    db.transaction().execute(async (tx) => {
      await limitIdleTransaction(tx);
      await fence(tx);
      await work(tx);
    });
  const row = (tx: Transaction<Tables>) => tx.updateTable('owners').where('cluster', '=', cluster);
  return {
    store: createFencedStore(fence),
    // A former owner that wakes must not take away what the next one waits for.
    letters: { ...createLetterStore(db), forget: (letter) => fenced((tx) => createLetterStore(tx).forget(letter)) },
    send: (address, body) => fenced((tx) => send(tx, address, body)),
    publish(pulse, guests) {
      if (guests === undefined) return fenced((tx) => row(tx).set({ pulse_json: pulse }).execute());
      const values = { pulse_json: pulse, guests_json: guests, edition: sql<number>`edition + 1` };
      return fenced((tx) => row(tx).set(values).execute());
    },
    async release() {
      await fenced((tx) => row(tx).set({ member: NOBODY }).execute());
      await ring(db, 'work');
    },
  };
}

async function send(db: Kysely<Tables>, address: LetterAddress, body: object): Promise<void> {
  await queueLetter(db, address, body);
  await ring(db, 'letters');
}

async function ring(db: Kysely<Tables>, bell: WakeUpBell): Promise<void> {
  await sql`select pg_notify(${BELL_CHANNEL}, ${bell})`.execute(db);
}
