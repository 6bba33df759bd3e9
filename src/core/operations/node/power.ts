import { MINUTE, toMs, toSeconds } from '../../basics/time-units.ts';
import { stopChange } from '../../changes/common-changes.ts';
import type { Node, ProbeAnswer } from '../../cluster/cluster.ts';
import type { ByHand, ByHandFacts } from '../../commands/by-hand.ts';
import type { ApiCall } from '../../plans/effects.ts';
import type { PlannedStep } from '../../plans/plan.ts';
import type { ProbeOfKind, TimedTrace } from '../../plans/probe.ts';
import { TasksAnswer } from '../../pve/answers/for-commands.ts';
import { apiPath } from '../../pve/api-path.ts';
import { apiReads } from '../../pve/api-reads.ts';
import { readUpid } from '../../pve/upid.ts';
import { guestTaskType, probeAnswer, stepStartOnNodeMs, unlessUnreachable } from '../lookups.ts';
import type { Operation, ProbedCluster } from '../operation.ts';
import { joinVmidsAndNames, reportGuestsNotArrived } from './empty.ts';
import { hasBootedSinceStep, isPowerOrderLost } from './power-order.ts';

declare module '../../plans/probe.ts' {
  interface Probes {
    /**
     * The node is in the state `want`.
     * - `off`: it is switched off.
     * - `rebooted`: it has booted since the step began, and the guests in `starts`, which it starts by itself, run or
     *   have had three minutes.
     * - `ready`: it is not in maintenance.
     */
    'node-power': {
      readonly node: string;
      readonly want: 'off' | 'rebooted' | 'ready';
      readonly starts: readonly number[];
      /** The guests that are known to go down with the node. Any others that do are counted in the result. */
      readonly goes?: readonly number[];
      /**
       * For `ready`, the guests that HA moves back. Those that it leaves where they are appear as `stayed` in the
       * result.
       */
      readonly arrive?: readonly number[];
      /** The cluster has no other node, so nobody can be asked once this one is off. */
      readonly sole?: true;
    };
  }
}

type PowerProbe = ProbeOfKind<'node-power'>;

/**
 * Reboots a node or shuts it down cleanly. The call has no task and is answered before anything happens (PVE 8.4 and
 * 9.2), so only the state of the node counts. A repeat could hit the node that has just come back. `starts` are the
 * guests that the node starts by itself.
 */
export function nodePowerStep(
  node: string,
  command: 'reboot' | 'shutdown',
  { starts = [], goes, sole }: Partial<Pick<PowerProbe, 'starts' | 'goes' | 'sole'>>,
): PlannedStep<ApiCall> {
  const { want, says, seconds } = powerDetails(node, command);
  let probe: PowerProbe = { kind: 'node-power', node, want, starts };
  if (goes) probe = { ...probe, goes };
  if (sole) probe = { ...probe, sole };
  return {
    name: command,
    says,
    call: { method: 'POST', path: apiPath('nodes', node, 'status'), params: { command } },
    probe,
    repeat: 'never',
    settle: { probe, seconds },
    otherwise: `look at the screen of ${node}: at its console, or through its management card`,
  };
}

/** Within this time a node has booted and started the guests that it starts by itself. Those with a delay come later. */
const REBOOT_SECONDS = 30 * MINUTE;

const SHUTDOWN_SECONDS = 10 * MINUTE;

function powerDetails(node: string, command: 'reboot' | 'shutdown') {
  if (command === 'shutdown') return { want: 'off', says: `Shutting ${node} down`, seconds: SHUTDOWN_SECONDS } as const;
  return {
    want: 'rebooted',
    says: `Rebooting ${node}, and waiting until it is back`,
    seconds: REBOOT_SECONDS,
  } as const;
}

const nodePowerByHand =
  (verb: 'reboot' | 'shutdown') =>
  ({ node }: { readonly node?: string }, { nodeCount }: ByHandFacts): ByHand => ({
    does: `${verb === 'reboot' ? 'reboot' : 'shut down'} ${node ?? 'the node'}`,
    on: node ?? 'that node',
    caution: `The guests go down with the node.${nodeCount === 1 ? '' : ' First check whether quorum holds without it: pvecm status'}`,
    lines: [verb === 'reboot' ? 'systemctl reboot' : 'systemctl poweroff'],
  });

export const POWER_NODE = {
  steps: { nodePowerStep },
  undo: { none: 'the API cannot switch a node on' },
  privileges: [{ path: '/nodes', privileges: ['Sys.PowerMgmt'] }],
  byHand: nodePowerByHand,
  changes: ({ node, want, goes }) => [
    { kind: 'node-off', node, reboot: want !== 'off', does: ['interrupts'] },
    ...(goes ?? []).map((vmid) => stopChange({ vmid, how: 'with-node' })),
  ],
  guard: null,
  proof: 'trace',
  probe: probeNodePower,
} satisfies Operation<'node-power'>;

async function probeNodePower(
  cluster: ProbedCluster,
  probe: ProbeOfKind<'node-power'>,
  trace: TimedTrace,
): Promise<ProbeAnswer> {
  const { goes, node, sole, want } = probe;
  const takesApiAlong = want === 'off' && sole;
  const nodes = takesApiAlong ? await nodesUnlessGone(cluster) : await cluster.freshReader().nodes();
  if (nodes === undefined) return probeAnswer('done', `${node} no longer answers`);
  const found = nodes.find(({ name }) => name === node);
  if (!found?.online && want === 'off') return probeAnswer('done', `${node} is unreachable`);
  if (!found?.online) return probeAnswer('absent', `${node} is unreachable`);
  const mayBeLost = want !== 'ready' && found.uptime !== undefined && !hasBootedSinceStep(found.uptime, trace);
  if (mayBeLost && (await unlessUnreachable(isPowerOrderLost(cluster, node, trace)))) {
    const wanted = want === 'off' ? 'shut down' : 'rebooted';
    const evidence = `${node} was not ${wanted}: it has been up all the time, and is not going down`;
    return { ...probeAnswer('absent', evidence), neverBegan: true };
  }
  const judged = await judgePower(found, cluster, probe, trace);
  const also = goes && (await unlessUnreachable(countUnplannedShutdowns(cluster, node, goes, trace)));
  if (!also) return judged;
  return { ...judged, result: Object.assign({ also }, judged.result) };
}

/** This long after a boot, the probe no longer waits for guests that were to start by themselves. */
const AUTOSTART_WAIT = 3 * MINUTE;

async function judgePower(
  { hastate = 'online', name, uptime }: Node,
  cluster: ProbedCluster,
  { arrive = [], starts, want }: ProbeOfKind<'node-power'>,
  trace: TimedTrace,
): Promise<ProbeAnswer> {
  if (want === 'off') return probeAnswer('absent', `${name} is still up`);
  if (want === 'ready' && hastate !== 'online') return probeAnswer('absent', `${name}: state of HA "${hastate}"`);
  if (want === 'ready') return checkGuestsReturned(name, arrive, trace, cluster);
  if (uptime === undefined || !hasBootedSinceStep(uptime, trace))
    return probeAnswer('absent', `${name} has not rebooted`);
  const guests = await cluster.freshReader().guests();
  const missing = guests.filter(({ vmid, status }) => starts.includes(vmid) && status !== 'running');
  if (missing.length > 0 && uptime < AUTOSTART_WAIT)
    return probeAnswer('absent', `${name} is back, and starts ${joinVmidsAndNames(missing)}`);
  const back = probeAnswer('done', `${name} is back`);
  return missing.length > 0 ? { ...back, result: { notStarted: missing.map(({ vmid }) => vmid) } } : back;
}

/** HA begins a move within two of its rounds of 10 s. A guest that it has not touched by then stays where it is. */
const HA_BEGINS_MS = toMs(MINUTE);

async function checkGuestsReturned(
  node: string,
  arrive: readonly number[],
  trace: TimedTrace,
  cluster: ProbedCluster,
): Promise<ProbeAnswer> {
  const reader = cluster.freshReader();
  const ready = probeAnswer('done', `${node} takes guests`);
  if (arrive.length === 0) return ready;
  const [guests, services] = await Promise.all([reader.guests(), reader.haServices()]);
  const expected = guests.filter(({ vmid }) => arrive.includes(vmid));
  const missing = await reportGuestsNotArrived(cluster, expected, services, trace);
  if (missing) return missing;
  const away = expected.filter((guest) => guest.node !== node);
  if (away.length > 0 && trace.now - trace.intentAt < HA_BEGINS_MS)
    return probeAnswer('absent', `HA has not begun to move ${joinVmidsAndNames(away)}`);
  return { ...ready, result: { stayed: away.map(({ vmid }) => vmid) } };
}

/** A node is unreachable for a moment also when only its API restarts. One that was told to go off stays so. */
const TRIES_UNTIL_GONE = 3;

const RETRY_PAUSE_MS = 10_000;

async function nodesUnlessGone(cluster: ProbedCluster): Promise<readonly Node[] | undefined> {
  for (let tries = 1; ; tries++) {
    const nodes = await unlessUnreachable(cluster.freshReader().nodes());
    if (nodes || tries === TRIES_UNTIL_GONE) return nodes;
    await cluster.wait(RETRY_PAUSE_MS);
  }
}

/** A node that goes down shuts each guest down with a task, which it still knows when it is back (PVE 9.2, source). */
async function countUnplannedShutdowns(
  cluster: ProbedCluster,
  node: string,
  goes: readonly number[],
  trace: TimedTrace,
): Promise<number> {
  const since = Math.floor(toSeconds(await stepStartOnNodeMs(cluster, node, trace)));
  const guestsWithTask = async (action: string): Promise<Set<number>> => {
    const vmids = new Set<number>();
    for (const type of [guestTaskType('lxc', action), guestTaskType('qemu', action)]) {
      for (const { upid } of await cluster.read(apiReads.tasksOfType(node, since, type), TasksAnswer)) {
        const task = readUpid(upid);
        if (task?.type === type) vmids.add(Number(task.id));
      }
    }
    return vmids;
  };
  const unplanned = [...(await guestsWithTask('shutdown'))].filter((vmid) => !goes.includes(vmid));
  if (unplanned.length === 0) return 0;
  // HA shuts a container down to move it, and the last of those may have left only seconds before the order.
  const moved = await guestsWithTask('migrate');
  return unplanned.filter((vmid) => !moved.has(vmid)).length;
}

/** Counts the guests that went down with the node although no plan had named them: they started after the last check. */
export function countUnplannedStops(result: unknown): number {
  if (result === null || typeof result !== 'object' || !('also' in result)) return 0;
  return typeof result.also === 'number' ? result.also : 0;
}

/** Lists the guests that HA was expected to move back to the node, but left where they were. */
export function guestsNotMovedBack(result: unknown): readonly unknown[] {
  if (result === null || typeof result !== 'object' || !('stayed' in result)) return [];
  return Array.isArray(result.stayed) ? result.stayed : [];
}

/** Lists the guests that the node was to start by itself, and that did not run when the wait for them ended. */
export function guestsNotStartedByBoot(result: unknown): readonly unknown[] {
  if (result === null || typeof result !== 'object' || !('notStarted' in result)) return [];
  return Array.isArray(result.notStarted) ? result.notStarted : [];
}
