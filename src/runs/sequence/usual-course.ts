import { type MemberPlan, membersOfPlan } from '../../core/plans/members.ts';
import { canUndoAfterLastStep, type PlannedStep } from '../../core/plans/plan.ts';
import type { StoredStep } from '../../core/store/store.ts';
import { gateOfPreviousBoot } from '../guards/previous-boot.ts';
import { triesEveryGuest } from '../locks.ts';
import { waitAtGate } from '../steps/gate.ts';
import { STOPPED_ON_REQUEST } from '../undo/undo.ts';
import { endOf } from './joint-recovery.ts';
import type { CourseTools, EndRun, RunCourse, StepInDoubt, UndoResult } from './run-course.ts';

/** Guest follows guest. A failure undoes the guest whose turn it is, and an unknown result is left to a person. */
export class UsualCourse implements RunCourse {
  readonly isOfTest: boolean = false;
  protected readonly tools: CourseTools;

  constructor(tools: CourseTools) {
    this.tools = tools;
  }

  get failureLines(): readonly string[] {
    return [];
  }

  get unfinishedTurns(): readonly Promise<unknown>[] {
    return [];
  }

  async performAll(): Promise<EndRun | undefined> {
    const { context, journal, steps } = this.tools;
    const { plan } = context.request;
    for (const member of membersOfPlan(plan)) {
      if (steps.hasFailures() && !triesEveryGuest(plan)) break;
      await journal.beginTurn(member.first);
      let endRun = await this.#awaitPreviousBoot(member);
      endRun ??= (await steps.perform(member, endOf(member))) ?? (await this.endTurn(member));
      if (endRun) return endRun;
    }
    return undefined;
  }

  /** The guest whose turn it is has not failed if the wait is in vain, so it is offered again with the rest. */
  async #awaitPreviousBoot({ first }: MemberPlan): Promise<EndRun | undefined> {
    const { context, journal, steps } = this.tools;
    const { cutOff, parts, request, signal } = context;
    if (journal.hasBegun(first) || cutOff) return undefined;
    let endRun: EndRun | undefined;
    const objection = await waitAtGate(
      { gate: gateOfPreviousBoot(request.plan, first) },
      {
        journal,
        clock: parts.clock,
        signal,
        isCancelled: async (evidence) => {
          endRun = await steps.stopBefore(first, evidence);
          return endRun !== undefined;
        },
        onWait: (line) => parts.side.changed(request.id, line),
        // The result of the boot is that of the earlier step, and is asked for when the run has ended.
        onResult: async () => undefined,
      },
    );
    return objection === undefined ? endRun : steps.stop(`the rest was not rebooted: Bascule ${objection}`);
  }

  protected async endTurn(member: MemberPlan): Promise<EndRun | undefined> {
    const { context, journal, steps } = this.tools;
    // An earlier process has gone on to the next guest.
    if (journal.stepRows.some(({ n }) => n >= endOf(member))) return undefined;
    await steps.waitUntilListed(journal.currentRows);
    // Somebody may have cancelled while the last step ran. What cannot be undone counts as done all the same.
    if (!canUndoAfterLastStep(member.plan)) return undefined;
    const isCancelled = await context.parts.store.stopAsked(context.request.id);
    return isCancelled ? steps.stop(STOPPED_ON_REQUEST, 'person') : undefined;
  }

  isGivenUp(_member: MemberPlan): boolean {
    return false;
  }

  checksNodeItself(_n: number): boolean {
    return false;
  }

  async objectionTo(_planned: PlannedStep): Promise<string | undefined> {
    return undefined;
  }

  goesOnAfter(_planned: PlannedStep, _row: StoredStep): boolean {
    return false;
  }

  undoesAfterDoubt(_doubt: StepInDoubt): string | undefined {
    return undefined;
  }

  undoesAfterAbsence(_why: string): string | undefined {
    return undefined;
  }

  openDoubts(noted: readonly StepInDoubt[]): readonly StepInDoubt[] {
    return noted;
  }

  async explainFailure(why: string): Promise<string> {
    return why;
  }

  noteOfResumedUndo(): string {
    return this.tools.undoing.reason();
  }

  async undo(): Promise<UndoResult> {
    const { journal, steps, undoing } = this.tools;
    const left = await undoing.undoAll();
    await steps.waitUntilListed(journal.currentRows);
    return { left, doubts: [] };
  }

  async beforeEnd(): Promise<readonly string[]> {
    return [];
  }
}
