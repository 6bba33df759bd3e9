import { TaskLogRow, TaskRow } from '../../core/pve/answers/tasks.ts';
import { oncePerAnswer, readableRows } from './read-answers.ts';

/** These are the readable rows of `/cluster/tasks` or of `/nodes/N/tasks`. */
export const taskRows = oncePerAnswer((data): readonly TaskRow[] => readableRows(TaskRow, data));

export const TASK_LIST_PATH = /^(\/cluster\/tasks|\/nodes\/[^/]+\/tasks)$/;

export const hasTaskEnded = ({ endtime, status = 'RUNNING' }: TaskRow) => endtime !== undefined || status !== 'RUNNING';

export function tasksWithUpid(data: unknown) {
  return taskRows(data).filter((row): row is TaskRow & { upid: string } => row.upid !== undefined);
}

/** These are the lines of a log that have both a number and a text. */
export function numberedLogLines(data: unknown) {
  return readableRows(TaskLogRow, data).filter(
    (line): line is { n: number; t: string } => line.n !== undefined && line.t !== undefined,
  );
}

export function logTexts(data: unknown): string[] {
  return readableRows(TaskLogRow, data).flatMap((line) => line.t ?? []);
}
