import type { PlannedStep } from '../../core/plans/plan.ts';
import type { TestCopyCleanup } from '../undo/test-copy.ts';
import type { CourseTools, StepInDoubt, UndoResult } from './run-course.ts';
import { UsualCourse } from './usual-course.ts';

/** A backup test has the usual order. Its copy is disposable, so every early end removes it, and none is left in doubt. */
export class BackupTestCourse extends UsualCourse {
  override readonly isOfTest = true;
  readonly #copy: TestCopyCleanup;

  constructor(tools: CourseTools, copy: TestCopyCleanup) {
    super(tools);
    this.#copy = copy;
  }

  override objectionTo(planned: PlannedStep): Promise<string | undefined> {
    return this.#copy.objectionTo(planned);
  }

  override undoesAfterDoubt({ planned, row }: StepInDoubt): string {
    return `${planned.says} failed: ${row.note}`;
  }

  override undoesAfterAbsence(why: string): string {
    return why;
  }

  override explainFailure(why: string): Promise<string> {
    return this.#copy.explainFailure(why);
  }

  override noteOfResumedUndo(): string {
    return this.tools.context.request.note || super.noteOfResumedUndo();
  }

  override async undo(): Promise<UndoResult> {
    const { journal, steps, undoing } = this.tools;
    const left = await this.#copy.remove(undoing);
    await steps.waitUntilListed(journal.currentRows);
    return { left, doubts: [] };
  }
}
