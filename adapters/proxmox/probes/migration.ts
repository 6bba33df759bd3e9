import type { ProbeAnswer } from '../../../src/core/cluster.ts';
import type { Probe } from '../../../src/core/plan.ts';
import { migrationResult } from '../../../src/core/pve/migration.ts';
import { readUpid, succeeded, wasKilled } from '../../../src/core/pve/upid.ts';
import type { Asker } from '../client.ts';
import { guestWord } from '../endpoints.ts';
import { statusOf } from '../guests.ts';
import { endOf, taskState, tasksOf } from '../tasks.ts';
import { answer, type OurTask, ourTask, type Spot, statusAt, type Timed, unlessSilent, wherever } from './lookups.ts';

type Asked = Extract<Probe, { readonly kind: 'guest-moved' }>;
interface Found {
  readonly spot: Spot;
  readonly seen: NonNullable<Awaited<ReturnType<typeof statusAt>>>;
}

/**
 * Where the configuration is, there the guest is, and never in two places. With HA the task only files the wish: what counts
 * is the guest itself, which HA starts on the target after it has moved (PVE 9.2).
 */
export async function guestMoved(client: Asker, wanted: Asked, trace: Timed): Promise<ProbeAnswer> {
  const own = wanted.type === 'lxc' ? 'vzmigrate' : 'qmigrate';
  const task = await unlessSilent(ourTask(client, wanted, [own, 'hamigrate'], trace));
  if (task?.running) return answer('running', `task ${task.upid} still runs`, task.upid);
  const found = await wherever(client, wanted, statusAt);
  if (found?.spot.type !== wanted.type)
    return answer('unknown', `${guestWord(wanted.type, wanted.vmid)} is not to be found on any node`, task?.upid);
  const seen = judge(wanted, found, task);
  if (task && succeeded(task.exit) && hasArrivedStopped(wanted, found))
    return arrivedStopped(client, seen, found, task);
  if (seen.state !== 'absent' || seen.underWay || !found.seen.ha?.managed) return seen;
  const gaveUp = await unlessSilent(haGaveUp(client, wanted, own, trace));
  return gaveUp === undefined ? seen : { ...seen, gaveUp };
}

/** Neither Proxmox nor HA is going to start it, so there is nothing to wait for. */
function hasArrivedStopped({ running, target }: Asked, { seen, spot }: Found): boolean {
  const staysOff = !seen.ha?.managed || seen.ha.state === 'stopped' || seen.ha.state === 'disabled';
  return running && spot.node === target && seen.status === 'stopped' && seen.lock !== 'migrate' && staysOff;
}

/** Proxmox moves a guest as it finds it. Only the log tells whether it still ran then. */
async function arrivedStopped(client: Asker, seen: ProbeAnswer, { spot }: Found, task: OurTask): Promise<ProbeAnswer> {
  const guest = guestWord(spot.type, spot.vmid);
  const { away } = migrationResult((await endOf(client, task.upid, task.exit)).result);
  if (away !== undefined) return { ...seen, gaveUp: `${guest} has moved to ${spot.node}, and stopped there` };
  return {
    ...answer('done', seen.evidence, task.upid),
    result: { stopped: true },
    warning: `${guest} was stopped meanwhile. It has moved to ${spot.node}, and stays off.`,
  };
}

/**
 * HA moves a guest with a task of its own, after ours that filed the wish. When that fails it leaves the guest where it is,
 * and does not try again (PVE 9.2, source).
 */
async function haGaveUp(client: Asker, { node, vmid }: Asked, type: string, trace: Timed): Promise<string | undefined> {
  const wish = readUpid(trace.upid);
  return wish?.type === 'hamigrate' ? failedMove(client, { node, vmid }, type, wish.start * 1000) : undefined;
}

/** Why the last move of a guest did not work, whoever began it; undefined: it worked, goes on, or there was none. */
export async function failedMove(
  client: Asker,
  { node, vmid }: Pick<Spot, 'node' | 'vmid'>,
  type: string,
  sinceMs: number,
  { orBefore = false }: { /** While HA tries again, why it failed before. */ readonly orBefore?: boolean } = {},
): Promise<string | undefined> {
  const [last, before] = await tasksOf(client, node, vmid, [type], sinceMs);
  for (const upid of [last, ...(orBefore ? [before] : [])]) {
    if (upid === undefined) return undefined;
    const { exit, running } = await taskState(client, upid, node);
    if (running) continue;
    if (succeeded(exit)) return undefined;
    const { cause = [] } = await endOf(client, upid, exit);
    return [exit, ...cause].join('\n');
  }
  return undefined;
}

function judge({ target, running }: Asked, { spot, seen }: Found, task: OurTask | undefined): ProbeAnswer {
  const state = statusOf(seen.status, seen.qmpstatus);
  const ha = seen.ha?.managed ? (seen.ha.state ?? 'unknown') : undefined;
  const lock = seen.lock === 'migrate' ? ', locked (migrate)' : '';
  const failed = task !== undefined && !succeeded(task.exit);
  const evidence = `${guestWord(spot.type, spot.vmid)} is ${state} on ${spot.node}${lock}${ha ? `, HA state ${ha}` : ''}`;
  if (state === 'unknown') return { ...answer('unknown', evidence, task?.upid), silent: true };
  const down = running && state === 'stopped';
  const there = spot.node === target;
  if (there && !down && !lock) return answer(task && !failed ? 'done' : 'already', evidence, task?.upid);
  // HA is at it until it says otherwise, and starts what it has moved.
  if (ha !== undefined && ha !== 'error' && (there || down || /^(migrate|relocate)$/.test(ha)))
    return { ...answer('absent', evidence, task?.upid), underWay: true };
  // Proxmox kills a task that takes more than 5 s to stop, and then nobody removes what it has copied (PVE 9.2).
  if (task && wasKilled(task.exit) && !there)
    return {
      ...answer('partial', `${evidence}. Half a copy of its disks may be left on ${target}`, task.upid),
      next: `before it moves again, look for that copy: {root}storage space node:${target}`,
    };
  // A restart that failed on either side, or a node that died with its work half done.
  if (there || down || lock) return answer('partial', evidence, task?.upid);
  return answer('absent', failed ? `${evidence}; its task ended: ${task.exit}` : evidence, task?.upid);
}
