import { type Kysely, sql, type Transaction } from 'kysely';
import type { AuditFilter, Sealer } from '../../src/core/audit-chain.ts';
import type { Card } from '../../src/core/card.ts';
import type { Place, Posted } from '../../src/core/chat.ts';
import type { Incident, IncidentFilter } from '../../src/core/incident.ts';
import type { Hint, StoredMonitoring } from '../../src/core/news.ts';
import type { KeptRecord } from '../../src/core/records-kept.ts';
import type { RequestState, Vote } from '../../src/core/request.ts';
import type { Joining, LetterRows } from '../../src/core/spread.ts';
import type {
  CodeBy,
  MovePatch,
  NewAudit,
  NewRequest,
  RequestFilter,
  Store,
  StoredOffer,
  StoredStep,
  VoteMore,
} from '../../src/core/store.ts';
import { type Append, appender, auditRows, headOf, isSealed, searchAudit, toEntry } from './audit.ts';
import { checkAudit, readerOf } from './audit-reader.ts';
import { firstSeen } from './deliveries.ts';
import { type Forgetting, forgetDeliveries, forgetEnded } from './forgetting.ts';
import * as incidents from './incidents.ts';
import * as keptRecords from './kept-records.ts';
import { letterRows } from './letters.ts';
import * as messages from './messages.ts';
import { figures } from './metrics.ts';
import * as monitoring from './monitoring.ts';
import * as offers from './offers.ts';
import * as requests from './requests.ts';
import { Taken } from './requests.ts';
import * as schedules from './schedules.ts';
import type { Tables } from './schema.ts';
import * as settings from './settings.ts';
import * as journal from './steps.ts';
import { withoutSync } from './transactions.ts';
import * as codes from './used-codes.ts';
import * as votes from './votes.ts';
import { type Hold, WriteGate } from './write-gate.ts';

type Tx = Transaction<Tables>;

export type { Hold };

/** This class implements the store for SQLite and PostgreSQL with the same queries. */
export class SqlStore implements Store {
  readonly kind: 'sqlite' | 'postgres';
  readonly letters: LetterRows;
  readonly #db: Kysely<Tables>;
  readonly #onClosed: () => void;
  readonly #sealer: Sealer | undefined;
  #appendAudit: Append;
  #gate: WriteGate;

  constructor(
    kind: 'sqlite' | 'postgres',
    db: Kysely<Tables>,
    acquireLead: Hold,
    onClosed: () => void = () => undefined,
    sealer?: Sealer,
  ) {
    this.kind = kind;
    this.#sealer = sealer;
    this.#appendAudit = appender(sealer);
    this.#db = db;
    this.letters = letterRows(db);
    this.#gate = new WriteGate(kind, db, acquireLead);
    this.#onClosed = onClosed;
  }

  lead(onLost: (why: string) => void): Promise<boolean> {
    return this.#gate.lead(onLost);
  }

  join(joining: Joining) {
    return this.#gate.join(joining, (gate) => {
      const store = new SqlStore(this.kind, this.#db, async () => undefined, undefined, this.#sealer);
      store.#appendAudit = this.#appendAudit;
      store.#gate = gate;
      return store;
    });
  }

  get #forgetting(): Forgetting {
    return { kind: this.kind, db: this.#db, gate: this.#gate };
  }

  /**
   * Every write that a deposed leader must not make goes through here. The audit entries are appended in the same
   * transaction, unless `work` refuses by returning false.
   */
  async #asLeader<T>(work: (tx: Tx) => Promise<T>, audit: readonly NewAudit[] = []): Promise<T> {
    return this.#gate.asLeader(async (tx) => {
      const result = await work(tx);
      if (result !== false) await this.#appendAudit(tx, audit);
      return result;
    });
  }

  async beginSealing(at: number): Promise<void> {
    const sealer = this.#sealer;
    if (!sealer || isSealed(await headOf(this.#db), sealer)) return;
    await this.audit([{ at, id: 'bot', kind: 'key', who: 'bot', body: { key: sealer.id } }]);
  }

  firstSeen(delivery: string, at: number) {
    return withoutSync(this.kind, this.#db, (db) => firstSeen(db, delivery, at));
  }

  forgetDeliveries(before: number) {
    return forgetDeliveries(this.#forgetting, before);
  }

  async audit(entries: readonly NewAudit[]): Promise<void> {
    const work = (db: Kysely<Tables>) => this.#gate.transaction((tx) => this.#appendAudit(tx, entries), db);
    const hasOnlyReads = entries.every((entry) => entry.kind === 'read');
    if (hasOnlyReads) await withoutSync(this.kind, this.#db, work);
    else await work(this.#db);
  }

  async auditOf(id: string) {
    const rows = await this.#db.selectFrom('audit').selectAll().where('id', '=', id).orderBy('seq').execute();
    return rows.map(toEntry);
  }

  async auditFrom(after: number, limit: number) {
    const rows = await auditRows(this.#db, after, limit);
    return rows.map(toEntry);
  }

  searchAudit(filter: AuditFilter) {
    return searchAudit(this.#db, filter);
  }

  auditHead() {
    return headOf(this.#db);
  }

  /** Resolves to the seq of the first record that does not fit the chain, or to undefined. */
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

  forgetRequests(before: number) {
    return forgetEnded(this.#forgetting, 'requests', before);
  }

  button(ref: string) {
    return requests.button(this.#db, ref);
  }

  reserved(cluster: string, except = '') {
    return requests.reserved(this.#db, cluster, except);
  }

  async vote(request: string, vote: Vote, audit: readonly NewAudit[], extras: VoteMore = {}): Promise<boolean> {
    return this.#asLeader((tx) => votes.vote(tx, request, vote, extras), audit);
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

  async lock(request: string, locks: readonly string[], from: readonly string[] = []): Promise<string | undefined> {
    return this.#asLeader(async (tx) => {
      await requests.lock(tx, request, locks, from);
      return undefined;
    }).catch((error: unknown) => {
      if (error instanceof Taken) return error.by;
      throw error;
    });
  }

  lostLocks(request: string) {
    return requests.lostLocks(this.#db, request);
  }

  steps(request: string) {
    return journal.steps(this.#db, request);
  }

  hasTask(upid: string) {
    return journal.hasTask(this.#db, upid);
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

  forgetIncidents(before: number) {
    return forgetEnded(this.#forgetting, 'incidents', before);
  }

  watchMemory(cluster: string) {
    return monitoring.watchMemory(this.#db, cluster);
  }

  async saveWatch(cluster: string, stored: StoredMonitoring): Promise<void> {
    const row = await monitoring.rowOf(cluster, stored);
    await this.#gate.asWatcher((tx) => monitoring.saveWatch(tx, row));
  }

  async newsTaken(cluster: string): Promise<void> {
    await this.#gate.asWatcher((tx) => monitoring.newsTaken(tx, cluster));
  }

  keepHint(hint: Hint, limit: number) {
    return monitoring.keepHint(this.#db, hint, limit);
  }

  nextHint() {
    return monitoring.nextHint(this.#db);
  }

  async forgetHint(key: string): Promise<void> {
    await this.#asLeader((tx) => monitoring.forgetHint(tx, key));
  }

  setting(name: string) {
    return settings.setting(this.#db, name);
  }

  saveSetting(name: string, value: string) {
    return settings.saveSetting(this.#db, name, value);
  }

  async answers(): Promise<boolean> {
    await sql`select 1`.execute(this.#db);
    return true;
  }

  async close(): Promise<void> {
    await this.#gate.close();
    this.#onClosed();
  }
}
