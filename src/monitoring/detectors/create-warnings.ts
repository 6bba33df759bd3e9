import type { Detector, DetectorWorld, Step } from '../../core/news.ts';
import { GuestConfigAnswer } from '../../core/pve/answers/guest-config.ts';
import { TaskStatus } from '../../core/pve/answers/tasks.ts';
import type { Config } from '../../core/pve/guest-config.ts';
import { readUpid, succeeded } from '../../core/pve/upid.ts';
import { HOUR, MINUTE } from '../../core/time-units.ts';
import { guestName } from './guest-names.ts';
import { decoded, pathOf } from './read.ts';
import { type DetectedNews, type NewsFacts, stepped } from './step.ts';
import { numberedLogLines } from './task-rows.ts';

/** Reports a new container whose task was followed, with the warnings of that task. Warnings are no failure. */

interface Creation {
  vmid: number;
  node: string;
  start: number;
  /** This is the exit status of the task, which is absent while it runs. */
  exit?: string;
  warnings: string[];
}

export interface CreatedMemory {
  /** These are the tasks by UPID. Each is reported as soon as the config is read, or after a while without it. */
  making: Record<string, Creation>;
}

const TASK_PATH = /^\/nodes\/[^/]+\/tasks\/([^/]+)\/(status|log)$/;
const CONFIG_PATH = /^\/nodes\/([^/]+)\/lxc\/(\d+)\/config$/;
/** Both count from the start of the task. */
const WAIT_FOR_CONFIG = 2 * MINUTE;
const WAIT_FOR_EXIT = HOUR;

export const createdDetector: Detector<CreatedMemory> = {
  name: 'created',
  blank: { making: {} },
  wants(endpoint) {
    const path = pathOf(endpoint);
    return CONFIG_PATH.test(path) || (TASK_PATH.test(path) && decoded(path).includes(':vzcreate:'));
  },
  see(before, { endpoint, status, data, at }, world): Step<CreatedMemory> {
    if (status !== 200) return { memory: before, news: [] };
    const path = pathOf(endpoint);
    return stepped(before, world, (memory) => {
      const upid = TASK_PATH.exec(path)?.[1];
      if (upid === undefined) return seeConfig(memory, path, data, at, world);
      followTask(memory, decoded(upid), data);
      return [];
    });
  },
  pass: (before, at, world) => stepped(before, world, (memory) => stopWaiting(memory, at, world)),
};

function followTask(memory: CreatedMemory, upid: string, data: unknown): void {
  const task = readUpid(upid);
  if (task?.type !== 'vzcreate' || !/^\d+$/.test(task.id)) return;
  memory.making[upid] ??= { vmid: Number(task.id), node: task.node, start: task.start, warnings: [] };
  const creation = memory.making[upid];
  const state = TaskStatus.safeParse(data).data;
  if (state?.status === 'stopped' && state.exitstatus) creation.exit = state.exitstatus;
  const warnings = numberedLogLines(data).flatMap(({ t }) => /^WARN: (.*)$/.exec(t)?.[1] ?? []);
  if (warnings.length > 0) creation.warnings = warnings.slice(0, 10);
}

function seeConfig(memory: CreatedMemory, path: string, data: unknown, at: number, world: DetectorWorld) {
  const [, node, vmid] = CONFIG_PATH.exec(path) ?? [];
  for (const [upid, creation] of Object.entries(memory.making)) {
    if (creation.node !== node || creation.vmid !== Number(vmid) || creation.exit === undefined) continue;
    delete memory.making[upid];
    return createdNews(creation, at, world, GuestConfigAnswer.safeParse(data).data ?? {});
  }
  return [];
}

function stopWaiting(memory: CreatedMemory, at: number, world: DetectorWorld): DetectedNews[] {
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
  { hostname, net0 }: Config,
): DetectedNews[] {
  if (exit === undefined || !succeeded(exit)) return [];
  const ip = /(?:^|,)ip=([^,]+)/.exec(net0 ?? '')?.[1];
  const name = hostname || world.guests[vmid]?.name;
  let title = `Created: ${guestName({ vmid, name })} on ${node}`;
  const facts: NewsFacts = { vmid };
  if (ip) {
    title += `, ${ip}`;
    facts.ip = ip;
  }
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
      text: [title, ...warnings].join('\n'),
      facts: { ...facts, warnings },
    },
  ];
}
