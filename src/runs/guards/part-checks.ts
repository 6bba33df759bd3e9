import { MINUTE, toMs } from '../../core/basics/time-units.ts';
import { isGuestChange } from '../../core/changes/change.ts';
import { onlyEndsAccess } from '../../core/changes/checked-plan.ts';
import { isBookkeeping, type PlanPart, partOfStep, partsOfPlan } from '../../core/changes/parts.ts';
import { changesOfPlan, changesOfStep } from '../../core/changes/step-changes.ts';
import { hasElapsed } from '../../core/clock.ts';
import { type Failure, failure, type PlainFailure, plainFailure } from '../../core/failure.ts';
import { hasMissedSetTime, lastTurnOf } from '../../core/plans/due.ts';
import { endsTemporaryStep, type PlannedStep } from '../../core/plans/plan.ts';
import { formatSetTime } from '../../core/plans/set-time.ts';
import { lostClusterOf } from '../../core/recovery/lost-cluster.ts';
import { KeyedQueue } from '../../core/waiting/keyed-queue.ts';
import { throwIfInterrupted } from '../abort-signal.ts';
import { isJointRecovery } from '../queue.ts';
import type { RunContext, RunJournal } from '../steps/journal.ts';

/** With `again`, time has passed and nothing is decided. With `refused`, only this step is left out. */
export type PartVerdict =
  | { readonly kind: 'go' | 'again'; readonly note?: string }
  | { readonly kind: 'refused' | 'stop'; readonly note: string; readonly by?: 'check' };

const PAUSE_MS = 5000;
/** The lists of Proxmox are up to ten seconds old, and may still show what the run's last step has ended. */
const LOOKS_AT_REFUSAL = 3;
/** An installation restarts the API, and a node that has just booted answers slowly. */
const LOOKS_AT_UNREADABLE = 12;
/** Each check reads the cluster anew. So for every so many steps of a plan, it takes one more guest along. */
const STEPS_PER_EXTRA_GUEST = 40;
const CHECK_HOLDS_MS = toMs(MINUTE);

const NOT_CHECKED = failure('unavailable', { what: '', why: 'the leading bot did not check it', next: '' });

/**
 * Has the checks and policies asked again before each part of a run, and before each further guest in it. What is due
 * follows from the journal, so a restart of the bot leaves no check out.
 */
export class PartChecks {
  readonly #context: RunContext;
  readonly #journal: RunJournal;
  readonly #parts: readonly PlanPart[];
  /** Steps that run beside each other ask in turn, so that none begins while their part may still be refused. */
  readonly #queue = new KeyedQueue();
  readonly #passedAt = new Map<number, number>();
  readonly #openedParts = new Set<PlanPart>();
  readonly #waits = new Map<number, { readonly since: number; readonly looks: number }>();
  #stop: PartVerdict | undefined;

  constructor(context: RunContext, journal: RunJournal) {
    const { plan } = context.request;
    this.#context = context;
    this.#journal = journal;
    this.#parts = plan.target.vmid === undefined ? partsOfPlan(plan) : [];
    // The whole plan was checked right before the run, apart from the restores of a recovery.
    if (!plan.steps[0]?.gate && plan.members?.[0]?.recovery?.source !== 'backup')
      this.#passedAt.set(0, context.parts.clock.now());
  }

  async before(n: number, step: PlannedStep): Promise<PartVerdict> {
    const part = partOfStep(this.#parts, n);
    if (!part) return { kind: 'go' };
    const { parts, signal } = this.#context;
    const verdict = await this.#queue.run('check', async () => this.#stop ?? this.#decide(n, step, part));
    if (verdict.kind === 'again') await parts.clock.wait(PAUSE_MS, signal);
    throwIfInterrupted(signal);
    return verdict;
  }

  /** A set time bounds the first call of a run, and the first of each later turn. What was begun is finished. */
  whyTooLate(n: number): string | undefined {
    const { parts, request } = this.#context;
    const lastTurn = hasMissedSetTime(request.plan, parts.clock.now()) && lastTurnOf(request.plan);
    if (!lastTurn) return undefined;
    if (!this.#journal.stepRows.some((row) => row.n !== n && row.sent > 0))
      return 'it could not start within 15 min of its time';
    const part = partOfStep(this.#parts, n);
    if (parts.clock.now() <= lastTurn.epochMs || !part || part.kind === 'restart') return undefined;
    const onlyFinishesPart = this.#hasBegun(part) && n > part.first && guestsOf(request.plan.steps[n]!) === '';
    if (onlyFinishesPart || this.#stepsOfTurn(n, part).length === 0) return undefined;
    return `the approved time ended on ${formatSetTime(lastTurn)}, so nothing more was begun`;
  }

  /** A call that was lost, or has waited for a backup, begins its turn only when it is sent again. */
  async objectionToRepeat(n: number): Promise<string | undefined> {
    const part = partOfStep(this.#parts, n);
    const steps = part ? this.#stepsOfTurn(n, part) : [];
    const hasWaited = hasElapsed(CHECK_HOLDS_MS, this.#journal.row(n)?.startedAt ?? 0, this.#context.parts.clock.now());
    const refusal = hasWaited && steps.length > 0 ? await this.#ask(steps) : undefined;
    return refusal?.kind === 'forbidden' ? refusal.why : this.whyTooLate(n);
  }

  async #decide(n: number, step: PlannedStep, part: PlanPart): Promise<PartVerdict> {
    const { parts, request } = this.#context;
    const refusal = await this.#findRefusal(n, part);
    if (!refusal) {
      this.#openedParts.add(part);
      return { kind: 'go' };
    }
    const why = [refusal.what, refusal.why].filter(Boolean).join(': ');
    const isIndependent =
      !request.plan.members && step.alone && part.kind !== 'empty' && guestsOf(step) !== '' && !step.causes;
    // Among many guests, one that is refused must not hold up the others.
    if (!(isIndependent && part.kind === 'work') && this.#looksAgain(n, refusal)) {
      await parts.side.changed(request.id, `waiting: ${why}`);
      return { kind: 'again', note: refusal.why };
    }
    const note = [`stopped by a new check. ${why}`, refusal.next && `Next: ${refusal.next}`].filter(Boolean).join('\n');
    const goesOn = isJointRecovery(request) || lostClusterOf(request.plan) !== undefined;
    const sparesOthers = isIndependent || (goesOn && refusal.kind !== 'no-quorum');
    if (sparesOthers && refusal.kind !== 'forbidden') return { kind: 'refused', note, by: 'check' };
    this.#stop = { kind: 'stop', note, by: 'check' };
    return this.#stop;
  }

  async #findRefusal(n: number, part: PlanPart): Promise<PlainFailure | undefined> {
    const { clock } = this.#context.parts;
    const passedAt = this.#passedAt.get(n);
    if (passedAt !== undefined && !hasElapsed(CHECK_HOLDS_MS, passedAt, clock.now())) return undefined;
    // No guest is interrupted for a node that cannot be emptied.
    if (part.kind === 'empty' && !this.#hasBegun(part))
      return this.#ask(indicesOf(part).filter((index) => !this.#journal.hasBegun(index)));
    const own = this.#journal.hasBegun(n) ? [] : this.#stepsOfTurn(n, part);
    if (own.length === 0) return undefined;
    const together = [...new Set([...own, ...this.#stepsToTakeAlong(n, part)])].sort((a, b) => a - b);
    if (together.length === own.length || (await this.#ask(together))) return this.#ask(own);
    for (const index of together) this.#passedAt.set(index, clock.now());
    return undefined;
  }

  #hasBegun(part: PlanPart): boolean {
    return this.#openedParts.has(part) || indicesOf(part).some((n) => (this.#journal.row(n)?.sent ?? 0) > 0);
  }

  /** All that a part does to one guest is checked before the first of it, since half way is no safe point. */
  #stepsOfTurn(n: number, part: PlanPart): readonly number[] {
    const { plan } = this.#context.request;
    if (plan.members) return n === part.first && !onlyEndsAccess(changesOfPlan(part)) ? indicesOf(part) : [];
    const step = plan.steps[n];
    if (!step || endsTemporaryStep(plan, step) || onlyTakesNote(step)) return [];
    if (part.kind !== 'work') return [n];
    const guests = guestsOf(step);
    if (guests === '' && n > part.first) return [];
    const isOfSameGuests = (other: PlannedStep) => guests === '' || guestsOf(other) === guests;
    if (onlyEndsAccess(changesOfPlan({ steps: part.steps.filter(isOfSameGuests) }))) return [];
    const same = part.steps.flatMap((other, index) => (isOfSameGuests(other) ? part.first + index : []));
    if (same.some((index) => this.#journal.row(index)?.state === 'done')) return [];
    return same.filter((index) => index >= n);
  }

  #stepsToTakeAlong(n: number, { kind, node }: PlanPart): readonly number[] {
    const { plan } = this.#context.request;
    // Each guest of a joint plan is checked as its single request would be.
    const extra = plan.members ? 0 : Math.floor(plan.steps.length / STEPS_PER_EXTRA_GUEST);
    const steps: number[] = [];
    for (let next = n + 1; next <= n + extra; next += 1) {
      const part = partOfStep(this.#parts, next);
      if (part?.kind !== kind || part.node !== node) break;
      if (!this.#journal.hasBegun(next)) steps.push(...this.#stepsOfTurn(next, part));
    }
    return steps;
  }

  async #ask(steps: readonly number[]): Promise<PlainFailure | undefined> {
    const { parts, request, signal } = this.#context;
    const result = await parts.side.lastCheck(request, steps);
    throwIfInterrupted(signal);
    return result.go ? undefined : plainFailure(result.failure ?? NOT_CHECKED);
  }

  #looksAgain(n: number, { kind, passesWithin }: Failure): boolean {
    const now = this.#context.parts.clock.now();
    const { since = now, looks = 1 } = this.#waits.get(n) ?? {};
    this.#waits.set(n, { since, looks: passesWithin ? looks : looks + 1 });
    if (passesWithin) return now - since < toMs(passesWithin);
    if (kind === 'forbidden') return false;
    return looks < (kind === 'unavailable' || kind === 'no-quorum' ? LOOKS_AT_UNREADABLE : LOOKS_AT_REFUSAL);
  }
}

const indicesOf = ({ first, steps }: PlanPart): readonly number[] => steps.map((_, index) => first + index);

/** Returns the vmids that a step changes, as a text to compare. */
function guestsOf(step: PlannedStep): string {
  const changes = changesOfStep(step).filter(isGuestChange);
  return [...new Set(changes.map(({ vmid }) => vmid))].join();
}

/** What has happened is written down, whatever has changed since. */
const onlyTakesNote = (step: PlannedStep): boolean =>
  changesOfStep(step).every(
    (change) => isBookkeeping(change) || change.kind === 'node-emptied' || change.kind === 'node-returned',
  );
