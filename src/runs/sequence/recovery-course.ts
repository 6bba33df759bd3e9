import type { MemberPlan } from '../../core/plans/members.ts';
import type { PlannedStep } from '../../core/plans/plan.ts';
import type { StoredStep } from '../../core/store/store.ts';
import { isJointRecovery } from '../queue.ts';
import { sparesOtherGuests } from './joint-recovery.ts';
import { RecoveryTurns } from './recovery-turns.ts';
import {
  type CourseTools,
  describeDoubts,
  describeStopAfterAbsence,
  type EndRun,
  type StepInDoubt,
  type UndoResult,
} from './run-course.ts';
import { UsualCourse } from './usual-course.ts';

/**
 * A recovery of several guests, or from a backup. One guest's failure does not stop the others, and every early end gives
 * back the guests that have not started. `RecoveryTurns` has its order.
 */
export class RecoveryCourse extends UsualCourse {
  readonly #turns: RecoveryTurns;

  constructor(tools: CourseTools) {
    super(tools);
    this.#turns = new RecoveryTurns(tools.context, tools.journal, tools.node, tools.steps);
  }

  override get failureLines(): readonly string[] {
    return this.#turns.failureLines;
  }

  override get unfinishedTurns(): readonly Promise<unknown>[] {
    return this.#turns.slowTurns;
  }

  override async performAll(): Promise<EndRun | undefined> {
    const endRun = await this.#turns.performAll();
    if (endRun) return endRun;
    await Promise.all(this.#turns.slowTurns);
    await this.tools.steps.waitUntilListed(this.tools.journal.stepRows);
    return undefined;
  }

  override isGivenUp(member: MemberPlan): boolean {
    return this.#turns.isGivenUp(member);
  }

  override checksNodeItself(n: number): boolean {
    return this.#turns.checksNodeItself(n);
  }

  override goesOnAfter(planned: PlannedStep, row: StoredStep): boolean {
    return isJointRecovery(this.tools.context.request) && sparesOtherGuests(planned, row);
  }

  override undoesAfterDoubt(doubt: StepInDoubt): string {
    return describeDoubts([doubt]);
  }

  override undoesAfterAbsence(why: string): string {
    return describeStopAfterAbsence(why);
  }

  /** The unknown result of a restore is settled by giving its guest back, so only the journal knows what is open. */
  override openDoubts(): readonly StepInDoubt[] {
    const { context, journal } = this.tools;
    return [...context.request.plan.steps.entries()].flatMap(([n, planned]) => {
      const row = journal.row(n);
      return row?.state === 'in-doubt' ? [{ planned, row }] : [];
    });
  }

  override noteOfResumedUndo(): string {
    return this.tools.context.request.note || super.noteOfResumedUndo();
  }

  override async undo(): Promise<UndoResult> {
    const left = await this.#turns.giveBackUnstarted();
    await this.tools.steps.waitUntilListed(this.tools.journal.stepRows);
    return { left, doubts: this.openDoubts() };
  }

  /** The failed node may have begun to answer during the last starts, or while the bot restarted. */
  override async beforeEnd(): Promise<readonly string[]> {
    const { node } = this.tools;
    if (!node.signOfLife) await node.whyMayBeOn(this.#turns.off, true);
    await Promise.all([...this.#turns.slowTurns, ...node.questions]);
    return [...this.#turns.left, ...(await this.#turns.startAtHome())];
  }
}
