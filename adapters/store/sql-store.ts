import { type Kysely, sql, type Transaction } from 'kysely';
import type { Incident, IncidentFilter } from '../../src/core/alerts/incident.ts';
import type { QueuedWebhook, StoredMonitoring } from '../../src/core/alerts/news.ts';
import type { Card } from '../../src/core/chat/card.ts';
import type { ChatPlace, PostedMessage } from '../../src/core/chat/chat.ts';
import type { RequestState, Vote } from '../../src/core/plans/request.ts';
import type { AuditFilter, AuditSealer } from '../../src/core/store/audit-chain.ts';
import type { KeptRecord } from '../../src/core/store/kept-records.ts';
import type { JoinOptions, LetterStore } from '../../src/core/store/spread.ts';
import type {
  CodeSender,
  NewAuditEntry,
  NewRequest,
  RequestFilter,
  RequestPatch,
  Store,
  StoredDetails,
  StoredOffer,
  StoredStep,
  VoteExtras,
} from '../../src/core/store/store.ts';
import {
  type AppendAudit,
  auditActors,
  auditRows,
  createAuditAppender,
  isHeadSealedBy,
  readAuditHead,
  searchAudit,
  toAuditEntry,
} from './audit.ts';
import { checkAudit, createAuditReader } from './audit-reader.ts';
import { forgetDeliveries, forgetEnded, type RetentionContext } from './delete-in-batches.ts';
import { recordDelivery } from './deliveries.ts';
import * as incidents from './incidents.ts';
import * as keptRecords from './kept-records.ts';
import { createLetterStore } from './letters.ts';
import * as messages from './messages.ts';
import { readStoreCounts } from './metrics.ts';
import { needsMigration } from './migrations.ts';
import * as monitoring from './monitoring.ts';
import * as offers from './offers.ts';
import { RecordHistory } from './record-history.ts';
import * as requests from './requests.ts';
import { SlotTaken } from './requests.ts';
import * as schedules from './schedules.ts';
import type { Tables } from './schema.ts';
import * as codes from './second-factor-attempts.ts';
import * as settings from './settings.ts';
import * as journal from './steps.ts';
import { withoutSync } from './transactions.ts';
import * as votes from './votes.ts';
import { type AcquireLead, WriteGate } from './write-gate.ts';

type Tx = Transaction<Tables>;

export type { AcquireLead };

/** This class implements the store for SQLite and PostgreSQL with the same queries. */
export class SqlStore implements Store {
  readonly kind: 'sqlite' | 'postgres';
  readonly letters: LetterStore;
  readonly #db: Kysely<Tables>;
  readonly #recordHistory: RecordHistory;
  readonly #onClosed: () => void;
  readonly #sealer: AuditSealer | undefined;
  #appendAudit: AppendAudit;
  #gate: WriteGate;

  constructor(
    kind: 'sqlite' | 'postgres',
    db: Kysely<Tables>,
    acquireLead: AcquireLead,
    onClosed: () => void = () => undefined,
    sealer?: AuditSealer,
  ) {
    this.kind = kind;
    this.#sealer = sealer;
    this.#appendAudit = createAuditAppender(sealer);
    this.#db = db;
    this.#recordHistory = new RecordHistory(db);
    this.letters = createLetterStore(db);
    this.#gate = new WriteGate(kind, db, acquireLead);
    this.#onClosed = onClosed;
  }

  lead(onLost: (why: string) => void): Promise<boolean> {
    return this.#gate.lead(onLost);
  }

  needsMigration(): Promise<boolean> {
    return needsMigration(this.#db);
  }

  join(joining: JoinOptions) {
    return this.#gate.join(joining, (gate) => {
      const store = new SqlStore(this.kind, this.#db, async () => undefined, undefined, this.#sealer);
      store.#appendAudit = this.#appendAudit;
      store.#gate = gate;
      return store;
    });
  }

  get #forgetting(): RetentionContext {
    return { kind: this.kind, db: this.#db, gate: this.#gate };
  }

  /**
   * Every write that a deposed leader must not make goes through here. The audit entries are appended in the same
   * transaction, unless `work` refuses by returning false.
   */
  async #asLeader<T>(work: (tx: Tx) => Promise<T>, audit: readonly NewAuditEntry[] = []): Promise<T> {
    return this.#gate.asLeader(async (tx) => {
      const result = await work(tx);
      if (result !== false) await this.#appendAudit(tx, audit);
      return result;
    });
  }

  async beginSealing(at: number): Promise<void> {
    const sealer = this.#sealer;
    if (!sealer || isHeadSealedBy(await readAuditHead(this.#db), sealer)) return;
    await this.audit([{ at, id: 'bot', kind: 'key', who: 'bot', body: { key: sealer.id } }]);
  }

  firstSeen(delivery: string, at: number) {
    return withoutSync(this.kind, this.#db, (db) => recordDelivery(db, delivery, at));
  }

  forgetDeliveries(before: number) {
    return forgetDeliveries(this.#forgetting, before);
  }

  async audit(entries: readonly NewAuditEntry[]): Promise<void> {
    const work = (db: Kysely<Tables>) => this.#gate.transaction((tx) => this.#appendAudit(tx, entries), db);
    const hasOnlyReads = entries.every((entry) => entry.kind === 'read');
    if (hasOnlyReads) await withoutSync(this.kind, this.#db, work);
    else await work(this.#db);
  }

  async auditOf(id: string) {
    const rows = await this.#db.selectFrom('audit').selectAll().where('id', '=', id).orderBy('seq').execute();
    return rows.map(toAuditEntry);
  }

  async auditFrom(after: number, limit: number) {
    const rows = await auditRows(this.#db, after, limit);
    return rows.map(toAuditEntry);
  }

  auditActors() {
    return auditActors(this.#db);
  }

  searchAudit(filter: AuditFilter) {
    return searchAudit(this.#db, filter);
  }

  auditHead() {
    return readAuditHead(this.#db);
  }

  /** Resolves to the seq of the first record that does not fit the chain, or to undefined. */
  async brokenLink(): Promise<number | undefined> {
    return (await checkAudit(createAuditReader(this.#db))).wrong[0]?.seq;
  }

  async createRequest(request: NewRequest) {
    return this.#asLeader(async (tx) => {
      await requests.insertRequest(tx, request);
      return {};
    }, request.audit).catch((error: unknown) => {
      if (error instanceof SlotTaken) return { taken: { slot: error.slot, by: error.by } };
      throw error;
    });
  }

  request(id: string) {
    return requests.readRequest(this.#db, id);
  }

  requests(filter: RequestFilter) {
    return requests.listRequests(this.#db, filter);
  }

  forgetRequests(before: number) {
    return forgetEnded(this.#forgetting, 'requests', before);
  }

  button(ref: string) {
    return requests.readRequestButton(this.#db, ref);
  }

  reserved(cluster: string, except = '') {
    return requests.readReservedNames(this.#db, cluster, except);
  }

  async vote(request: string, vote: Vote, audit: readonly NewAuditEntry[], extras: VoteExtras = {}): Promise<boolean> {
    return this.#asLeader((tx) => votes.recordVote(tx, request, vote, extras), audit);
  }

  async countCodeAttempt(by: CodeSender, at: number) {
    return this.#asLeader((tx) => codes.countCodeAttempt(tx, by, at));
  }

  async forgetCodeAttempts(person: string): Promise<void> {
    await this.#asLeader((tx) => codes.forgetCodeAttempts(tx, person));
  }

  async changeRequestState(
    request: string,
    from: readonly RequestState[],
    to: RequestState,
    patch: RequestPatch,
    audit: readonly NewAuditEntry[],
  ): Promise<boolean> {
    return this.#asLeader((tx) => requests.changeRequestState(tx, request, from, to, patch), audit);
  }

  async lock(request: string, locks: readonly string[], from: readonly string[] = []): Promise<string | undefined> {
    return this.#asLeader(async (tx) => {
      await requests.acquireRequestLocks(tx, request, locks, from);
      return undefined;
    }).catch((error: unknown) => {
      if (error instanceof SlotTaken) return error.by;
      throw error;
    });
  }

  unlock(request: string, locks: readonly string[]) {
    return this.#asLeader((tx) => requests.releaseRequestLocks(tx, request, locks));
  }

  lockHolder(locks: readonly string[], except: string) {
    return requests.readLockHolder(this.#db, locks, except);
  }

  lostLocks(request: string) {
    return requests.lostLocks(this.#db, request);
  }

  steps(request: string) {
    return journal.readSteps(this.#db, request);
  }

  requestsOfTasks(upids: readonly string[]) {
    return journal.requestsOfTasks(this.#db, upids);
  }

  hasTask(upid: string) {
    return journal.hasTask(this.#db, upid);
  }

  async writeStep(step: StoredStep, audit: readonly NewAuditEntry[]): Promise<void> {
    await this.#asLeader((tx) => journal.writeStep(tx, step), audit);
  }

  async askToStop(request: string, audit: readonly NewAuditEntry[]): Promise<boolean> {
    return this.#asLeader((tx) => journal.askToStop(tx, request), audit);
  }

  stopAsked(request: string) {
    return journal.stopAsked(this.#db, request);
  }

  queueMessage(message: { readonly key: string; readonly place: ChatPlace; readonly card: Card; readonly at: number }) {
    return messages.queueOutboxMessage(this.#db, message);
  }

  deadLetters(before: number, limit: number) {
    return messages.deadLetters(this.#db, before, limit);
  }

  counts() {
    return readStoreCounts(this.#db);
  }

  lastPosted(platform: PostedMessage['platform']) {
    return messages.lastPosted(this.#db, platform);
  }

  undelivered() {
    return messages.readUndeliveredMessages(this.#db);
  }

  message(key: string) {
    return messages.readOutboxMessage(this.#db, key);
  }

  messagesUnder(prefix: string) {
    return messages.readMessagesUnder(this.#db, prefix);
  }

  markSending(key: string) {
    return messages.markSending(this.#db, key);
  }

  markDelivered(key: string, posted: PostedMessage, version: number) {
    return messages.markDelivered(this.#db, key, posted, version);
  }

  recordHistory(shelf: string) {
    return this.#recordHistory.of(shelf);
  }

  keptRecords(shelf: string) {
    return keptRecords.keptRecords(this.#db, shelf);
  }

  keptRecord(shelf: string, key: string) {
    return keptRecords.keptRecord(this.#db, shelf, key);
  }

  async writeRecord(entry: KeptRecord, audit: readonly NewAuditEntry[]): Promise<void> {
    await this.#asLeader((tx) => keptRecords.writeRecord(tx, entry), audit);
  }

  saveOffers(offered: readonly StoredOffer[]) {
    return offers.saveOffers(this.#db, offered);
  }

  offer(ref: string) {
    return offers.readOffer(this.#db, ref);
  }

  saveDetails(details: StoredDetails, at: number) {
    return withoutSync(this.kind, this.#db, (db) => offers.saveDetails(db, details, at));
  }

  details(id: string) {
    return offers.readDetails(this.#db, id);
  }

  advanceSchedule(schedule: string, due: number, next: number) {
    return schedules.advanceSchedule(this.#db, schedule, due, next);
  }

  scheduleDueAt(schedule: string) {
    return schedules.scheduleDueAt(this.#db, schedule);
  }

  incidents(filter: IncidentFilter) {
    return incidents.listStoredIncidents(this.#db, filter);
  }

  incident(id: string) {
    return incidents.readStoredIncident(this.#db, id);
  }

  async saveIncident(incident: Incident): Promise<void> {
    await this.#asLeader((tx) => incidents.saveIncident(tx, incident));
  }

  forgetIncidents(before: number) {
    return forgetEnded(this.#forgetting, 'incidents', before);
  }

  loadMonitoring(cluster: string) {
    return monitoring.loadMonitoring(this.#db, cluster);
  }

  async saveMonitoring(cluster: string, stored: StoredMonitoring): Promise<void> {
    const row = await monitoring.toMonitoringRow(cluster, stored);
    await this.#gate.asMonitor((tx) => monitoring.saveMonitoring(tx, row));
  }

  async markNewsTaken(cluster: string): Promise<void> {
    await this.#gate.asMonitor((tx) => monitoring.markNewsTaken(tx, cluster));
  }

  queueWebhook(hint: QueuedWebhook, limit: number) {
    return monitoring.queueWebhook(this.#db, hint, limit);
  }

  nextWebhook() {
    return monitoring.nextWebhook(this.#db);
  }

  async forgetWebhook(key: string): Promise<void> {
    await this.#asLeader((tx) => monitoring.forgetWebhook(tx, key));
  }

  setting(name: string) {
    return settings.readSetting(this.#db, name);
  }

  saveSetting(name: string, value: string) {
    return settings.saveSetting(this.#db, name, value);
  }

  forgetSetting(name: string) {
    return settings.forgetSetting(this.#db, name);
  }

  async ping(): Promise<boolean> {
    await sql`select 1`.execute(this.#db);
    return true;
  }

  async close(): Promise<void> {
    await this.#gate.close();
    this.#onClosed();
  }
}
