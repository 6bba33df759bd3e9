import { toBotClock } from '../nodes/evidence.ts';
import { noteOutageFoundLate } from '../nodes/index.ts';
import { readStartedTasks, type StartedTask } from '../task-rows.ts';
import { seeFailedHaTasks } from './failed-tasks.ts';
import { newFailoverMove } from './failover.ts';
import { type HaContext, type HaMemory, type HaMove, servicesWithMove, vmidInSid } from './memory.ts';
import { reportHaMove } from './move-news.ts';

/** The tasks of the cluster give more exact times than HA, say who asked for a move, and show what happened between polls. */

/** A task belongs to a move even if it began up to these seconds before the move was seen. */
const TASK_LEAD = 30;

const isStart = ({ type }: StartedTask): boolean => type === 'vzstart' || type === 'qmstart';

/** Takes in the answer of `/cluster/tasks`. */
export function seeClusterTasks(context: HaContext, data: unknown): void {
  const { memory } = context;
  const tasks = readStartedTasks(data).map((task) => withBotClock(memory, task));
  for (const { type, node: name, starttime, endtime } of tasks) {
    const node = memory.nodes[name];
    if (node && type === 'stopall') node.stoppedAll = Math.max(node.stoppedAll ?? 0, endtime ?? starttime);
  }

  seeFailedHaTasks(context, tasks);

  for (const { sid, move } of servicesWithMove(memory)) {
    const guestTasks = tasks.filter(({ id }) => id === String(vmidInSid(sid)));
    if (move.kind === 'undecided') decideKind(context, sid, move, guestTasks);
    else if (refineMove(move, guestTasks) && move.endedAt !== undefined) reportHaMove(context, sid, move);
  }
}

function withBotClock(memory: HaMemory, task: StartedTask): StartedTask {
  const { node, starttime, endtime } = task;
  return {
    ...task,
    starttime: toBotClock(memory, node, starttime),
    endtime: endtime === undefined ? undefined : toBotClock(memory, node, endtime),
  };
}

/** A start on the new node without a migration before it was a failover (pve-ha-manager 5.2). */
function decideKind(context: HaContext, sid: string, move: HaMove, guestTasks: readonly StartedTask[]): void {
  const recent = guestTasks.filter(({ starttime }) => starttime >= move.startedAt - TASK_LEAD);
  if (recent.some(({ type }) => /^(vz|q)migrate$|^hamigrate$/.test(type))) {
    move.kind = 'planned';
    refineMove(move, guestTasks);
    if (move.endedAt !== undefined) reportHaMove(context, sid, move);
    return;
  }
  if (!recent.some((task) => isStart(task) && task.node === move.to)) return;

  const failover = newFailoverMove(context, sid, move.from, move.to);
  Object.assign(move, failover, {
    startedAt: move.startedAt,
    movedAt: move.movedAt,
    cause: 'found after the bot was away',
    dataLoss: failover.dataLoss && { ...failover.dataLoss, seconds: null },
  });
  refineMove(move, guestTasks);
  reportHaMove(context, sid, move);
  noteOutageFoundLate(context, move);
}

/** Returns whether the tasks have changed anything about the move. */
function refineMove(move: HaMove, guestTasks: readonly StartedTask[]): boolean {
  const hasNewRequester = takeRequester(move, guestTasks);
  const hasNewEnd = takeEndFromStartTask(move, guestTasks);
  return hasNewRequester || hasNewEnd;
}

function takeRequester(move: HaMove, guestTasks: readonly StartedTask[]): boolean {
  if (move.kind !== 'planned' || move.by !== undefined) return false;
  const request = guestTasks.find(
    ({ type, starttime }) =>
      type === 'hamigrate' && starttime >= move.startedAt - TASK_LEAD && starttime <= move.movedAt,
  );
  if (!request) return false;
  move.startedAt = Math.min(move.startedAt, request.starttime);
  move.by = request.user;
  return true;
}

/** HA itself shows that a guest runs up to 10 s after its start task. */
function takeEndFromStartTask(move: HaMove, guestTasks: readonly StartedTask[]): boolean {
  const { endedAt } = move;
  if (endedAt === undefined || move.endedAtTask || move.live) return false;
  const startTimes = guestTasks
    .filter((task) => isStart(task) && task.node === move.to)
    .filter(({ status }) => status === undefined || /^(OK|RUNNING|WARNINGS: \d+)$/.test(status))
    .map(({ starttime }) => starttime)
    .filter((starttime) => starttime >= move.movedAt - TASK_LEAD && starttime <= endedAt);
  if (startTimes.length === 0) return false;
  move.endedAt = Math.min(...startTimes);
  move.endedAtTask = true;
  return true;
}
