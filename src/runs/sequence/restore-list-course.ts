import { STORAGE_FULL } from '../../core/backups/restore-room.ts';
import type { MemberPlan } from '../../core/plans/members.ts';
import type { PlannedStep } from '../../core/plans/plan.ts';
import type { StoredStep } from '../../core/store/store.ts';
import { endOf } from './joint-recovery.ts';
import type { EndRun } from './run-course.ts';
import { UsualCourse } from './usual-course.ts';

/** A restore of several guests. One that was stopped for lack of room is undone alone, since the others may still fit. */
export class RestoreListCourse extends UsualCourse {
  /** What those guests leave behind. It is stored, for a process that resumes the run. */
  readonly #left = [...this.tools.context.request.left];

  override get failureLines(): readonly string[] {
    return this.tools.journal.stepRows
      .filter((row) => this.givesUpAfter(row))
      .map(({ note, says }) => `${says}: ${note}`);
  }

  override goesOnAfter(_planned: PlannedStep, row: StoredStep): boolean {
    return this.givesUpAfter(row);
  }

  protected givesUpAfter(row: StoredStep): boolean {
    return row.state === 'failed' && row.result === STORAGE_FULL;
  }

  /** Whether what was done for a guest that is given up stays. */
  protected keepsGivenUp(_member: MemberPlan): boolean {
    return false;
  }

  override isGivenUp(member: MemberPlan): boolean {
    const { journal } = this.tools;
    return journal.stepsOf(member).some(([n]) => {
      const row = journal.row(n);
      return row !== undefined && this.givesUpAfter(row);
    });
  }

  protected override async endTurn(member: MemberPlan): Promise<EndRun | undefined> {
    if (!this.isGivenUp(member)) return super.endTurn(member);
    if (this.keepsGivenUp(member)) return undefined;
    const { context, journal, undoing } = this.tools;
    // An earlier process has undone it, and gone on to the next guest.
    if (journal.stepRows.some(({ n }) => n >= endOf(member))) return undefined;
    const left = await undoing.undoAll(journal.stepsOf(member));
    this.#left.push(...left.filter((line) => !this.#left.includes(line)));
    await context.parts.store.changeRequestState(context.request.id, ['running'], 'running', { left: this.#left }, []);
    return undefined;
  }

  override async beforeEnd(): Promise<readonly string[]> {
    return this.#left;
  }
}
