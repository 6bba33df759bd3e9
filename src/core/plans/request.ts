import type { Actor, ChatPlace, PostedMessage } from '../chat/chat.ts';
import type { Json, Plan } from './plan.ts';

/**
 * The states that need explaining are these.
 * - `waiting`: the plan is shown, and an approval or something else is missing.
 * - `approved`: nothing is missing, and a run will start within five minutes, or at the plan's set time.
 * - `in-doubt`: the effect of a step is unknown, and a person must check.
 * - `failed`: a step failed, and the finished steps were undone or are named as still there.
 * - `superseded`: the cluster has changed, and a new card was made.
 */
export type RequestState =
  | 'waiting'
  | 'approved'
  | 'running'
  | 'undoing'
  | 'done'
  | 'failed'
  | 'in-doubt'
  | 'denied'
  | 'withdrawn'
  | 'expired'
  | 'superseded';

type States = readonly RequestState[];

/** No step has run, so the request can still be withdrawn. */
export const NOT_STARTED_STATES: States = ['waiting', 'approved'];
/** Its steps are being run or undone. */
export const RUNNING_STATES: States = ['running', 'undoing'];
/** The runner has work to do for it. */
export const RUNNABLE_STATES: States = ['approved', ...RUNNING_STATES];
/** It has begun and holds its locks. One whose result is unknown does so until somebody closes it. */
export const LOCK_HOLDING_STATES: States = [...RUNNING_STATES, 'in-doubt'];
/** It holds its locks, or will take them without another vote. */
export const APPROVED_OPEN_STATES: States = ['approved', ...LOCK_HOLDING_STATES];
/** Its plan may still be carried out. */
export const PENDING_STATES: States = [...NOT_STARTED_STATES, 'running'];
/** Something may still happen. All other states are final. */
export const OPEN_REQUEST_STATES: States = [...NOT_STARTED_STATES, ...LOCK_HOLDING_STATES];

export const REQUEST_STATE_LABELS: Readonly<Record<RequestState, string>> = {
  waiting: 'waiting for approval',
  approved: 'approved, not started yet',
  running: 'running',
  undoing: 'being undone',
  done: 'done',
  failed: 'failed',
  'in-doubt': 'ended, result UNKNOWN',
  denied: 'denied',
  withdrawn: 'cancelled',
  expired: 'expired',
  superseded: 'outdated, a newer plan replaces it',
};

/** The audit records of a run have this as `stoppedBy`, where it or one of its steps did not go on. */
export type StoppedBy = 'person' | 'check' | 'time';

export type RequestStanding = Pick<RequestRecord, 'state' | 'left'>;

/** The store has no state for a request that a start has closed. One that has really expired leaves nothing to check. */
export const isClosedAsUnknown = ({ state, left }: RequestStanding): boolean => state === 'expired' && left.length > 0;

export const CLOSED_AS_UNKNOWN = 'closed, result unknown';

/** Describes a state in words that can follow "the request is". */
export const describeRequestState = (request: RequestStanding): string =>
  isClosedAsUnknown(request) ? CLOSED_AS_UNKNOWN : REQUEST_STATE_LABELS[request.state];

/** A request to change a cluster. Its run and all its audit records have the same id. Times are epoch milliseconds. */
export interface RequestRecord {
  readonly id: string;
  readonly state: RequestState;
  readonly cluster: string;
  readonly command: string;
  readonly action: string;
  readonly risk: string;
  /** The options as text, so that they can be typed again. */
  readonly options: Readonly<Record<string, string>>;
  /** The id of the person who asked. `actor` is the account that they used. */
  readonly requester: string;
  readonly actor: Actor;
  readonly place: ChatPlace;
  readonly posted?: PostedMessage;
  readonly plan: Plan;
  readonly fingerprint: string;
  readonly votes: readonly Vote[];
  readonly createdAt: number;
  /** It must be approved before this, which is never after its set time. */
  readonly expiresAt: number;
  /** When its approval takes effect: at its set time if it has one, and otherwise at once. */
  readonly approvedAt?: number;
  readonly startedAt?: number;
  readonly endedAt?: number;
  /** It says in words what is still there after a failure, and how to remove it. */
  readonly left: readonly string[];
  /** One line that says why it ended, or what it waits for. */
  readonly note: string;
}

/** A person's vote on a request. Votes count once for each person, and only for their fingerprint. */
export interface Vote {
  readonly person: string;
  /**
   * Besides approvals and denials there are these.
   * - `confirm`: the requester's own go-ahead.
   * - `proof`: the requester has shown that a key of the account that they link is theirs.
   * - `break-glass`: an emergency override, which replaces the missing approvals.
   */
  readonly kind: 'approve' | 'deny' | 'confirm' | 'proof' | 'break-glass';
  readonly actor: Actor;
  /** Where the vote was cast. Policies may be asked about that again before the run. */
  readonly place: ChatPlace;
  /** The roles that the person held when they voted. They are looked up again before the run. */
  readonly roles: readonly string[];
  readonly fingerprint: string;
  /** The requester typed the guest's name or vmid. */
  readonly typed: boolean;
  /** The vote was given with a second factor. */
  readonly factor: boolean;
  readonly reason?: string;
  readonly at: number;
}

/** The reason that the requester gave when they confirmed, or else with the command. It is empty if they gave none. */
export function requesterReason({
  options,
  requester,
  votes,
}: Pick<RequestRecord, 'options' | 'requester' | 'votes'>): string {
  const ownVote = votes.findLast((vote) => vote.person === requester && vote.kind !== 'deny' && vote.reason);
  return ownVote?.reason ?? options['reason'] ?? '';
}

/** How a guest was seen when the run that was to overwrite it ended early. With `another`, its number has a new owner. */
export type GuestAtEnd = 'running' | 'stopped' | 'locked' | 'no-disks' | 'gone' | 'another';

export interface RunRecord {
  readonly id: string;
  readonly state: RequestState;
  readonly steps: readonly StepRecord[];
  /** It says in words what is still there after a failure, and how to remove it. */
  readonly left: readonly string[];
  /** When the last needed vote came, or the set time. Time limits begin then. */
  readonly approvedAt?: number;
  readonly startedAt?: number;
  readonly endedAt?: number;
  /** The command that ends this run's result has run since. */
  readonly over?: true;
  /** A removal ran as approved, although its last check found more access. */
  readonly isOutgrown?: boolean;
  /** It is undefined if the guest could not be read. */
  readonly guestAtEnd?: GuestAtEnd | undefined;
  /** The time zone of its cluster, in which its result states times. */
  readonly zone?: string;
  /** The account with which admins log in to the nodes of its cluster. By default it is root. */
  readonly adminLogin?: string | undefined;
}

/**
 * How far a step has got.
 * - `pending`: it has not begun.
 * - `intent`: its call is about to be made, or is being made.
 * - `done`: its effect is known, and is this run's doing.
 * - `failed`: it had no effect, or Proxmox has undone it.
 * - `in-doubt`: its result is unknown.
 * - `undone`: its effect was undone.
 * - `undo-failed`: its effect is still there.
 */
export type StepState = 'pending' | 'intent' | 'done' | 'failed' | 'in-doubt' | 'undone' | 'undo-failed';

export interface StepRecord {
  readonly name: string;
  readonly says: string;
  readonly state: StepState;
  readonly upid?: string;
  readonly startedAt?: number;
  readonly endedAt?: number;
  /** What Proxmox, a node or a probe said. It is only shown, and nothing is decided by it. */
  readonly note: string;
  /** What went wrong although the step has worked, line by line. */
  readonly warnings?: readonly string[];
  /** The small facts that the call returned for the result card. */
  readonly result?: Json;
  /** How many times the call was sent. */
  readonly sent: number;
  /** Its effect is known to be this run's doing. A step that failed has this if its call was accepted. */
  readonly ours?: boolean;
}

/** Each warning is marked as in the logs of Proxmox. */
export const noteWithWarnings = ({ note, warnings = [] }: Pick<StepRecord, 'note' | 'warnings'>): string =>
  [note, ...warnings.map((line) => `WARN: ${line}`)].join('\n');

/** One record of the audit chain. `hash` covers every field except the seal, and so covers the previous record too. */
export interface AuditEntry {
  readonly seq: number;
  readonly at: number;
  /** The id of the request, or of the delivery if that never became a request. */
  readonly id: string;
  /**
   * What happened: `request`, `refused`, `plan`, `verdict`, `vote`, `approved`, `replan`, `run`, `intent`, `result`,
   * `undo`, `outcome`, `read` …
   */
  readonly kind: string;
  /** The id of a person, `bot`, or `<platform>:<id>`. */
  readonly who: string;
  readonly body: { readonly [key: string]: unknown };
  readonly previous: string;
  readonly hash: string;
  /**
   * It is made with a key that is not in the store (audit-chain.ts). Records from before there was a key have an empty
   * one.
   */
  readonly seal: string;
}
