import type { Detector, DetectorWorld, News, Step } from '../../core/news.ts';
import { GuestConfigAnswer } from '../../core/pve/answers/guest-config.ts';
import { TaskStatus } from '../../core/pve/answers/tasks.ts';
import type { Config } from '../../core/pve/guest-config.ts';
import { readUpid, succeeded } from '../../core/pve/upid.ts';
import { guestName } from './guest-names.ts';
import { pathOf } from './read.ts';
import { stepped } from './step.ts';
import { numberedLogLines } from './task-rows.ts';

/** Containers that were made, where somebody followed the task: warnings are no failure. */

interface Making {
  vmid: number;
  node: string;
  start: number;
  exit?: string;
  warnings: string[];
}

export interface CreatedMemory {
  /** By UPID; told as soon as its config is read, or after a while without. */
  making: Record<string, Making>;
}

const TASK = /^\/nodes\/[^/]+\/tasks\/([^/]+)\/(status|log)$/;
const CONFIG = /^\/nodes\/([^/]+)\/lxc\/(\d+)\/config$/;
const PATIENCE = 120;
const AT_MOST = 3600;

export const createdDetector: Detector<CreatedMemory> = {
  name: 'created',
  blank: { making: {} },
  wants(endpoint) {
    const path = pathOf(endpoint);
    return CONFIG.test(path) || (TASK.test(path) && decodeURIComponentSafe(path).includes(':vzcreate:'));
  },
  see(before, { endpoint, status, data, at }, world): Step<CreatedMemory> {
    if (status !== 200) return { memory: before, news: [] };
    const path = pathOf(endpoint);
    const task = TASK.exec(path);
    return stepped(before, world, (memory) => {
      if (task) {
        follow(memory, decodeURIComponentSafe(task[1]!), data);
        return [];
      }
      const [, node, vmid] = CONFIG.exec(path)!;
      const found = Object.entries(memory.making).find(
        ([, one]) => one.node === node && one.vmid === Number(vmid) && one.exit !== undefined,
      );
      if (!found) return [];
      delete memory.making[found[0]];
      const config = GuestConfigAnswer.safeParse(data);
      return told(found[1], at, world, config.success ? config.data : {});
    });
  },
  pass(before, at, world) {
    const due = Object.entries(before.making).filter(
      ([, { exit, start }]) => at - start >= (exit === undefined ? AT_MOST : PATIENCE),
    );
    if (due.length === 0) return { memory: before, news: [] };
    return stepped(before, world, (memory) => {
      for (const [upid] of due) delete memory.making[upid];
      return due.flatMap(([, one]) => told(one, at, world, {}));
    });
  },
};

function follow(memory: CreatedMemory, upid: string, data: unknown): void {
  const read = readUpid(upid);
  if (read?.type !== 'vzcreate' || !/^\d+$/.test(read.id)) return;
  memory.making[upid] ??= { vmid: Number(read.id), node: read.node, start: read.start, warnings: [] };
  const making = memory.making[upid];
  const state = TaskStatus.safeParse(data);
  if (state.success && state.data.status === 'stopped' && state.data.exitstatus) making.exit = state.data.exitstatus;
  const warnings = numberedLogLines(data).flatMap(({ t }) => /^WARN: (.*)$/.exec(t)?.[1] ?? []);
  if (warnings.length > 0) making.warnings = warnings.slice(0, 10);
}

function told(
  { vmid, node, exit, warnings, start }: Making,
  at: number,
  world: DetectorWorld,
  { hostname, net0 }: Config,
): News[] {
  if (exit === undefined || !succeeded(exit)) return [];
  const ip = /(?:^|,)ip=([^,]+)/.exec(net0 ?? '')?.[1];
  const called = hostname || world.guests[vmid]?.name;
  return [
    {
      kind: 'ct-created',
      severity: 'info',
      phase: 'note',
      cluster: world.cluster,
      incident: `guest/${vmid}/created`,
      guest: { vmid, type: 'lxc', ...(called ? { name: called } : {}) },
      node,
      startedAt: start,
      at: Math.max(at, start),
      text: [`Created: ${guestName({ vmid, name: called })} on ${node}${ip ? `, ${ip}` : ''}`, ...warnings].join('\n'),
      facts: { vmid, ...(ip ? { ip } : {}), warnings },
    },
  ];
}

function decodeURIComponentSafe(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}
