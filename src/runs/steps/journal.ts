import { saveReadResults } from '../../core/backups/read-results.ts';
import { noteReplacedDisks } from '../../core/backups/replaced-disks.ts';
import { resultOfUnpacking } from '../../core/backups/unpack-failures.ts';
import type { Json } from '../../core/basics/json.ts';
import type { ClusterWriter, ProbeAnswer, StepTrace } from '../../core/cluster/cluster.ts';
import type { GuestLookup } from '../../core/cluster/guest-lookup.ts';
import { Failed } from '../../core/failure.ts';
import { isRestoreStep } from '../../core/operations/guest/recovery-calls.ts';
import { currentMember, type MemberPlan } from '../../core/plans/members.ts';
import { LEFT_ALONE } from '../../core/plans/own-work.ts';
import { endsTemporaryStep, type PlannedStep } from '../../core/plans/plan.ts';
import { noteWithWarnings, type RequestRecord, type StoppedBy } from '../../core/plans/request.ts';
import type { NewAuditEntry, StoredStep } from '../../core/store/store.ts';
import { Interrupted } from '../abort-signal.ts';
import type { SameGuestCheck } from '../guards/same-guest.ts';
import { findOverruler } from '../overrule.ts';
import type { RunnerParts } from '../runner-hooks.ts';
import type { StepTools, StepWork } from './journaled-step.ts';
import { type RoomWatch, whyStoppedForRoom } from './room-watch.ts';
import { withScriptStop } from './script-stop.ts';
import { performStep } from './step.ts';

/** The rows of undo calls are numbered from here on, or behind the steps of a plan that has more. */
const FIRST_UNDO_ROW = 1000;

export type NumberedSteps = readonly (readonly [n: number, planned: PlannedStep])[];

export interface RunContext {
  readonly parts: RunnerParts & { readonly roomWatch: RoomWatch; onLocksFreed(): void };
  readonly request: RequestRecord;
  readonly writer: ClusterWriter;
  readonly guestLookup: GuestLookup;
  readonly sameGuest: SameGuestCheck;
  readonly signal: AbortSignal;
  /** Why nothing more may begin, if the bot was away for long. What is under way is still followed to its end. */
  readonly cutOff: string | undefined;
}

/**
 * The stored rows of one run, and the only way to a call: each call is written down before and after it is sent. A row's
 * number `n` is the index of its step in the plan, or the number of an undo row.
 */
export class RunJournal {
  readonly #parts: RunContext['parts'];
  readonly #request: RequestRecord;
  readonly #context: RunContext;
  #rows: readonly StoredStep[] = [];

  constructor(context: RunContext) {
    this.#parts = context.parts;
    this.#request = context.request;
    this.#context = context;
  }

  async load(): Promise<void> {
    this.#rows = await this.#parts.store.steps(this.#request.id);
  }

  get rows(): readonly StoredStep[] {
    return this.#rows;
  }

  /** The rows of the plan's own steps, without those of undo calls. */
  get stepRows(): readonly StoredStep[] {
    return this.#rows.filter(({ n }) => n < this.#request.plan.steps.length);
  }

  /** The steps, with their numbers, of the guest whose turn it is. In a plan that is not a joint one, these are all. */
  get currentSteps(): NumberedSteps {
    return this.stepsOf(currentMember(this.#request.plan, this.#rows));
  }

  get currentRows(): readonly StoredStep[] {
    return this.currentSteps.flatMap(([n]) => this.row(n) ?? []);
  }

  stepsNotBegun(from = 0): readonly string[] {
    return this.currentSteps
      .filter(([n, step]) => n >= from && !this.hasBegun(n) && !endsTemporaryStep(this.#request.plan, step))
      .map(([, { says }]) => says);
  }

  stepsOf({ first, plan }: MemberPlan): NumberedSteps {
    return [...this.#request.plan.steps.entries()].slice(first, first + plan.steps.length);
  }

  /** From here on the guests before step `n` stay as they are, also for a process that resumes the run. */
  async beginTurn(n: number): Promise<void> {
    const step = this.#request.plan.steps[n];
    if (step && n > 0 && !this.row(n)) await this.write(this.#pendingRow(n, step.name, step.says), 'turn');
  }

  /** Each step has room for ten undo calls. */
  undoRowNumber(stepNumber: number, undoIndex: number): number {
    return Math.max(FIRST_UNDO_ROW, this.#request.plan.steps.length) + stepNumber * 10 + undoIndex;
  }

  row(n: number): StoredStep | undefined {
    return this.#rows.find((row) => row.n === n);
  }

  hasBegun(n: number): boolean {
    return this.#rows.some((row) => row.n === n && row.state !== 'pending');
  }

  isDone(name: string): boolean {
    return this.stepRows.some((row) => row.name === name && row.state === 'done');
  }

  /** Sends the call, or goes on with it where an earlier process has left it. */
  async perform(n: number, name: string, says: string, work: StepWork): Promise<StoredStep> {
    const stored = this.row(n);
    const allowedWork: StepWork = this.#context.cutOff && !work.secures ? { ...work, repeat: 'never' } : work;
    const { signal } = this.#context;
    const { lost } = work;
    const planned = this.#request.plan.steps[n];
    const step = performStep(allowedWork, stored ?? this.#pendingRow(n, name, says), {
      writer: this.#context.writer,
      clock: this.#parts.clock,
      run: this.#request.id,
      signal: lost ? AbortSignal.any([signal, lost]) : signal,
      write: (step, kind) => this.write(step, kind),
      hasTask: (upid) => this.#parts.store.hasTask(upid),
      overruledBy: (upid) => findOverruler(this.#parts.store, this.#request.id, upid),
      ...(planned && isRestoreStep(planned) && this.#toolsOfRestore(planned)),
      hasLeftBackupLock: (guest) => this.#context.guestLookup.hasLeftBackupLock(guest),
      interruptions: (startedAt) => this.#context.sameGuest.interruptions(n, startedAt),
      onLog: (line) => void this.#parts.side.changed(this.#request.id, line).catch(this.#parts.onBroken),
    }).catch((error: unknown) => {
      if (!(error instanceof Interrupted) || signal.aborted || !lost?.aborted) throw error;
      return this.#abandon(this.row(n) ?? this.#pendingRow(n, name, says), String(lost.reason));
    });
    const row = await withScriptStop(step, work.call, this.#context);
    if (row !== stored) await this.#parts.side.stepEnded(this.#request, row);
    return row;
  }

  #toolsOfRestore(planned: PlannedStep): Pick<StepTools, 'watchTask' | 'whyStoppedForRoom'> {
    return {
      watchTask: (task, upid) => this.#parts.roomWatch.during(task, planned, upid, this.#context),
      whyStoppedForRoom: (upid, wasKilled) => whyStoppedForRoom(this.#parts.store, this.#request.id, upid, wasKilled),
    };
  }

  /** The step fails and is not left in doubt, since a run in doubt would hold up the repair of the cluster. */
  async #abandon(row: StoredStep, why: string): Promise<StoredStep> {
    const note = row.sent > 0 ? `${why}. How far this step got is unknown` : why;
    const ended: StoredStep = { ...row, state: 'failed', note, endedAt: this.#parts.clock.now() };
    await this.write(ended, 'result');
    return ended;
  }

  /** Ends a step whose guest somebody else has moved or stopped. No call is sent, and the result card says why. */
  async leaveAlone(n: number, { name, says }: PlannedStep, why: string): Promise<void> {
    const row = this.#pendingRow(n, name, `${says}: left out`);
    const leftOut = { note: 'left out', warnings: why.split('\n'), result: LEFT_ALONE };
    await this.write({ ...row, ...leftOut, state: 'done', endedAt: this.#parts.clock.now() }, 'result');
  }

  /** Keeps a fact for a step that has not begun. */
  noteAhead(n: number, { name, says }: PlannedStep, result: Json): Promise<void> {
    return this.write({ ...this.#pendingRow(n, name, says), result }, 'noted');
  }

  /** Ends the step as failed without sending its call. */
  async refuse(n: number, { name, says }: PlannedStep, note: string, stoppedBy?: StoppedBy): Promise<void> {
    const endedAt = this.#parts.clock.now();
    const row = { ...this.#pendingRow(n, name, says), result: this.row(n)?.result };
    await this.write({ ...row, state: 'failed', note, endedAt }, 'result', stoppedBy);
  }

  /** Ends a step that turned out not to be needed. Its row says that no call was sent. */
  async skip(n: number, { name, says }: PlannedStep): Promise<void> {
    const row = this.#pendingRow(n, name, `${says}: not needed`);
    await this.write({ ...row, state: 'done', note: 'not needed', endedAt: this.#parts.clock.now() }, 'result');
  }

  #pendingRow(n: number, name: string, says: string): StoredStep {
    return { request: this.#request.id, n, name, says, state: 'pending', note: '', sent: 0, ours: false };
  }

  async write(step: StoredStep, auditKind: string, stoppedBy?: StoppedBy): Promise<void> {
    const { name, state, upid, result, sent, ours } = step;
    const note = noteWithWarnings(step);
    const body: Record<string, unknown> = { step: name, state, upid: upid ?? null, note, sent, ours };
    if (stoppedBy) body['stoppedBy'] = stoppedBy;
    if (result !== undefined) body['result'] = withoutOutput(result);
    const entry = this.auditEntry(auditKind, body);
    const planned = this.#request.plan.steps[step.n];
    const unpacking = planned && resultOfUnpacking(planned, step, this.#parts.clock.now());
    if (unpacking) await saveReadResults(this.#parts, this.#request.cluster, [unpacking]);
    if (planned) await noteReplacedDisks(this.#parts.store, this.#request.cluster, planned, step);
    await this.#parts.store.writeStep(step, [entry]);
    this.#rows = [...this.#rows.filter((row) => row.n !== step.n), step];
    await this.#parts.side.changed(this.#request.id);
  }

  /** Asks the cluster what is so now. A cluster that does not answer gives `unknown`. */
  async probe(probe: PlannedStep['probe'], row?: StoredStep): Promise<ProbeAnswer> {
    let trace: StepTrace = { run: this.#request.id, intentAt: row?.startedAt ?? this.#request.startedAt ?? 0 };
    if (row?.upid) trace = { ...trace, upid: row.upid };
    try {
      return await this.#context.writer.probe(probe, trace);
    } catch (error) {
      if (!(error instanceof Failed)) throw error;
      return { state: 'unknown', evidence: error.why };
    }
  }

  auditEntry(kind: string, body: NewAuditEntry['body']): NewAuditEntry {
    return { at: this.#parts.clock.now(), id: this.#request.id, kind, who: 'bot', body };
  }
}

/** The audit is exported and never deleted, so it gets how a script ended, but not what it printed. */
function withoutOutput(result: Json): Json {
  if (typeof result !== 'object' || result === null || !('exit' in result)) return result;
  const { output: _output, lastLines: _lastLines, ...rest } = result;
  return rest;
}
