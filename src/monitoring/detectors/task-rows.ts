import { TaskLogRow, TaskRow } from '../../core/pve/answers/tasks.ts';
import { once, rows } from './read.ts';

/** These are the readable rows of `/cluster/tasks` or of `/nodes/N/tasks`. */
export const taskRows = once((data): readonly TaskRow[] => rows(TaskRow, data));

export function tasksWithUpid(data: unknown) {
  return taskRows(data).filter((row): row is TaskRow & { upid: string } => row.upid !== undefined);
}

/** These are the lines of a log that have both a number and a text. */
export function numberedLogLines(data: unknown) {
  return rows(TaskLogRow, data).filter(
    (line): line is { n: number; t: string } => line.n !== undefined && line.t !== undefined,
  );
}

export function logTexts(data: unknown): string[] {
  return rows(TaskLogRow, data).flatMap((line) => line.t ?? []);
}
