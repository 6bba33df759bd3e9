import { type Kysely, sql, type Transaction } from 'kysely';
import type { AuditFilter, Sealer } from '../../src/core/audit-chain.ts';
import type { Card } from '../../src/core/card.ts';
import type { Place, Posted } from '../../src/core/chat.ts';
import type { Incident, IncidentFilter } from '../../src/core/incident.ts';
import type { Hint, StoredMonitoring } from '../../src/core/news.ts';
import type { KeptRecord } from '../../src/core/records-kept.ts';
import type { RequestState, Vote } from '../../src/core/request.ts';
import type { Joining, LetterRows } from '../../src/core/spread.ts';
import {
  type CodeBy,
  LostLead,
  type MovePatch,
  type NewAudit,
  type NewRequest,
  type RequestFilter,
  type Store,
  type StoredOffer,
  type StoredStep,
  type VoteMore,
} from '../../src/core/store.ts';
import { type Append, appender, headOf, isSealed, searchAudit, toEntry } from './audit.ts';
import { checkAudit, readerOf } from './audit-reader.ts';
import { countAnew } from './counts.ts';
import * as incidents from './incidents.ts';
import * as keptRecords from './kept-records.ts';
import { forgetLeftovers } from './leftovers.ts';
import { letterRows } from './letters.ts';
import type { Fence, Joined } from './members.ts';
import * as messages from './messages.ts';
import { figures } from './metrics.ts';
import * as monitoring from './monitoring.ts';
import * as offers from './offers.ts';
import * as requests from './requests.ts';
import { Taken } from './requests.ts';
import * as schedules from './schedules.ts';
import { type Tables, text } from './schema.ts';
import * as journal from './steps.ts';
import * as codes from './used-codes.ts';
import * as votes from './votes.ts';

type Tx = Transaction<Tables>;
/** Takes the lead, or resolves undefined while another process has it. */
export type Hold = (lost: (why: string) => void) => Promise<{ release(): void | Promise<void> } | undefined>;

/** One query code for both databases. */
export class SqlStore implements Store {
  readonly kind: 'sqlite' | 'postgres';
  readonly letters: LetterRows;
  readonly #db: Kysely<Tables>;
  readonly #hold: Hold;
  readonly #closed: () => void;
  readonly #sealer: Sealer | undefined;
  #append: Append;
  #held: { release(): void | Promise<void> } | undefined;
  #epoch = -1;
  #joined: Joined | undefined;
  /** Of a store that writes as the owner of a cluster, not as the leader. */
  #fence: Fence | undefined;

  constructor(
    kind: 'sqlite' | 'postgres',
    db: Kysely<Tables>,
    hold: Hold,
    closed: () => void = () => undefined,
    sealer?: Sealer,
  ) {
    this.kind = kind;
    this.#sealer = sealer;
    this.#append = appender(sealer);
    this.#db = db;
    this.letters = letterRows(db);
    this.#hold = hold;
    this.#closed = closed;
  }

  async lead(lost: (why: string) => void): Promise<boolean> {
    if (this.#joined) {
      if (!(await this.#joined.lead())) return false;
      this.#epoch = await this.#beginEpoch();
      return true;
    }
    let gone = false;
    this.#held = await this.#hold((why) => {
      gone = true;
      this.#epoch = -1;
      lost(why);
    });
    if (!this.#held || gone) return false;
    const epoch = await this.#beginEpoch();
    // An owner may not know yet that its session has ended.
    await this.#db.deleteFrom('owners').execute();
    if (gone) return false;
    this.#epoch = epoch;
    return true;
  }

  async #beginEpoch(): Promise<number> {
    const next = sql<{ epoch: number }>`update leader set epoch = epoch + 1 where one = 1 returning epoch`;
    const { rows } = await next.execute(this.#db);
    await countAnew(this.#db, this.kind);
    return Number(rows[0]?.epoch);
  }

  async join(joining: Joining) {
    const { join } = await import('./members.ts');
    const lost = (why: string) => {
      this.#epoch = -1;
      joining.lost(why);
    };
    this.#joined = await join(this.#db, { ...joining, lost }, (fence) => {
      const store = new SqlStore(this.kind, this.#db, async () => undefined, undefined, this.#sealer);
      store.#append = this.#append;
      store.#fence = fence;
      return store;
    });
    return this.#joined?.membership;
  }

  /** Leader and owners queue behind the lock of one row, so that what a verb has read still holds when it writes. */
  async #mayWrite(tx: Tx): Promise<void> {
    if (this.#fence) {
      // An owner that hangs here must not hold up all the others for good.
      await sql`set local idle_in_transaction_session_timeout = '30s'`.execute(tx);
      await sql`select 1 from leader for update`.execute(tx);
      return this.#fence(tx);
    }
    const { rows } =
      await sql`update leader set epoch = epoch where one = 1 and epoch = ${this.#epoch} returning epoch`.execute(tx);
    if (rows.length === 0) throw new LostLead('another process leads now; this one stops writing');
  }

  /** For what monitoring remembers: only the owner writes it, so it need not queue with the others. */
  #asWatcher(work: (tx: Tx) => Promise<void>): Promise<void> {
    return this.#db.transaction().execute(async (tx) => {
      await (this.#fence ? this.#fence(tx) : this.#mayWrite(tx));
      await work(tx);
    });
  }

  /** Every write that a deposed leader must not make goes through here; the audit tells of it unless it was refused. */
  async #asLeader<T>(work: (tx: Tx) => Promise<T>, audit: readonly NewAudit[] = []): Promise<T> {
    return this.#db.transaction().execute(async (tx) => {
      await this.#mayWrite(tx);
      const done = await work(tx);
      if (done !== false) await this.#append(tx, audit);
      return done;
    });
  }

  async beginSealing(at: number): Promise<void> {
    const sealer = this.#sealer;
    if (!sealer || isSealed(await headOf(this.#db), sealer)) return;
    await this.audit([{ at, id: 'bot', kind: 'key', who: 'bot', body: { key: sealer.id } }]);
  }

  async firstSeen(delivery: string, at: number): Promise<boolean> {
    const result = await this.#soon((db) =>
      db
        .insertInto('deliveries')
        .values({ id: text(delivery), at })
        .onConflict((c) => c.doNothing())
        .executeTakeFirst(),
    );
    return Number(result.numInsertedOrUpdatedRows ?? 0) > 0;
  }

  async forgetDeliveries(at: number): Promise<void> {
    await this.#soon((db) => db.deleteFrom('deliveries').where('at', '<', at).execute());
  }

  async audit(entries: readonly NewAudit[]): Promise<void> {
    const work = (db: Kysely<Tables>) => db.transaction().execute((tx) => this.#append(tx, entries));
    await (entries.every((entry) => entry.kind === 'read') ? this.#soon(work) : work(this.#db));
  }

  /**
   * For what a power cut may take back as long as nothing was changed: deliveries and the audit of looks. The
   * embedded log is one file, so the next write that matters brings them to the disk as well, and a killed process
   * loses nothing at all. Without this every look would stop the whole process twice until a disk has spun.
   */
  async #soon<T>(work: (db: Kysely<Tables>) => Promise<T>): Promise<T> {
    if (this.kind === 'postgres') return work(this.#db);
    return this.#db.connection().execute(async (db) => {
      await sql`pragma synchronous = normal`.execute(db);
      try {
        return await work(db);
      } finally {
        await sql`pragma synchronous = full`.execute(db);
      }
    });
  }

  async auditOf(id: string) {
    return (await this.#db.selectFrom('audit').selectAll().where('id', '=', id).orderBy('seq').execute()).map(toEntry);
  }

  async auditFrom(after: number, limit: number) {
    return (
      await this.#db.selectFrom('audit').selectAll().where('seq', '>', after).orderBy('seq').limit(limit).execute()
    ).map(toEntry);
  }

  searchAudit(filter: AuditFilter) {
    return searchAudit(this.#db, filter);
  }

  auditHead() {
    return headOf(this.#db);
  }

  /** The seq of the first record that does not fit, or undefined. */
  async brokenLink(): Promise<number | undefined> {
    return (await checkAudit(readerOf(this.#db))).wrong[0]?.seq;
  }

  async createRequest(request: NewRequest) {
    return this.#asLeader(async (tx) => {
      await requests.create(tx, request);
      return {};
    }, request.audit).catch((error: unknown) => {
      if (error instanceof Taken) return { taken: { slot: error.slot, by: error.by } };
      throw error;
    });
  }

  request(id: string) {
    return requests.byId(this.#db, id);
  }

  requests(filter: RequestFilter) {
    return requests.list(this.#db, filter);
  }

  async forgetRequests(at: number): Promise<void> {
    await this.#asLeader((tx) => requests.forget(tx, at));
    await this.#asLeader((tx) => forgetLeftovers(tx, this.kind, 'requests', at));
  }

  button(ref: string) {
    return requests.button(this.#db, ref);
  }

  reserved(cluster: string, except = '') {
    return requests.reserved(this.#db, cluster, except);
  }

  async vote(request: string, vote: Vote, audit: readonly NewAudit[], more: VoteMore = {}): Promise<boolean> {
    return this.#asLeader((tx) => votes.vote(tx, request, vote, more), audit);
  }

  async tryCode(by: CodeBy, at: number) {
    return this.#asLeader((tx) => codes.tryCode(tx, by, at));
  }

  async forgetTries(person: string): Promise<void> {
    await this.#asLeader((tx) => codes.forgetTries(tx, person));
  }

  async move(
    request: string,
    from: readonly RequestState[],
    to: RequestState,
    patch: MovePatch,
    audit: readonly NewAudit[],
  ): Promise<boolean> {
    return this.#asLeader((tx) => requests.move(tx, request, from, to, patch), audit);
  }

  async lock(request: string, locks: readonly string[]): Promise<string | undefined> {
    return this.#asLeader(async (tx) => {
      await requests.lock(tx, request, locks);
      return undefined;
    }).catch((error: unknown) => {
      if (error instanceof Taken) return error.by;
      throw error;
    });
  }

  steps(request: string) {
    return journal.steps(this.#db, request);
  }

  async writeStep(step: StoredStep, audit: readonly NewAudit[]): Promise<void> {
    await this.#asLeader((tx) => journal.writeStep(tx, step), audit);
  }

  async askToStop(request: string, audit: readonly NewAudit[]): Promise<boolean> {
    return this.#asLeader((tx) => journal.askToStop(tx, request), audit);
  }

  stopAsked(request: string) {
    return journal.stopAsked(this.#db, request);
  }

  wish(message: { readonly key: string; readonly place: Place; readonly card: Card; readonly at: number }) {
    return messages.wish(this.#db, message);
  }

  deadLetters(before: number, limit: number) {
    return messages.deadLetters(this.#db, before, limit);
  }

  figures() {
    return figures(this.#db);
  }

  undelivered() {
    return messages.undelivered(this.#db);
  }

  message(key: string) {
    return messages.message(this.#db, key);
  }

  sending(key: string) {
    return messages.sending(this.#db, key);
  }

  delivered(key: string, posted: Posted, version: number) {
    return messages.delivered(this.#db, key, posted, version);
  }

  keptRecords(shelf: string) {
    return keptRecords.keptRecords(this.#db, shelf);
  }

  keptRecord(shelf: string, key: string) {
    return keptRecords.keptRecord(this.#db, shelf, key);
  }

  async keepRecord(entry: KeptRecord, audit: readonly NewAudit[]): Promise<void> {
    await this.#asLeader((tx) => keptRecords.writeRecord(tx, entry), audit);
  }

  saveOffers(offered: readonly StoredOffer[]) {
    return offers.saveOffers(this.#db, offered);
  }

  offer(ref: string) {
    return offers.offer(this.#db, ref);
  }

  advance(schedule: string, due: number, next: number) {
    return schedules.advance(this.#db, schedule, due, next);
  }

  due(schedule: string) {
    return schedules.due(this.#db, schedule);
  }

  incidents(filter: IncidentFilter) {
    return incidents.incidents(this.#db, filter);
  }

  incident(id: string) {
    return incidents.incident(this.#db, id);
  }

  async saveIncident(incident: Incident): Promise<void> {
    await this.#asLeader((tx) => incidents.saveIncident(tx, incident));
  }

  async forgetIncidents(before: number): Promise<void> {
    await this.#asLeader((tx) => incidents.forgetIncidents(tx, before));
    await this.#asLeader((tx) => forgetLeftovers(tx, this.kind, 'incidents', before));
  }

  watchMemory(cluster: string) {
    return monitoring.watchMemory(this.#db, cluster);
  }

  async saveWatch(cluster: string, stored: StoredMonitoring): Promise<void> {
    await this.#asWatcher((tx) => monitoring.saveWatch(tx, cluster, stored));
  }

  async newsTaken(cluster: string): Promise<void> {
    await this.#asWatcher((tx) => monitoring.newsTaken(tx, cluster));
  }

  keepHint(hint: Hint, most: number) {
    return monitoring.keepHint(this.#db, hint, most);
  }

  nextHint() {
    return monitoring.nextHint(this.#db);
  }

  async forgetHint(key: string): Promise<void> {
    await this.#asLeader((tx) => monitoring.forgetHint(tx, key));
  }

  async setting(name: string) {
    return (await this.#db.selectFrom('settings').select('value').where('name', '=', name).executeTakeFirst())?.value;
  }

  async saveSetting(name: string, value: string): Promise<void> {
    await this.#db
      .insertInto('settings')
      .values({ name, value })
      .onConflict((c) => c.column('name').doUpdateSet({ value }))
      .execute();
  }

  async answers(): Promise<boolean> {
    await sql`select 1`.execute(this.#db);
    return true;
  }

  async close(): Promise<void> {
    this.#epoch = -1;
    await this.#db.destroy();
    await this.#held?.release();
    await this.#joined?.leave();
    this.#closed();
  }
}
