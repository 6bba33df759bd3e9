import type { MemberPlan } from '../../core/plans/members.ts';
import type { PlannedStep } from '../../core/plans/plan.ts';
import type { StoppedBy } from '../../core/plans/request.ts';
import type { StoredStep } from '../../core/store/store.ts';
import type { RunContext, RunJournal } from '../steps/journal.ts';
import type { RunUndo } from '../undo/undo.ts';
import type { FailedNode } from './failed-node.ts';

/** Ends the run. It is called only once the steps that run beside each other have ended. */
export type EndRun = () => Promise<void>;

export interface StepInDoubt {
  readonly planned: PlannedStep;
  readonly row: StoredStep;
}

export function describeDoubts(doubts: readonly StepInDoubt[]): string {
  return `it is unknown whether ${doubts.map(({ planned }) => `"${planned.name}"`).join(', ')} took effect`;
}

export const describeStopAfterAbsence = (why: string): string =>
  `${why}, so the rest was not begun: ask for it again if it is still wanted`;

/** What a course asks of its run, which checks and sends each step in the same way for every command. */
export interface StepPerformer {
  /** Performs the guest's steps before number `end`, as far as an earlier process has not. */
  perform(member: MemberPlan, end: number): Promise<EndRun | undefined>;
  /** Undoes the run, and ends it as failed. */
  stop(note: string, by?: StoppedBy): EndRun;
  /** Ends the run if step `n` may not begin any more. `obstacle` has held that step up. */
  stopBefore(n: number, obstacle?: string): Promise<EndRun | undefined>;
  /** Whether the run has gone on after a step that failed, or whose result is unknown. */
  hasFailures(): boolean;
  /** Waits until the cluster's lists show what these steps have done. */
  waitUntilListed(rows: readonly StoredStep[]): Promise<void>;
}

export interface CourseTools {
  readonly context: RunContext;
  readonly journal: RunJournal;
  readonly undoing: RunUndo;
  readonly node: FailedNode;
  readonly steps: StepPerformer;
}

/** What a run leaves behind once it is undone. */
export interface UndoResult {
  /** Lines about what is still there. */
  readonly left: readonly string[];
  /** With any of these, the run ends in doubt. */
  readonly doubts: readonly StepInDoubt[];
}

/**
 * A command's own order and endings. A command that needs its own extends `UsualCourse`, and gets a line in `courseOf`.
 * All that a course goes by must be in the journal, so that a process which resumes the run takes the same turns.
 */
export interface RunCourse {
  /** The verdict of a backup test must know whether a step has failed by itself. */
  readonly isOfTest: boolean;
  /** A line for each guest that the course has given up while the run went on. */
  readonly failureLines: readonly string[];
  /** Work that goes on beside the steps. The journal stays open until it has ended. */
  readonly unfinishedTurns: readonly Promise<unknown>[];

  /** Performs all steps in the course's order. Resolves how the run ends, if it ends early. */
  performAll(): Promise<EndRun | undefined>;
  /** The remaining steps of such a guest are left out. */
  isGivenUp(member: MemberPlan): boolean;
  /** Whether the course itself makes sure before step `n` that the failed node is still off. */
  checksNodeItself(n: number): boolean;
  /** Says why this step must not be sent, or sent again, if so. */
  objectionTo(planned: PlannedStep): Promise<string | undefined>;
  /** Whether the other guests go on after this step has failed, or its result is unknown. */
  goesOnAfter(planned: PlannedStep, row: StoredStep): boolean;

  /** The note with which a step in doubt undoes the run. Without one, the run stays in doubt for a person. */
  undoesAfterDoubt(doubt: StepInDoubt): string | undefined;
  /** The note with which a long absence of the bot undoes the run. Without one, what is done stays. */
  undoesAfterAbsence(why: string): string | undefined;
  /** The steps that are still in doubt, once all were tried. The run has gone on after those that are `noted`. */
  openDoubts(noted: readonly StepInDoubt[]): readonly StepInDoubt[];
  /** Resolves the note of a run whose undo begins. */
  explainFailure(why: string): Promise<string>;
  /** The note of a run whose undo an earlier process has begun. */
  noteOfResumedUndo(): string;
  undo(): Promise<UndoResult>;
  /** It is called however the run ends. Resolves further lines about what is still there. */
  beforeEnd(): Promise<readonly string[]>;
}
