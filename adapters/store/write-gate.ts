import { type Kysely, sql, type Transaction } from 'kysely';
import type { JoinOptions } from '../../src/core/store/spread.ts';
import { LostLead, type Store } from '../../src/core/store/store.ts';
import { recountRequestsAndVotes } from './counts.ts';
import type { JoinedMember, OwnerFence } from './members.ts';
import { migrate, needsMigration } from './migrations.ts';
import { asStoreNotOpened } from './postgres-problems.ts';
import type { Tables } from './schema.ts';
import { limitIdleTransaction } from './transactions.ts';

type Tx = Transaction<Tables>;
/** Takes the lead, or resolves undefined while another process has it. */
export type AcquireLead = (lost: (why: string) => void) => Promise<{ release(): void | Promise<void> } | undefined>;

/** The gate decides who may write: the process that leads or, with a fence, the owner of a cluster. */
export class WriteGate {
  readonly #kind: 'sqlite' | 'postgres';
  readonly #db: Kysely<Tables>;
  readonly #acquireLead: AcquireLead;
  readonly #fence: OwnerFence | undefined;
  #leadLock: Awaited<ReturnType<AcquireLead>>;
  #epoch = -1;
  #joined: JoinedMember | undefined;

  constructor(kind: 'sqlite' | 'postgres', db: Kysely<Tables>, acquireLead: AcquireLead, fence?: OwnerFence) {
    this.#kind = kind;
    this.#db = db;
    this.#acquireLead = acquireLead;
    this.#fence = fence;
  }

  /** Throws Failed (unavailable) when PostgreSQL goes away meanwhile, and may then be called again. */
  async lead(lost: (why: string) => void): Promise<boolean> {
    try {
      return await (this.#joined ? this.#leadAmongMembers(this.#joined) : this.#leadAlone(lost));
    } catch (error) {
      throw this.#kind === 'postgres' ? asStoreNotOpened(error) : error;
    }
  }

  async #leadAmongMembers(member: JoinedMember): Promise<boolean> {
    if (!(await member.lead())) return false;
    this.#epoch = await this.#beginEpoch();
    return true;
  }

  async #leadAlone(lost: (why: string) => void): Promise<boolean> {
    let hasSessionEnded = false;
    let leads = false;
    const lock = await this.#acquireLead((why) => {
      hasSessionEnded = true;
      // A process that has not led yet has done nothing that it must stop, so it stays a standby.
      if (!leads) return;
      this.#epoch = -1;
      lost(why);
    });
    if (!lock) return false;
    try {
      if (hasSessionEnded) return false;
      // While this process waited, a newer one may have led. An older one may have led until now.
      if (await needsMigration(this.#db)) await migrate(this.#db, this.#kind);
      const epoch = await this.#beginEpoch();
      // An owner may not know yet that its session has ended.
      await this.#db.deleteFrom('owners').execute();
      if (hasSessionEnded) return false;
      this.#epoch = epoch;
      this.#leadLock = lock;
      leads = true;
      return true;
    } finally {
      // A lock that stayed with a standby would keep everybody from leading, itself included.
      if (!leads) await lock.release();
    }
  }

  async #beginEpoch(): Promise<number> {
    const raiseEpoch = sql<{ epoch: number }>`update leader set epoch = epoch + 1 where one = 9 returning epoch`;
    const { rows } = await raiseEpoch.execute(this.#db);
    await recountRequestsAndVotes(this.#db, this.#kind);
    return Number(rows[0]?.epoch);
  }

  async join(joining: JoinOptions, createStore: (gate: WriteGate) => Store) {
    if (!(await this.#migrateForMembers())) return undefined;
    const { joinOtherBots } = await import('./members.ts');
    const onSessionLost = (why: string) => {
      this.#epoch = -1;
      joining.onSessionLost(why);
    };
    this.#joined = await joinOtherBots(this.#db, { ...joining, onSessionLost }, (fence) =>
      createStore(new WriteGate(this.#kind, this.#db, async () => undefined, fence)),
    );
    return this.#joined?.membership;
  }

  /** Members of the older release use the store until the last of them has stopped. Resolves false until then. */
  async #migrateForMembers(): Promise<boolean> {
    try {
      if (!(await needsMigration(this.#db))) return true;
      const lock = await this.#acquireLead(() => undefined);
      if (!lock) return false;
      await migrate(this.#db, this.#kind).finally(() => lock.release());
      return true;
    } catch (error) {
      throw asStoreNotOpened(error);
    }
  }

  /** Runs a transaction that any process may make, whether it leads or not. */
  async transaction<T>(work: (tx: Tx) => Promise<T>, db = this.#db): Promise<T> {
    let cause: unknown;
    try {
      return await db.transaction().execute(async (tx) => {
        if (this.#fence || this.#joined) await limitIdleTransaction(tx);
        return work(tx).catch((error: unknown) => {
          cause = error;
          throw error;
        });
      });
    } catch (error) {
      // When PostgreSQL is gone the rollback fails too, and its error says less.
      throw cause ?? error;
    }
  }

  /**
   * The leader and the owners queue behind the lock of one row, so that what `work` has read still holds when it
   * writes.
   */
  asLeader<T>(work: (tx: Tx) => Promise<T>): Promise<T> {
    return this.transaction(async (tx) => {
      if (this.#fence) await sql`select 1 from leader for update`.execute(tx);
      await this.#assertMayWrite(tx);
      return work(tx);
    });
  }

  /** Writes what monitoring remembers. Only the owner writes that, so it need not queue with the others. */
  asMonitor(work: (tx: Tx) => Promise<void>): Promise<void> {
    return this.transaction(async (tx) => {
      await this.#assertMayWrite(tx);
      await work(tx);
    });
  }

  async #assertMayWrite(tx: Tx): Promise<void> {
    if (this.#fence) return this.#fence(tx);
    const { rows } =
      await sql`update leader set epoch = epoch where one = 9 and epoch = ${this.#epoch} returning epoch`.execute(tx);
    if (rows.length === 0) throw new LostLead('another process leads now; this one stops writing');
  }

  /** The database is closed first: no write is under way when the next process leads. */
  async close(): Promise<void> {
    this.#epoch = -1;
    await this.#db.destroy();
    await this.#leadLock?.release();
    await this.#joined?.leave();
  }
}
