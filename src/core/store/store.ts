import type { IncidentStore } from '../alerts/incident.ts';
import type { MonitoringStore } from '../alerts/news.ts';
import type { Card } from '../chat/card.ts';
import type { ChatPlace, Platform, PostedMessage } from '../chat/chat.ts';
import type { AuditEntry, RequestRecord, RequestState, StepRecord, Vote } from '../plans/request.ts';
import type { AuditActor, AuditFilter, AuditHead } from './audit-chain.ts';
import type { KeptRecord } from './kept-records.ts';
import type { BotMembership, JoinOptions, LetterStore } from './spread.ts';

/**
 * The bot's database. Every method is one transaction, and audit entries go into the same transaction as the change
 * that they describe. Methods marked (leader) throw {@link LostLead} if another process has taken the lead.
 */
export interface Store extends IncidentStore, MonitoringStore {
  readonly kind: 'sqlite' | 'postgres';
  /**
   * Makes this process the one that runs things, or returns false if another one is. `onLost` is called once if its
   * PostgreSQL session, which is its proof of life, ends. With SQLite, a second process on the same file is refused for
   * as long as the first lives.
   */
  lead(onLost: (why: string) => void): Promise<boolean>;
  /** Whether taking the lead would give the store a format that the release which wrote it refuses. */
  needsMigration(): Promise<boolean>;
  /**
   * Joins the bots that share the clusters, after which `lead` chooses among those. It needs PostgreSQL. It returns
   * undefined while a process leads that has not joined, and no such process gets the lead while one that has joined
   * lives.
   */
  join(options: JoinOptions): Promise<BotMembership<Store> | undefined>;
  readonly letters: LetterStore;

  /** Returns true the first time that a delivery id is seen, and false for every repeat. */
  firstSeen(delivery: string, at: number): Promise<boolean>;
  /** Forgets deliveries seen before `at`. */
  forgetDeliveries(at: number): Promise<void>;

  audit(entries: readonly NewAuditEntry[]): Promise<void>;
  auditOf(id: string): Promise<readonly AuditEntry[]>;
  /** Returns the records that follow number `after`, in order. */
  auditFrom(after: number, limit: number): Promise<readonly AuditEntry[]>;
  /** The newest record comes first. */
  searchAudit(filter: AuditFilter): Promise<readonly AuditEntry[]>;
  auditActors(): Promise<readonly AuditActor[]>;
  auditHead(): Promise<AuditHead>;
  /** Records which key seals the audit from now on, if the key has changed. */
  beginSealing(at: number): Promise<void>;

  /**
   * Stores a request with its reservations and buttons. It returns `taken` if another request holds one of the
   * reservations. The request named in `replaces` becomes superseded in the same transaction.
   */
  createRequest(request: NewRequest): Promise<{ readonly taken?: { readonly slot: string; readonly by: string } }>;
  request(id: string): Promise<RequestRecord | undefined>;
  /** The newest request comes first. */
  requests(filter: RequestFilter): Promise<readonly RequestRecord[]>;
  /** Deletes the requests that ended before `at`, with their steps, votes, buttons and messages. The audit stays. */
  forgetRequests(at: number): Promise<void>;
  button(ref: string): Promise<RequestButton | undefined>;
  reserved(cluster: string, except?: string): Promise<ReadonlySet<string>>;

  /**
   * Stores one vote for each person, kind and fingerprint. It returns false if the vote was there already or the
   * request has ended. A vote with a second factor replaces one without.
   */
  vote(request: string, vote: Vote, audit: readonly NewAuditEntry[], extras?: VoteExtras): Promise<boolean>;
  /**
   * Counts an attempt at a second factor before the code is checked, so that guesses sent all at once count too. A
   * right code resets the count.
   * - `locked`: the code must not be checked before this time.
   * - `last`: if this code is wrong too, the account is locked until this time.
   */
  countCodeAttempt(by: CodeSender, at: number): Promise<{ readonly locked: number } | { readonly last?: number }>;
  /** Resets the count after a new enrolment. */
  forgetCodeAttempts(person: string): Promise<void>;
  /**
   * Changes the state if it is one of `from`, and otherwise returns false. A final state releases reservations and
   * locks.
   */
  changeRequestState(
    request: string,
    from: readonly RequestState[],
    to: RequestState,
    patch: RequestPatch,
    audit: readonly NewAuditEntry[],
  ): Promise<boolean>;

  /**
   * (leader) Takes the plan's locks for a request that is approved or under way, and none for any other. If another
   * request holds one of them, it returns that request's id. The requests in `from` lose their locks to this one, and
   * never get them back.
   */
  lock(request: string, locks: readonly string[], from?: readonly string[]): Promise<string | undefined>;
  /** (leader) Gives back those of the locks that the request holds. */
  unlock(request: string, locks: readonly string[]): Promise<void>;
  /** The id of a request other than `except` that holds one of the locks. */
  lockHolder(locks: readonly string[], except: string): Promise<string | undefined>;
  lostLocks(request: string): Promise<readonly string[]>;
  steps(request: string): Promise<readonly StoredStep[]>;
  hasTask(upid: string): Promise<boolean>;
  /** By UPID, the id of the request with a step that started that task. */
  requestsOfTasks(upids: readonly string[]): Promise<ReadonlyMap<string, string>>;
  /** (leader) Replaces the whole row of a step. */
  writeStep(step: StoredStep, audit: readonly NewAuditEntry[]): Promise<void>;
  /** If the request is not running, it does nothing and returns false. */
  askToStop(request: string, audit: readonly NewAuditEntry[]): Promise<boolean>;
  stopAsked(request: string): Promise<boolean>;

  /** Queues `card` as the content of a message. A newer card replaces an older one. */
  queueMessage(message: Pick<OutboxMessage, 'key' | 'place' | 'card' | 'at'>): Promise<void>;
  /** The messages whose latest card has not been delivered. */
  undelivered(): Promise<readonly OutboxMessage[]>;
  message(key: string): Promise<OutboxMessage | undefined>;
  /** The messages whose keys begin with `prefix`. */
  messagesUnder(prefix: string): Promise<readonly OutboxMessage[]>;
  /** Of the messages that were posted on a platform, the one that was queued last. */
  lastPosted(platform: Platform): Promise<PostedMessage | undefined>;
  /** The messages that were queued before `before` and have never been posted, oldest first. They are still retried. */
  deadLetters(before: number, limit: number): Promise<readonly OutboxMessage[]>;
  /** It is called before the first attempt to post. From then on the message may exist on the platform. */
  markSending(key: string): Promise<void>;
  /** `version` is the one that was read before sending, so that a newer card stays undelivered. */
  markDelivered(key: string, posted: PostedMessage, version: number): Promise<void>;

  /** All that runs ever wrote onto a shelf, oldest first. A removal has the value null. */
  recordHistory(shelf: string): Promise<readonly KeptRecord[]>;
  keptRecords(shelf: string): Promise<readonly KeptRecord[]>;
  keptRecord(shelf: string, key: string): Promise<KeptRecord | undefined>;
  /** (leader) Replaces a record, or removes it if its value is null. */
  writeRecord(entry: KeptRecord, audit: readonly NewAuditEntry[]): Promise<void>;

  /** Stores the commands behind the buttons of notices. Saving the same ref again changes nothing. */
  saveOffers(offers: readonly StoredOffer[]): Promise<void>;
  offer(ref: string): Promise<StoredOffer | undefined>;
  /** It replaces what was saved under the same id. Details are forgotten with the requests of their age. */
  saveDetails(details: StoredDetails, at: number): Promise<void>;
  details(id: string): Promise<StoredDetails | undefined>;

  /**
   * Moves a schedule's next time from `due` to `next`, and returns whether it was still `due`. For a schedule that was
   * never seen, it stores `next` and returns false.
   */
  advanceSchedule(schedule: string, due: number, next: number): Promise<boolean>;
  /** It returns undefined for a schedule that was never seen. */
  scheduleDueAt(schedule: string): Promise<number | undefined>;

  /** The counts that the bot publishes as metrics. */
  counts(): Promise<StoreCounts>;

  setting(name: string): Promise<string | undefined>;
  saveSetting(name: string, value: string): Promise<void>;
  forgetSetting(name: string): Promise<void>;
  /** Makes a round trip to the database. If that does not work, it returns false or throws. */
  ping(): Promise<boolean>;
  close(): Promise<void>;
}

export interface StoreCounts {
  readonly requests: readonly {
    readonly cluster: string;
    readonly command: string;
    readonly state: RequestState;
    readonly count: number;
  }[];
  readonly votes: readonly { readonly kind: string; readonly count: number }[];
  /** The number of messages whose latest card has not been delivered. */
  readonly backlog: number;
  /** Since when the oldest message that was never posted has waited, in epoch milliseconds. */
  readonly waitingSince?: number;
}

export interface RequestFilter {
  readonly states?: readonly RequestState[];
  readonly cluster?: string;
  /** The id of a person. */
  readonly requester?: string;
  /** Only requests created at this time or later match. It is in epoch milliseconds. */
  readonly since?: number;
  /** Only requests that ended at this time or later match, and the last to end comes first. */
  readonly endedSince?: number;
  /** Leaves out the approved requests whose set time is later than this. */
  readonly dueBy?: number;
  /** Only requests of these commands match, so that others do not use up the limit. */
  readonly commands?: readonly string[];
  /** Without it, all open requests are listed, but only 100 where ended ones match too. */
  readonly limit?: number;
}

/** `isCut` says that the search gave up before it had as many rows as were asked for: older ones may match too. */
export type FoundRows<T> = readonly T[] & { readonly isCut?: true };

export class LostLead extends Error {
  override readonly name = 'LostLead';
}

export type NewAuditEntry = Pick<AuditEntry, 'at' | 'id' | 'kind' | 'who' | 'body'>;

export interface NewRequest {
  readonly record: RequestRecord;
  readonly buttons: readonly RequestButton[];
  readonly replaces?: string;
  readonly audit: readonly NewAuditEntry[];
}

export type ButtonVerb = 'approve' | 'deny' | 'confirm' | 'withdraw' | 'stop' | 'break-glass' | 'review';

export interface RequestButton {
  readonly ref: string;
  readonly request: string;
  readonly verb: ButtonVerb;
  /** The plan under which the button was shown. A click on the button of an older plan does nothing. */
  readonly fingerprint: string;
}

export interface VoteExtras {
  /** The vote ends the request in the same transaction, so that no approval can come in between. */
  readonly denied?: RequestPatch;
  /**
   * The code of a second factor, which is used up in the same transaction. The vote throws Failed if the code was used
   * before, or is older than one that was.
   */
  readonly code?: CodeSender & { readonly step: number };
}

/**
 * Who typed a code. Attempts are counted for each account (`slack:U0123456789`), so that nobody can lock out another
 * person, or lock a person out of their other accounts.
 */
export interface CodeSender {
  readonly person: string;
  readonly account: string;
}

export interface RequestPatch {
  readonly note?: string;
  readonly approvedAt?: number;
  readonly startedAt?: number;
  readonly endedAt?: number;
  readonly left?: readonly string[];
  /** These names are reserved with it. If another request has one, nothing changes. */
  readonly reserves?: readonly string[];
  /** All votes of these people are deleted in the same transaction. */
  readonly dropVotes?: readonly string[];
}

/** A step of a run, or one undo call, which is named `undo:<step>:<n>`. */
export interface StoredStep extends StepRecord {
  readonly request: string;
  readonly n: number;
  readonly ours: boolean;
}

/** A message in the outbox, with the card that it is meant to show. */
export interface OutboxMessage {
  readonly key: string;
  readonly place: ChatPlace;
  readonly card: Card;
  readonly version: number;
  readonly posted?: PostedMessage;
  /** An attempt to post it was begun, and its answer was never seen. */
  readonly perhaps: boolean;
  /** The version that was delivered last, or 0 before the first. */
  readonly shows: number;
  /** When it was first queued, in epoch milliseconds. */
  readonly at: number;
}

/** The command behind a button of a notice. */
export interface StoredOffer {
  readonly ref: string;
  readonly notice: string;
  readonly cluster: string;
  readonly command: string;
  readonly options: Readonly<Record<string, string>>;
  readonly at: number;
}

/** Why the store cannot be used, and what to do about it. */
export interface StoreFault {
  readonly why: string;
  readonly next: string;
}

/** Who has been shown a card: the readers of a channel, the account that asked for it, or both. */
export interface CardReaders {
  readonly platform: Platform;
  readonly channel?: string;
  readonly account?: string;
}

export interface StoredDetails extends Required<Pick<Card, 'title' | 'details' | 'actions'>> {
  readonly id: string;
  /** The reference of the newest button that leads here. */
  readonly ref: string;
  readonly readers: CardReaders;
}
