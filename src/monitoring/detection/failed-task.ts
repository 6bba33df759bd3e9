import type { Observation } from '../../core/alerts/news.ts';
import { firstErrorLines, joinErrorLines } from '../../core/pve/error-lines.ts';
import { readUpid, taskSucceeded } from '../../core/pve/upid.ts';
import { decodePathPart, pathWithoutQuery } from './read-answers.ts';
import { logTexts, TASK_PATH } from './task-rows.ts';

/** Remembers why a start or a move of a guest failed: first by the status of its task, and then by its log too. */

export interface FailedTask {
  readonly upid: string;
  readonly node: string;
  readonly status: string;
  /** Its first errors in one line. */
  error: string;
  /** Its log is asked for so many more times. */
  triesLeft: number;
}

const TRIES_FOR_LOG = 3;
const LOG_LINES = 2_000;

export const hasTaskFailed = ({ status = 'RUNNING' }: { readonly status?: string | undefined }): boolean =>
  status !== 'RUNNING' && status !== '' && !taskSucceeded(status);

/** A task that has ended just as the one before it keeps that one's error until its own log is read. */
export function rememberFailedTask(
  known: FailedTask | undefined,
  { upid = '', node, status = '' }: { readonly upid?: string; readonly node: string; readonly status?: string },
): FailedTask {
  if (known?.upid === upid && known.node === node && known.status === status) return known;
  const error = known?.status === status ? known.error : joinErrorLines(firstErrorLines(status));
  return { upid, node, status, error, triesLeft: readUpid(upid) ? TRIES_FOR_LOG : 0 };
}

export function failedTaskLogToAsk(task: FailedTask | undefined): string[] {
  if (!task || task.triesLeft <= 0) return [];
  return [`/nodes/${task.node}/tasks/${encodeURIComponent(task.upid)}/log?start=0&limit=${LOG_LINES}`];
}

/** It is undefined unless the endpoint is the log of a guest's start or move. */
export function guestTaskOfLog(endpoint: string): { readonly upid: string; readonly vmid: number } | undefined {
  const [, encoded = '', part] = TASK_PATH.exec(pathWithoutQuery(endpoint)) ?? [];
  if (part !== 'log') return undefined;
  const upid = decodePathPart(encoded);
  const task = readUpid(upid);
  return task && /^(vz|qm?)(start|migrate)$/.test(task.type) ? { upid, vmid: Number(task.id) } : undefined;
}

/** The log of another task changes nothing. */
export function seeFailedTaskLog(task: FailedTask | undefined, { endpoint, status, data }: Observation): void {
  if (!task || task.upid !== guestTaskOfLog(endpoint)?.upid) return;
  task.triesLeft = status === 200 ? 0 : task.triesLeft - 1;
  if (status === 200) task.error = joinErrorLines(firstErrorLines(task.status, logTexts(data)));
}
