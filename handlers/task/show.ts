import type { Fact, Tone } from '../../src/core/card.ts';
import { defineCommand, type ReadContext } from '../../src/core/command.ts';
import { fail } from '../../src/core/failure.ts';
import { findNodeByName } from '../../src/core/find-node.ts';
import { findPastedUpid, handleOfTask, startInTaskHandle } from '../../src/core/pve/task-handle.ts';
import { type TaskWithLog, vmidOfTask } from '../../src/core/tasks.ts';
import { countOf, formatDayNear, formatDuration } from '../../src/core/text/format.ts';
import { toMs, toSeconds } from '../../src/core/time-units.ts';
import { answerOf, attempt, withRefusalTitle } from '../cluster/reading/attempt.ts';
import { defineOption, quoteTyped } from '../options/index.ts';
import { explainTask, logTail } from './reading/causes.ts';
import { findTaskStarters, findTaskSubjects, findTasks, nodesWithTasks } from './reading/find-tasks.ts';
import { describeTaskType, outcomeOfTask, type TaskOutcome } from './reading/words.ts';

const NOT_SHOWN = 'The task was not shown';

const TONES: Readonly<Record<TaskOutcome, Tone>> = {
  running: 'plain',
  OK: 'good',
  'OK with warnings': 'warning',
  'result UNKNOWN': 'warning',
  FAILED: 'bad',
};

const taskIdOption = defineOption<string>({
  summary: 'Id of the task in task list, or its UPID',
  example: 'id:…',
  read: (text) => {
    const upid = findPastedUpid(text);
    if (upid !== undefined) return { value: upid };
    if (startInTaskHandle(text.toLowerCase()) !== undefined) return { value: text.toLowerCase() };
    return { problem: `${quoteTyped(text)} is neither the short id of a task nor a whole UPID` };
  },
});

export const taskShow = defineCommand({
  name: 'task show',
  summary: 'One task of Proxmox: why it failed, who started it, and the end of its log',
  examples: ['task show tr0k2a4f1', 'task show id:UPID:ovh1:000A1B2C:0123ABCD:67890ABC:vzdump:103:root@pam:'],
  options: { id: taskIdOption },
  positional: ['id'],
  action: 'task.show',
  risk: 'read',
  private: true,
  async answer({ id }, context) {
    const { reader, root } = context;
    const upid = await findUpid(id, context);
    const task = await withRefusalTitle(NOT_SHOWN, () => reader.taskWithLog(upid), `see ${root}task list`);
    const [guests, starterOf, subjectOf] = await Promise.all([
      reader.guests(),
      findTaskStarters([task], context),
      findTaskSubjects([task], context),
    ]);
    const { name: starter, request } = starterOf(task);
    const outcome = outcomeOfTask(task);
    const subject = subjectOf(task);
    const lines = [...explainTask(task)];
    if (task.gap) lines.push(task.gap);
    const guest = guests.find(({ vmid }) => vmid === vmidOfTask(task));
    const mayReadLog = context.may('file.contents', guest);
    const tail = mayReadLog && task.lines.length > 0 ? logTail(task) : [];
    const details = [upid];
    if (!mayReadLog) details.unshift('Its log is shown only to those who may read files.');
    else if (tail.length < task.lines.length)
      details.unshift(`These are the last ${countOf(tail.length, 'line')}. All: pvenode task log UPID on ${task.node}`);
    return {
      title: `${describeTaskType(task.type)} ${outcome}: ${subject === '' ? task.node : `${subject} on ${task.node}`}`,
      tone: TONES[outcome],
      lines,
      facts: [{ label: 'Started by', value: starter }, ...(await timeFacts(task, context))],
      code: tail.length > 0 ? [tail.join('\n')] : undefined,
      offers: request === undefined ? [] : [{ label: 'Show its run', command: 'run show', options: { id: request } }],
      details,
      private: true,
    };
  },
});

async function findUpid(id: string, context: ReadContext): Promise<string> {
  const start = startInTaskHandle(id);
  if (start === undefined) {
    await assertNodeAnswers(id.split(':')[1] ?? '', context);
    return id;
  }
  const { tasks, gaps } = await findTasks(await nodesWithTasks(context), { since: start, until: start }, context);
  const [task, ...others] = tasks.filter((candidate) => handleOfTask(candidate) === id);
  if (task && others.length === 0) return task.upid;
  if (task) {
    const next = `name one: ${[task, ...others].map(({ upid }) => upid).join(' or ')}`;
    return fail('conflict', { what: NOT_SHOWN, why: `Several tasks have the id ${id}`, next });
  }
  const why = [`No task that you see has the id ${id}.`, ...gaps].join(' ');
  return fail(gaps.length > 0 ? 'unavailable' : 'not-found', { what: NOT_SHOWN, why, next: 'see {root}task list' });
}

/** Proxmox answers a path with an unknown node with an error about name lookups. */
async function assertNodeAnswers(name: string, context: ReadContext): Promise<void> {
  const { reader } = context;
  if (!(await nodesWithTasks(context)).includes(name)) {
    const why = `It ran on ${name}, and you see no such node in cluster ${reader.name}`;
    fail('not-found', { what: NOT_SHOWN, why, next: 'for a task of another cluster, add cluster:' });
  }
  if (findNodeByName(await reader.nodes(), name)?.online === false) {
    const why = `Only ${name} has its log, and ${name} is unreachable`;
    fail('unavailable', { what: NOT_SHOWN, why, next: 'ask again when it is back' });
  }
}

/** Only the list of its node says when a task ended, and that forgets a task sooner than its log goes. */
async function timeFacts({ upid, node, start, exit }: TaskWithLog, { reader, clock, zone }: ReadContext) {
  const facts: Fact[] = [{ label: 'Started', value: formatDayNear(toMs(start), clock.now(), zone) }];
  if (exit === undefined)
    return [...facts, { label: 'Running for', value: formatDuration(Math.max(0, toSeconds(clock.now()) - start)) }];
  const listed = answerOf(await attempt(() => reader.tasks(node, { since: start, until: start })));
  const end = listed?.tasks.find((task) => task.upid === upid)?.end;
  if (end !== undefined) facts.push({ label: 'Took', value: formatDuration(end - start) });
  return facts;
}
