import { worded } from '../../core/alerts/advice.ts';
import type { DetectedNews, Detector, DetectorWorld, Observation } from '../../core/alerts/news.ts';
import { HOUR, MINUTE } from '../../core/basics/time-units.ts';
import { TaskStatus } from '../../core/pve/answers/tasks.ts';
import type { GuestConfig } from '../../core/pve/guest-config.ts';
import { readUpid, taskSucceeded } from '../../core/pve/upid.ts';
import { linesAtMost } from '../../core/text/format.ts';
import { quoted, vmidAndName } from '../../core/text/parts.ts';
import { GUEST_CONFIG_PATH, readGuestConfig } from './guest-configs.ts';
import { decodePathPart, pathWithoutQuery } from './read-answers.ts';
import { numberedLogLines, TASK_PATH } from './task-rows.ts';

/** Reports a new container whose task was followed, with the warnings of that task. Warnings are no failure. */

interface Creation {
  vmid: number;
  node: string;
  start: number;
  /** The exit status of the task, which is absent while it runs. */
  exit?: string;
  warnings: string[];
}

export interface CreatedContainersMemory {
  /** The tasks by UPID. Each is reported as soon as the config is read, or after a while without it. */
  making: Record<string, Creation>;
}

/** Both count from the start of the task. */
const WAIT_FOR_CONFIG = 2 * MINUTE;
const WAIT_FOR_EXIT = HOUR;

export const createdContainersDetector: Detector<CreatedContainersMemory> = {
  name: 'created',
  initialMemory: { making: {} },
  readsEndpoint(endpoint) {
    const path = pathWithoutQuery(endpoint);
    return GUEST_CONFIG_PATH.test(path) || (TASK_PATH.test(path) && decodePathPart(path).includes(':vzcreate:'));
  },
  readAnswer(memory, answer, world) {
    if (answer.status !== 200) return [];
    const upid = TASK_PATH.exec(pathWithoutQuery(answer.endpoint))?.[1];
    if (upid === undefined) return seeConfig(memory, answer, world);
    followTask(memory, decodePathPart(upid), answer.data);
    return [];
  },
  passTime: stopWaiting,
};

function followTask(memory: CreatedContainersMemory, upid: string, data: unknown): void {
  const task = readUpid(upid);
  if (task?.type !== 'vzcreate' || !/^\d+$/.test(task.id)) return;
  memory.making[upid] ??= { vmid: Number(task.id), node: task.node, start: task.start, warnings: [] };
  const creation = memory.making[upid];
  const state = TaskStatus.safeParse(data).data;
  if (state?.status === 'stopped' && state.exitstatus) creation.exit = state.exitstatus;
  const warnings = numberedLogLines(data).flatMap(({ t }) => /^WARN: (.*)$/.exec(t)?.[1] ?? []);
  if (warnings.length > 0) creation.warnings = linesAtMost(warnings, 10);
}

function seeConfig(memory: CreatedContainersMemory, answer: Observation, world: DetectorWorld) {
  const { node, vmid, config = {} } = readGuestConfig(answer);
  for (const [upid, creation] of Object.entries(memory.making)) {
    if (creation.node !== node || creation.vmid !== vmid || creation.exit === undefined) continue;
    delete memory.making[upid];
    return createdNews(creation, answer.at, world, config);
  }
  return [];
}

function stopWaiting(memory: CreatedContainersMemory, at: number, world: DetectorWorld): DetectedNews[] {
  const news: DetectedNews[] = [];
  for (const [upid, creation] of Object.entries(memory.making)) {
    const timeLimit = creation.exit === undefined ? WAIT_FOR_EXIT : WAIT_FOR_CONFIG;
    if (at - creation.start < timeLimit) continue;
    delete memory.making[upid];
    news.push(...createdNews(creation, at, world, {}));
  }
  return news;
}

function createdNews(
  { vmid, node, exit, warnings, start }: Creation,
  at: number,
  world: DetectorWorld,
  { hostname, net0 }: GuestConfig,
): DetectedNews[] {
  if (exit === undefined || !taskSucceeded(exit)) return [];
  const ip = /(?:^|,)ip=([^,]+)/.exec(net0 ?? '')?.[1];
  const name = hostname || world.guests[vmid]?.name;
  const title = `Created: ${vmidAndName({ vmid, name })} on ${node}${ip ? `, ${ip}` : ''}`;
  const lines = warnings.map((warning) => [quoted(warning)]);
  return [
    {
      kind: 'ct-created',
      severity: 'info',
      phase: 'note',
      incident: `guest/${vmid}/created`,
      guest: { vmid, type: 'lxc', name },
      node,
      startedAt: start,
      at: Math.max(at, start),
      ...worded(title, lines),
      facts: { vmid, ip, warnings },
    },
  ];
}
