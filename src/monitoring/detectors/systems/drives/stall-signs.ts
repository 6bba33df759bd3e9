import { z } from 'zod';
import type { Observation } from '../../../../core/news.ts';
import { RrdRow } from '../../../../core/pve/answers/rrd.ts';
import { name, pathOf, rows, text } from '../../read.ts';
import { taskRows } from '../../task-rows.ts';
import { isOfKernel, kernelPools } from '../pools/kernel.ts';
import { hasNoZfs, isResilvering, isScrubbing, LIST, POOL } from '../pools/status.ts';
import { ANSWERED, nodeQuestion } from '../readings.ts';
import type { Scene } from '../system.ts';

/** The signs that the drives of a node hang, and the work that only looks like it. Times are epoch seconds. */

export interface Activity {
  /** The last time that the node answered one of these questions. */
  heardAt?: number;
  hasPools?: boolean;
  /** By pool, the transaction group that it was writing out when it was last asked. */
  syncing?: Record<string, Lasting & { readonly group: number }>;
  /** The node program cannot tell that. */
  hasNoKernel?: boolean;
  /** By pool, or by `''` for their list: questions to `zpool` that ran out of time. */
  unanswered?: Record<string, Lasting>;
  /** Other questions to the node fail too. */
  isSilent?: boolean;
  /** Pools that are suspended, which has an alert of its own. */
  suspended?: string[];
  pressure?: Pressure;
  /** The last minutes were bad, but it has not lasted yet. */
  isPressed?: boolean;
  /** Pools that are being scrubbed or resilvered. */
  scanning?: string[];
  /** When a backup, a scrub or the like was last seen at work. */
  busyAt?: number;
  /** Whether the last sign of a stall ended with an answer that showed things working, or only went out of sight. */
  hasRecovered?: boolean;
}

export interface Lasting {
  readonly since: number;
  readonly at: number;
}

export interface Pressure extends Lasting {
  readonly percent: number;
  /** Proxmox VE 8 has no pressure. */
  readonly isIowait: boolean;
}

const OF_NODE = /^\/nodes\/([^/]+)\/(rrddata|status)$/;
const TASKS = '/cluster/tasks';

export function wantsForActivity(endpoint: string): boolean {
  const path = pathOf(endpoint);
  return path === TASKS || isOfKernel(endpoint) || [OF_NODE, LIST, POOL].some((pattern) => pattern.test(path));
}

export function seeActivity(all: Record<string, Activity>, seen: Observation, scene: Scene): void {
  const path = pathOf(seen.endpoint);
  if (path === TASKS) {
    seeTasks(all, seen);
    return;
  }
  const ofZfs = LIST.exec(path) ?? POOL.exec(path);
  const [, node = nodeQuestion(seen.endpoint)!.node, what = ''] = ofZfs ?? OF_NODE.exec(path) ?? [];
  all[node] ??= {};
  const activity = all[node];
  if (seen.status === 200) activity.heardAt = seen.at;
  if (ofZfs) seeZpool(activity, decodeURIComponent(what), seen);
  else if (what === 'rrddata') seePressure(activity, node, seen, scene);
  else if (what === 'status') activity.isSilent = seen.status !== 200;
  else seeKernel(activity, seen);
}

function seeKernel(activity: Activity, { status, data, at }: Observation): void {
  const pools = status === ANSWERED.absent ? [] : kernelPools.safeParse(data).data?.pools;
  activity.hasNoKernel = status === ANSWERED.absent || status === ANSWERED.refused || undefined;
  if (!pools) return;
  const before = activity.syncing ?? {};
  const stuck = Object.keys(before).filter((pool) => before[pool]!.at > before[pool]!.since);
  const now = pools.flatMap(({ name: pool, syncing: group }) => {
    const since = before[pool]?.group === group ? before[pool]?.since : undefined;
    return group === undefined ? [] : [[pool, { group, since: since ?? at, at }] as const];
  });
  activity.syncing = Object.fromEntries(now);
  activity.suspended = pools.filter(({ health }) => health === 'SUSPENDED').map((pool) => pool.name);
  // A pool that is gone, as after a reboot, has not been seen to work.
  if (stuck.length > 0) activity.hasRecovered = stuck.every((pool) => pools.some((one) => one.name === pool));
}

const poolRow = z.object({ name, health: name });
const poolDetail = z.object({ scan: text.catch('') });

/** 596: the node that was asked gave up waiting for the other one. */
const isLate = ({ status, error = '' }: Observation): boolean =>
  status === 596 || (status !== 595 && /no answer in time|got timeout|timed out/i.test(error));

/** `pool` is empty for the list. */
function seeZpool(activity: Activity, pool: string, seen: Observation): void {
  const { status, data, error, at } = seen;
  const { [pool]: before, ...others } = activity.unanswered ?? {};
  if (isLate(seen)) {
    if (activity.hasPools !== false) activity.unanswered = { ...others, [pool]: { since: before?.since ?? at, at } };
    return;
  }
  if (status !== 200 && !hasNoZfs(error)) return;
  if (before) activity.hasRecovered = status === 200 && (pool !== '' || rows(poolRow, data).length > 0);
  activity.unanswered = others;
  activity.isSilent = undefined;
  if (pool) {
    const scan = poolDetail.safeParse(data).data?.scan ?? '';
    const scanning = (activity.scanning ?? []).filter((one) => one !== pool);
    if (activity.scanning?.includes(pool)) activity.busyAt = at;
    activity.scanning = isScrubbing(scan) || isResilvering(scan) ? [...scanning, pool] : scanning;
    return;
  }
  const pools = rows(poolRow, data);
  const isListed = (called: string) => pools.some((one) => one.name === called);
  if (!Object.keys(others).every(isListed)) activity.hasRecovered = false;
  activity.unanswered = Object.fromEntries(Object.entries(others).filter(([called]) => isListed(called)));
  activity.hasPools = pools.length > 0;
  activity.scanning = activity.scanning?.filter(isListed);
  activity.suspended = pools.filter(({ health }) => health === 'SUSPENDED').map((one) => one.name);
}

/** Tasks that read or write whole disks of guests. */
// biome-ignore format: this is a table
const HEAVY = ['vzdump', 'vzrestore', 'qmrestore', 'vzmigrate', 'qmigrate', 'vzclone', 'qmclone', 'qmmove', 'move_volume', 'imgcopy', 'wipedisk'];

function seeTasks(all: Record<string, Activity>, { data, at }: Observation): void {
  for (const { node, type = '', endtime = at } of taskRows(data)) {
    if (node === undefined || !HEAVY.includes(type)) continue;
    all[node] ??= {};
    all[node].busyAt = Math.max(all[node].busyAt ?? 0, Math.min(endtime, at));
  }
}

/** Seconds that the waiting must last. Pools are read as often, so a scrub behind it is known by then. */
const PRESSED_FOR = 900;
/** Seconds of calm that end it. */
const CALM_FOR = 300;

function seePressure(activity: Activity, node: string, { data, at }: Observation, { world }: Scene): void {
  const all = rows(RrdRow, data).sort((a, b) => a.time - b.time);
  const isIowait = !all.some(({ pressureiofull }) => pressureiofull !== undefined);
  const end = all.at(-1)?.time ?? 0;
  // The ages do not depend on the node's clock. Pressure is a percentage, iowait a fraction.
  const points = all.flatMap(({ time, iowait, pressureiofull }) => {
    const percent = isIowait ? iowait && iowait * 100 : pressureiofull;
    return percent === undefined ? [] : [{ age: end - time, percent }];
  });
  const latest = points.filter(({ age }) => age < CALM_FOR);
  if (latest.length === 0) return;
  const limit = world.limits.ioStall;
  if (latest.every(({ percent }) => percent < limit / 2)) {
    if (activity.pressure) activity.hasRecovered = true;
    activity.pressure = undefined;
    activity.isPressed = undefined;
    return;
  }
  const isBusy = Boolean(activity.scanning?.length) || isBackedUp(node, world.guests);
  if (isBusy) activity.busyAt = at;
  const wasIdle = at - (activity.busyAt ?? Number.NEGATIVE_INFINITY) >= PRESSED_FOR;
  const stretch = points.filter(({ age }) => age <= PRESSED_FOR);
  const high = stretch.filter(({ percent }) => percent >= limit);
  // Each point is a sample, and one in five may miss it.
  const hasLasted = wasIdle && high.length >= 0.8 * stretch.length && (high[0]?.age ?? 0) >= PRESSED_FOR - 120;
  activity.isPressed = !isBusy;
  if (!activity.pressure && !hasLasted) return;
  const percent = latest.reduce((sum, one) => sum + one.percent, 0) / latest.length;
  activity.pressure = { since: activity.pressure?.since ?? at - PRESSED_FOR, at, percent, isIowait };
}

function isBackedUp(node: string, guests: Scene['world']['guests']): boolean {
  return Object.values(guests).some((guest) => guest.node === node && guest.lock === 'backup');
}
