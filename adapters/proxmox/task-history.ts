import {
  type NodeTasks,
  type TaskFilter,
  type TaskWithLog,
  UNREAD_LINES,
  vmidsOfTask,
} from '../../src/core/cluster/tasks.ts';
import { Failed, fail } from '../../src/core/failure.ts';
import { num } from '../../src/core/pve/answers/fields.ts';
import { TaskLogAnswer, TasksAnswer } from '../../src/core/pve/answers/for-commands.ts';
import { type ApiRead, apiReads } from '../../src/core/pve/api-reads.ts';
import { readUpid } from '../../src/core/pve/upid.ts';
import { asCode, cardText } from '../../src/core/text/card-text.ts';
import { maskSecrets } from '../../src/core/text/mask-secrets.ts';
import { maskLogLines } from '../../src/core/text/outside-text.ts';
import { truncate } from '../../src/core/text/untrusted.ts';
import { runGivingWay } from '../../src/core/waiting/give-way.ts';
import type { ReadOnlyClient } from './client.ts';
import { fetchAnswer, parseProxmoxAnswer } from './fetch-answer.ts';
import { fetchTaskState } from './tasks.ts';

/** These functions read the tasks of anybody, for people who look something up. */

const MAX_TASKS = 500;
/** Of a longer log, so many lines are read from its beginning, and one page from its end. */
const MAX_FIRST_LINES = 20_000;
const PAGE_LINES = 2_000;
const MAX_LINE_LENGTH = 1_000;

export async function fetchNodeTasks(client: ReadOnlyClient, node: string, filter: TaskFilter): Promise<NodeTasks> {
  if (!filter.checksReach) return fetchMatchingTasks(client, node, filter);
  const [found, keptSince] = await Promise.all([
    fetchMatchingTasks(client, node, filter),
    findOldestKeptTask(client, node, filter.since),
  ]);
  return { ...found, keptSince };
}

/**
 * A node lists its ended tasks from two files, and the newer replaces the older at 50,000 bytes (pve-common, source). So
 * it keeps about 600 to 1,200, and one with clearly fewer has forgotten none.
 */
const FEWEST_KEPT = 400;
const MOST_KEPT = 2_000;

/** Resolves when the oldest task began, if the node may have forgotten tasks that began after `since`. */
async function findOldestKeptTask(client: ReadOnlyClient, node: string, since: number): Promise<number | undefined> {
  const read = (filter: TaskFilter, limit: number) =>
    fetchAnswer(client, apiReads.taskHistory(node, filter, limit), TasksAnswer);
  // Proxmox takes `until=0` for no limit.
  if (since > 0 && (await read({ since: 0, until: since }, 1)).length > 0) return undefined;
  const oldest = await read({ since: 0, skip: FEWEST_KEPT }, MOST_KEPT);
  return readUpid(oldest.at(-1)?.upid)?.start;
}

/**
 * Proxmox's own filter for a guest misses the tasks that delete its backups or hand over its disks, since their id is more
 * than its number. So it is only used to look further back than the newest tasks reach.
 */
async function fetchMatchingTasks(client: ReadOnlyClient, node: string, filter: TaskFilter): Promise<NodeTasks> {
  const { vmid } = filter;
  const newest = await fetchTaskPage(client, node, { ...filter, vmid: undefined });
  if (vmid === undefined) return newest;
  const tasks = newest.tasks.filter((task) => vmidsOfTask(task).includes(vmid));
  if (newest.cutAt === undefined) return { tasks };
  const ofGuest = await fetchTaskPage(client, node, filter);
  const byUpid = new Map([...tasks, ...ofGuest.tasks].map((task) => [task.upid, task]));
  return { tasks: [...byUpid.values()], cutAt: ofGuest.cutAt };
}

async function fetchTaskPage(client: ReadOnlyClient, node: string, filter: TaskFilter): Promise<NodeTasks> {
  const rows = await fetchAnswer(client, apiReads.taskHistory(node, filter, MAX_TASKS), TasksAnswer);
  const tasks = rows.flatMap(({ upid, status, endtime }) => {
    const task = readUpid(upid);
    if (upid === undefined || !task) return [];
    const isRunning = endtime === undefined && (status === undefined || status === 'RUNNING');
    return [{ ...task, upid, end: endtime, exit: isRunning ? undefined : maskSecrets(status ?? 'unexpected status') }];
  });
  return { tasks, cutAt: rows.length < MAX_TASKS ? undefined : tasks.at(-1)?.start };
}

/** A log that cannot be read costs only the log. */
export async function fetchTaskWithLog(client: ReadOnlyClient, upid: string): Promise<TaskWithLog> {
  const task = readUpid(upid);
  if (!task)
    return fail('bad-input', {
      what: 'The task was not read',
      why: 'That is no UPID',
      next: cardText`see ${asCode('{root}task list')}`,
    });
  const state = await fetchTaskState(client, upid, task.node);
  const known = { ...task, upid, exit: state.running ? undefined : state.exit };
  try {
    const log = await fetchLog(client, task.node, upid);
    return { ...known, ...log, lines: await runGivingWay(maskLogLines(log.lines)) };
  } catch (error) {
    if (!(error instanceof Failed)) throw error;
    return { ...known, lines: [], gap: `Its log could not be read: ${error.why}.` };
  }
}

export async function fetchLogPage(client: ReadOnlyClient, read: ApiRead) {
  const { data, total } = await client.get(read);
  const rows = parseProxmoxAnswer(TaskLogAnswer, data, client.attempt(read));
  return { page: rows.map(({ t = '' }) => truncate(t, MAX_LINE_LENGTH)), total: num.safeParse(total).data ?? 0 };
}

async function fetchLog(client: ReadOnlyClient, node: string, upid: string) {
  const fetchPage = (start: number) => fetchLogPage(client, apiReads.taskLog(node, upid, start, PAGE_LINES));
  const { page: lines, total } = await fetchPage(0);
  if (lines.length === 1 && lines[0] === 'no content') return { lines: [] };
  for (let start = PAGE_LINES; start < Math.min(total, MAX_FIRST_LINES); start += PAGE_LINES)
    lines.push(...(await fetchPage(start)).page);
  if (total <= MAX_FIRST_LINES) return { lines };
  const unread = Math.max(0, total - PAGE_LINES - MAX_FIRST_LINES);
  const { page: last } = await fetchPage(MAX_FIRST_LINES + unread);
  if (unread === 0) return { lines: [...lines, ...last] };
  const gap = `Its log has ${total} lines, and ${unread} in the middle were not read.`;
  return { lines: [...lines, UNREAD_LINES, ...last], gap };
}
