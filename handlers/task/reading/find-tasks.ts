import { toMs } from '../../../src/core/basics/time-units.ts';
import { hasDestroyedGuest, type ProxmoxTask, type TaskFilter, vmidsOfTask } from '../../../src/core/cluster/tasks.ts';
import type { ReadContext } from '../../../src/core/commands/command.ts';
import { isSameTokenSeries } from '../../../src/core/pve/token-series.ts';
import { formatDayNear } from '../../../src/core/text/format.ts';
import { allInSlices } from '../../../src/core/waiting/slices.ts';
import { answerOf, attempt } from '../../cluster/reading/attempt.ts';
import { tokenHasPrivilege } from '../../operations/token-rights.ts';
import { describeTaskSubject } from './words.ts';

export type TaskContext = Pick<ReadContext, 'reader' | 'clock' | 'zone' | 'root'>;

export interface FoundTasks {
  /** The newest comes first. */
  readonly tasks: readonly ProxmoxTask[];
  /** Each is a sentence that says whose tasks may be missing, and why. */
  readonly gaps: readonly string[];
}

const newestFirst = (a: ProxmoxTask, b: ProxmoxTask) => b.start - a.start || b.upid.localeCompare(a.upid, 'en');

/** Each node keeps its own tasks. Somebody who sees only a guest also sees its tasks on the node where it is. */
export async function nodesWithTasks({ reader }: TaskContext): Promise<readonly string[]> {
  const [nodes, guests] = await Promise.all([reader.nodes(), reader.guests()]);
  return [...new Set([...nodes.map(({ name }) => name), ...guests.map(({ node }) => node)])];
}

export async function findTasks(
  nodes: readonly string[],
  filter: TaskFilter,
  { reader, clock, zone }: TaskContext,
): Promise<FoundTasks> {
  const offline = new Set((await reader.nodes()).filter(({ online }) => !online).map(({ name }) => name));
  const nodesByGap = new Map<string, string[]>();
  const noteGap = (node: string, why: string) => nodesByGap.set(why, [...(nodesByGap.get(why) ?? []), node]);
  const lists = await allInSlices(nodes, async (node) => {
    const read = offline.has(node) ? { failed: 'unreachable' } : await attempt(() => reader.tasks(node, filter));
    if ('failed' in read) {
      noteGap(node, read.failed);
      return [];
    }
    const { tasks, cutAt, keptSince } = read.value;
    const day = (at: number) => formatDayNear(toMs(at), clock.now(), zone);
    if (!(await tokenHasPrivilege({ everything: reader }, 'Sys.Audit', `/nodes/${node}`)))
      noteGap(node, "without Sys.Audit the bot's token sees only its own");
    if (cutAt !== undefined) noteGap(node, `there are too many to read those before ${day(cutAt)}`);
    else if (keptSince !== undefined)
      noteGap(node, `Proxmox keeps only about the last thousand, and has none before ${day(keptSince)}`);
    return tasks;
  });
  return {
    tasks: lists.flat().sort(newestFirst),
    gaps: [...nodesByGap].map(([why, names]) => `Tasks of ${names.sort().join(', ')} may be missing: ${why}.`).sort(),
  };
}

/**
 * A task knows only a number, which may have been given out again. So it gets the name of today's guest only if no
 * guest with that number was destroyed since. Whatever was filtered, that takes the later tasks of all nodes.
 */
export async function findTaskSubjects(
  tasks: readonly ProxmoxTask[],
  context: ReadContext,
): Promise<(task: ProxmoxTask) => string> {
  const vmids = new Set(tasks.flatMap(vmidsOfTask));
  const guests = (await context.reader.guests()).filter(({ vmid }) => vmids.has(vmid));
  if (guests.length === 0) return (task) => describeTaskSubject(task, []);
  const since = Math.min(...tasks.map(({ start }) => start));
  const later = await findTasks(await nodesWithTasks(context), { since }, context);
  const destroys = later.tasks.filter(hasDestroyedGuest);
  return (task) => {
    const gone = destroys.filter((destroy) => newestFirst(destroy, task) <= 0).flatMap(vmidsOfTask);
    return describeTaskSubject(
      task,
      guests.filter(({ vmid }) => !gone.includes(vmid)),
    );
  };
}

export interface TaskStarter {
  readonly name: string;
  /** The id of the request, where the bot started the task and the asker may see that request. */
  readonly request?: string;
}

/** Proxmox knows only the bot's token. The bot's own records know which person asked. */
export async function findTaskStarters(
  tasks: readonly ProxmoxTask[],
  context: ReadContext,
): Promise<(task: ProxmoxTask) => TaskStarter> {
  const { records, reader } = context;
  const requestIds = (await records.requestsOfTasks?.(tasks.map(({ upid }) => upid))) ?? new Map<string, string>();
  const starters = new Map<string, TaskStarter>();
  for (const [upid, id] of requestIds) {
    const request = answerOf(await attempt(() => records.request(id)));
    if (!request) continue;
    const person = (await context.findPerson(request.requester))?.name ?? request.requester;
    starters.set(upid, { name: `${person.replace(/^automation:/, 'schedule ')}, via the bot`, request: id });
  }
  return ({ upid, who }) =>
    starters.get(upid) ?? { name: isSameTokenSeries(who, reader.tokenId) ? `the bot (${who})` : who };
}
