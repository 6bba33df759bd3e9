import { type ChangeKind, isGuestChange } from '../core/changes/change.ts';
import { onlyEndsAccess } from '../core/changes/checked-plan.ts';
import { type PlanPart, partOfStep, partsOfPlan } from '../core/changes/parts.ts';
import { changesOfPlan } from '../core/changes/step-changes.ts';
import {
  allBackupJobsLock,
  guestAccessLock,
  guestLock,
  isGuestLock,
  isNodeBackupLock,
  isNodeLock,
  nodeLock,
} from '../core/plans/lock-names.ts';
import { awaitsLastBackup, currentPart, isNodeMaintenance } from '../core/plans/locks.ts';
import { busyMembers, currentMember, membersOfPlan } from '../core/plans/members.ts';
import type { Plan } from '../core/plans/plan.ts';
import { LOCK_HOLDING_STATES, type RequestRecord, type StepRecord } from '../core/plans/request.ts';
import type { Store } from '../core/store/store.ts';
import { isUrgent, knownChanges, passesWorkInPlace, requestsSharingLocks, worksInPlace } from './queue.ts';

/**
 * A plan names all its locks. Its run holds those of guests and nodes only for the part that works on them, and the
 * others from start to end. No run waits while it holds a guest or a node, so two cannot wait for each other.
 *
 * Node maintenance stores no lock of a guest or node at all. Its journal shows which part is under way, and other runs
 * keep off that part unless they are urgent. In turn, each of its steps waits for whoever has the lock.
 */
export class RunLocks {
  readonly #store: Store;
  readonly #request: RequestRecord;
  readonly #parts: readonly PlanPart[];
  readonly #all: readonly string[];
  readonly #lasting: readonly string[];
  #heldPart: PlanPart | undefined;

  constructor(store: Store, request: RequestRecord) {
    this.#store = store;
    this.#request = request;
    this.#parts = lockingParts(request);
    this.#all = allLocks(request.plan);
    const passing = this.#parts.length === 0 ? [] : passingLocks(request.plan);
    this.#lasting = this.#all.filter((lock) => !passing.includes(lock));
  }

  /**
   * Takes what the run needs to begin or to be resumed, also from the runs in `overtaken`. Resolves the id of a run that
   * is in its way.
   */
  async takeToBegin(overtaken: readonly string[] = []): Promise<string | undefined> {
    const { id, plan, state } = this.#request;
    if (state !== 'approved') return this.#lock(this.#lasting, []);
    const [first] = this.#parts;
    const ofPart = first && !triesEveryGuest(plan) ? this.#locksOfPart(first) : [];
    if (!isNodeMaintenance(plan)) return this.#take([...this.#lasting, ...ofPart], overtaken);
    const holder = await this.#store.lockHolder(ofPart, id);
    if (holder === undefined) return this.#store.lock(id, this.#lasting);
    await this.#store.unlock(id, this.#lasting);
    return holder;
  }

  /** Gives back all that {@link takeToBegin} took, for a run that does not begin yet. */
  release(): Promise<void> {
    return this.#store.unlock(this.#request.id, [...this.#lasting, ...this.#request.plan.locks]);
  }

  /** Gives back what the part of step `n` does not need. Resolves whether that is another part than before. */
  async releaseBefore(n: number): Promise<boolean> {
    const { plan } = this.#request;
    const part = partOfStep(this.#parts, n);
    if (!part || part === this.#heldPart) return false;
    this.#heldPart = part;
    const kept = isNodeMaintenance(plan) ? [] : this.#locksOfPart(part);
    await this.#releaseAllBut([...this.#lasting, ...kept]);
    return true;
  }

  /** Once a last backup is made, its node is free for other backups. Resolves whether this has freed it. */
  async releaseAfterLastBackup(n: number): Promise<boolean> {
    const { id, plan } = this.#request;
    if (n === 0 || !awaitsLastBackup(plan)) return false;
    await this.#store.unlock(id, plan.locks.filter(isNodeBackupLock));
    return true;
  }

  /** An unknown result holds up other changes only for the guests that it is about. */
  async keepForUnknown(rows: readonly StepRecord[]): Promise<void> {
    const { id, plan } = this.#request;
    if (!plan.members) return;
    const ofMembers = busyMembers(plan, rows).map((member) => allLocks(member.plan));
    await this.#releaseAllBut(ofMembers.flat());
    // Such a run has given the locks back to go on. Whoever has taken one since then keeps it.
    if (triesEveryGuest(plan)) for (const locks of ofMembers) await this.#store.lock(id, locks);
  }

  async #releaseAllBut(kept: readonly string[]): Promise<void> {
    const others = this.#all.filter((lock) => !kept.includes(lock));
    await this.#store.unlock(this.#request.id, others);
  }

  #locksOfPart(part: PlanPart): readonly string[] {
    const { plan } = this.#request;
    const member = plan.members && membersOfPlan(plan).find(({ first }) => first === part.first);
    return member ? allLocks(member.plan).filter((lock) => !this.#lasting.includes(lock)) : locksOfSteps(plan, part);
  }

  /** Takes what step `n` needs. Resolves the id of a run that is in its way. */
  async takeForStep(n: number): Promise<string | undefined> {
    const { id, plan } = this.#request;
    const part = partOfStep(this.#parts, n);
    if (!part) return undefined;
    if (!isNodeMaintenance(plan)) return this.#take(this.#locksOfPart(part), []);
    return this.#store.lockHolder(locksOfSteps(plan, { node: part.node, steps: plan.steps.slice(n, n + 1) }), id);
  }

  async #take(locks: readonly string[], overtaken: readonly string[]): Promise<string | undefined> {
    const { id } = this.#request;
    const begun = await this.#store.requests({ states: LOCK_HOLDING_STATES });
    const maintenances = requestsSharingLocks(this.#request, begun).filter(({ plan }) => isNodeMaintenance(plan));
    // Up to 0.3.0 they stored all their locks.
    for (const other of maintenances) await this.#store.unlock(other.id, locks.filter(isOfGuestOrNode));
    // The lock comes first, so that a maintenance which reaches the guest right now sees it.
    const holder = (await this.#lock(locks, overtaken)) ?? (await this.#findAtWork(maintenances, locks));
    if (holder !== undefined) await this.#store.unlock(id, locks);
    return holder;
  }

  /** The end of access or of replication does without the lock of a guest that a backup or the like holds. */
  async #lock(locks: readonly string[], overtaken: readonly string[]): Promise<string | undefined> {
    const holderId = await this.#store.lock(this.#request.id, locks, overtaken);
    if (holderId === undefined || !passesWorkInPlace(this.#request)) return holderId;
    const holder = await this.#store.request(holderId);
    const vmid = holder && currentMember(holder.plan, await this.#store.steps(holderId)).plan.target.vmid;
    if (!holder || vmid === undefined || !worksInPlace(holder)) return holderId;
    const rest = locks.filter((lock) => lock !== guestLock(holder.cluster, vmid));
    return rest.length < locks.length ? this.#lock(rest, overtaken) : holderId;
  }

  async #findAtWork(maintenances: readonly RequestRecord[], locks: readonly string[]): Promise<string | undefined> {
    if (isUrgent(this.#request)) return undefined;
    for (const { id, plan } of maintenances) {
      if (knownChanges({ plan }).length === 0) return id;
      const part = currentPart(plan, await this.#store.steps(id));
      if (part && locksOfSteps(plan, part).some((lock) => locks.includes(lock))) return id;
    }
    return undefined;
  }
}

const isOfGuestOrNode = (lock: string): boolean => isGuestLock(lock) || isNodeLock(lock);

/** Root of one container must not be able to keep somebody's access to the other guests of a request, by breaking it. */
export const triesEveryGuest = (plan: Plan): boolean =>
  plan.members !== undefined && onlyEndsAccess(knownChanges({ plan }));

const allLocks = (plan: Plan): readonly string[] => [...plan.locks, ...impliedLocks(plan)];

/** The locks that a run in parts holds only for a part. What all guests of a joint plan need, such as their person, lasts. */
function passingLocks(plan: Plan): readonly string[] {
  if (triesEveryGuest(plan)) return allLocks(plan);
  // A recovery holds all: only as it begins can it take locks from runs that hang on the failed node.
  if (knownChanges({ plan }).some(({ kind }) => kind === 'recover')) return [];
  return plan.locks.filter((lock) => isOfGuestOrNode(lock) || plan.members?.some(({ locks }) => !locks.includes(lock)));
}

/** The list is empty for a run that holds everything to its end: it has one part, or a failure undoes earlier parts. */
function lockingParts({ plan }: RequestRecord): readonly PlanPart[] {
  if (knownChanges({ plan }).length === 0) return [];
  const parts = partsOfPlan(plan);
  if (isNodeMaintenance(plan) || plan.members) return parts;
  const isUndoneAsWhole = plan.steps.some(({ alone, undo = [] }) => !alone && undo.length > 0);
  return parts.length === 1 || isUndoneAsWhole ? [] : parts;
}

function locksOfSteps({ cluster, locks }: Plan, { node, steps }: Pick<PlanPart, 'node' | 'steps'>): readonly string[] {
  const changes = changesOfPlan({ steps }).filter(isGuestChange);
  const touched = new Set<string>(changes.map((change) => guestLock(change.cluster ?? cluster, change.vmid)));
  if (node !== undefined) touched.add(nodeLock(cluster, node));
  return locks.filter((lock) => touched.has(lock));
}

const BACKUP_JOB_CHANGES: readonly ChangeKind[] = ['remove-backup-job', 'set-retention', 'set-backup-schedule'];

/** These follow from what a plan changes, so no command can forget them, and stored plans have them too. */
function impliedLocks(plan: Plan): readonly string[] {
  const { cluster } = plan;
  const locks = knownChanges({ plan }).flatMap((change) => {
    // What a change of one job means for a guest depends on its other jobs.
    if (BACKUP_JOB_CHANGES.includes(change.kind)) return [allBackupJobsLock(cluster)];
    // A step writes all keys as they were planned. It would bring back those that another run has removed since.
    return change.kind === 'access' ? [guestAccessLock(change.cluster ?? cluster, change.vmid)] : [];
  });
  return [...new Set(locks)];
}
