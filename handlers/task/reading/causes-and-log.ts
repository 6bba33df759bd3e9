import type { ProxmoxTask, TaskWithLog } from '../../../src/core/cluster/tasks.ts';
import type { ReadContext } from '../../../src/core/commands/command.ts';
import { firstErrorLines, joinErrorLines, onlySaysItFailed } from '../../../src/core/pve/error-lines.ts';
import { TaskFindings } from '../../../src/core/pve/task-findings.ts';
import { type GuestBackup, readVzdumpLog } from '../../../src/core/pve/vzdump-log.ts';
import { countOf } from '../../../src/core/text/format.ts';
import { truncate } from '../../../src/core/text/untrusted.ts';
import { answerOf, attempt } from '../../cluster/reading/attempt.ts';
import { outcomeOfTask } from './words.ts';

const MAX_LINE_LENGTH = 400;
const MAX_CAUSES = 6;
const TAIL_LINES = 25;
const MAX_TAIL_LENGTH = 1_600;
/** The whole channel sees a list, so it quotes only from the logs that alerts quote too. */
const QUOTED_IN_ALERTS = /^(?:vzdump|(?:vz|qm?)(?:start|migrate))$/;

/** Says why a task failed or what it warned of, the cause first. */
export function explainTask(task: TaskWithLog): readonly string[] {
  const { lines, exit = '' } = task;
  const findings = new TaskFindings();
  for (const line of lines) findings.readLine(line);
  const outcome = outcomeOfTask(task);
  const backups = task.type === 'vzdump' ? readVzdumpLog(lines).guests : [];
  const said = explainFailedBackups(backups);
  if (outcome === 'result UNKNOWN')
    said.unshift('The task ended without a result: it was killed, or its node went down. What it did is unknown.');
  if (outcome === 'FAILED' && said.length === 0) said.push(...findings.cause(exit), ...firstErrorLines(exit));
  else if (outcome === 'FAILED') said.push(`Proxmox says: ${exit}`);
  said.push(...countBackupsMade(backups, task), ...findings.warnings.map((warning) => `Warning: ${warning}`));
  const shown = said.slice(0, MAX_CAUSES).map((line) => truncate(line, MAX_LINE_LENGTH));
  if (said.length > MAX_CAUSES) shown.push(`And ${said.length - MAX_CAUSES} more, in its log.`);
  return shown;
}

/** Quotes in one line why a listed task failed. Its log is read only where its status cannot say that. */
export async function readTaskError({ upid, type, exit = '' }: ProxmoxTask, context: ReadContext): Promise<string> {
  const needsLog =
    QUOTED_IN_ALERTS.test(type) && (type === 'vzdump' || onlySaysItFailed(exit)) && context.mayRun('task show');
  const task = needsLog ? answerOf(await attempt(() => context.reader.taskWithLog(upid))) : undefined;
  const ofGuests = task?.type === 'vzdump' ? explainFailedBackups(readVzdumpLog(task.lines).guests) : [];
  return joinErrorLines(ofGuests.length > 0 ? ofGuests : firstErrorLines(exit, task?.lines));
}

/** The exit status of a backup says only `job errors`. Guests that failed for the same cause share a line. */
function explainFailedBackups(guests: readonly GuestBackup[]): string[] {
  const failed = guests.filter(({ error, after }) => error !== undefined || after !== undefined);
  const byCause = Map.groupBy(failed, ({ error, after }) =>
    after ? `backed up, but then: ${after.error}` : (error ?? ''),
  );
  return [...byCause].map(([cause, same]) => {
    const names = same.slice(0, 5).map(({ vmid, name = '' }) => `${vmid} ${name}`.trim());
    if (same.length > names.length) names.push(`${same.length - names.length} more`);
    return `${names.join(', ')}: ${cause}`;
  });
}

/** Where a part of the log is withheld or unread, the guests in the rest are not all of the task. */
function countBackupsMade(guests: readonly GuestBackup[], { gap }: TaskWithLog): readonly string[] {
  const done = guests.filter(({ result }) => result === 'ok').length;
  if (done === 0 || (guests.length === 1 && gap === undefined)) return [];
  const count = `${done} of ${countOf(guests.length, 'guest')} backed up`;
  return [gap === undefined ? `${count}.` : `${count}, in the part of the log that is known here.`];
}

/** Platforms cut a block at its end, where the error stands, so it is cut here at its beginning. */
export function logTail(task: TaskWithLog): readonly string[] {
  const tail = task.lines.slice(-TAIL_LINES).map((line) => truncate(line, MAX_LINE_LENGTH));
  while (tail.join('\n').length > MAX_TAIL_LENGTH) tail.shift();
  return tail;
}
