import { TaskLogRow, TaskRow } from '../../core/pve/answers/tasks.ts';
import { taskSucceeded } from '../../core/pve/upid.ts';
import { oncePerAnswer, readableRows } from './read-answers.ts';

/** The readable rows of `/cluster/tasks` or of `/nodes/N/tasks`. */
export const taskRows = oncePerAnswer((data): readonly TaskRow[] => readableRows(TaskRow, data));

export const TASK_LIST_PATH = /^(\/cluster\/tasks|\/nodes\/[^/]+\/tasks)$/;

/** This captures the UPID, and what is asked about that task. */
export const TASK_PATH = /^\/nodes\/[^/]+\/tasks\/([^/]+)\/(status|log)$/;

export const hasTaskEnded = ({ endtime, status = 'RUNNING' }: TaskRow) => endtime !== undefined || status !== 'RUNNING';

export function tasksWithUpid(data: unknown) {
  return taskRows(data).filter((row): row is TaskRow & { upid: string } => row.upid !== undefined);
}

export function numberedLogLines(data: unknown) {
  return readableRows(TaskLogRow, data).filter(
    (line): line is { n: number; t: string } => line.n !== undefined && line.t !== undefined,
  );
}

export function logTexts(data: unknown): string[] {
  return readableRows(TaskLogRow, data).flatMap((line) => line.t ?? []);
}

/** A task that says where and when it began. Times are epoch seconds. */
export type StartedTask = TaskRow & { node: string; type: string; starttime: number };

export const readStartedTasks = oncePerAnswer((data): readonly StartedTask[] =>
  taskRows(data).filter(
    (row): row is StartedTask => row.node !== undefined && row.type !== undefined && row.starttime !== undefined,
  ),
);

export const isGuestStart = ({ type }: StartedTask): boolean => type === 'vzstart' || type === 'qmstart';

/** Returns when the task ended, if it has succeeded. A guest runs only from the end of its start task. */
export function taskSucceededAt({ status = '', starttime, endtime = starttime }: StartedTask): number | undefined {
  return taskSucceeded(status) ? endtime : undefined;
}

/** `/cluster/tasks` holds only this many tasks of each node. */
const LISTED_PER_NODE = 25;

/** Takes the tasks of one node in `/cluster/tasks`, and returns the time from which none can be missing. */
export function tasksListedSince(tasksOfNode: readonly StartedTask[]): number {
  if (tasksOfNode.length < LISTED_PER_NODE) return 0;
  const startTimes = tasksOfNode.map(({ starttime }) => starttime);
  // A task that still runs is listed however old it is.
  return Math.min(Math.max(...startTimes), ...tasksOfNode.filter(hasTaskEnded).map(({ starttime }) => starttime));
}

/** Durations are in lower case: `512M` is what ZFS has sent. */
const TIMES_AND_RATES = /\d{4}-\d\d-\d\d|\d\d:\d\d:\d\d|\b\d+(\.\d+)? ?[dhms]\b|[\d.]+ ?[a-zA-Z]*B\/s/g;

/** `zfs send`, QEMU and the backup client go on writing their line while they are stuck, with only these parts changed. */
export const withoutTimesAndRates = (line = ''): string => line.replace(TIMES_AND_RATES, '').replace(/\s+/g, ' ');
