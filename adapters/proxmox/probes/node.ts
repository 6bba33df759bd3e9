import type { Clock } from '../../../src/core/clock.ts';
import type { ClusterReader, Node, ProbeAnswer } from '../../../src/core/cluster.ts';
import { readUpid } from '../../../src/core/pve/upid.ts';
import { MINUTE, toMs, toSeconds } from '../../../src/core/time-units.ts';
import type { ReadOnlyClient } from '../client.ts';
import { apiReads } from '../endpoints.ts';
import { fetchAnswer } from '../fetch-answer.ts';
import { ProxmoxReader } from '../reader.ts';
import { TasksAnswer } from '../schema.ts';
import type { ProbeOfKind } from './evidence.ts';
import { guestTaskType, probeAnswer, stepStartOnNodeMs, type TimedTrace, unlessUnreachable } from './lookups.ts';
import { joinVmidsAndNames, reportGuestsNotArrived } from './node-empty.ts';
import { hasBootedSinceStep, isPowerOrderLost } from './power-order.ts';

/** This long after a boot, the probe no longer waits for guests that were to start by themselves. */
const AUTOSTART_WAIT = 3 * MINUTE;

const freshReader = (client: ReadOnlyClient, clock: Clock): ClusterReader =>
  new ProxmoxReader(client, clock, new Map());

export async function probeNodePower(
  client: ReadOnlyClient,
  clock: Clock,
  probe: ProbeOfKind<'node-power'>,
  trace: TimedTrace,
): Promise<ProbeAnswer> {
  const { goes, node, sole, want } = probe;
  const takesApiAlong = want === 'off' && sole;
  const nodes = takesApiAlong ? await nodesUnlessGone(client, clock) : await freshReader(client, clock).nodes();
  if (nodes === undefined) return probeAnswer('done', `${node} no longer answers`);
  const found = nodes.find(({ name }) => name === node);
  if (!found?.online && want === 'off') return probeAnswer('done', `${node} is unreachable`);
  if (!found?.online) return probeAnswer('absent', `${node} is unreachable`);
  const mayBeLost = want !== 'ready' && found.uptime !== undefined && !hasBootedSinceStep(found.uptime, trace);
  if (mayBeLost && (await unlessUnreachable(isPowerOrderLost(client, node, trace)))) {
    const wanted = want === 'off' ? 'shut down' : 'rebooted';
    const evidence = `${node} was NOT ${wanted}: it has been up all the time, and is not going down`;
    return { ...probeAnswer('absent', evidence), neverBegan: true };
  }
  const judged = await judgePower(found, freshReader(client, clock), probe, trace);
  const also = goes && (await unlessUnreachable(countUnplannedShutdowns(client, node, goes, trace)));
  if (!also) return judged;
  return { ...judged, result: Object.assign({ also }, judged.result) };
}

async function judgePower(
  { hastate = 'online', name, uptime }: Node,
  reader: ClusterReader,
  { arrive = [], starts, want }: ProbeOfKind<'node-power'>,
  { intentAt, now }: TimedTrace,
): Promise<ProbeAnswer> {
  if (want === 'off') return probeAnswer('absent', `${name} is still up`);
  if (want === 'ready' && hastate !== 'online') return probeAnswer('absent', `${name}: state of HA "${hastate}"`);
  if (want === 'ready') return checkGuestsReturned(name, arrive, now - intentAt, reader);
  if (uptime === undefined || !hasBootedSinceStep(uptime, { intentAt, now }))
    return probeAnswer('absent', `${name} has not rebooted`);
  const missing = (await reader.guests()).filter(({ vmid, status }) => starts.includes(vmid) && status !== 'running');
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
  waitedMs: number,
  reader: ClusterReader,
): Promise<ProbeAnswer> {
  const ready = probeAnswer('done', `${node} takes guests`);
  if (arrive.length === 0) return ready;
  const [guests, services] = await Promise.all([reader.guests(), reader.haServices()]);
  const expected = guests.filter(({ vmid }) => arrive.includes(vmid));
  const missing = await reportGuestsNotArrived(expected, services, reader);
  if (missing) return missing;
  const away = expected.filter((guest) => guest.node !== node);
  if (away.length > 0 && waitedMs < HA_BEGINS_MS)
    return probeAnswer('absent', `HA has not begun to move ${joinVmidsAndNames(away)}`);
  return { ...ready, result: { stayed: away.map(({ vmid }) => vmid) } };
}

/** A node is unreachable for a moment also when only its API restarts. One that was told to go off stays so. */
const TRIES_UNTIL_GONE = 3;
const RETRY_PAUSE_MS = 10_000;

async function nodesUnlessGone(client: ReadOnlyClient, clock: Clock): Promise<readonly Node[] | undefined> {
  for (let tries = 1; ; tries++) {
    const nodes = await unlessUnreachable(freshReader(client, clock).nodes());
    if (nodes || tries === TRIES_UNTIL_GONE) return nodes;
    await clock.wait(RETRY_PAUSE_MS, client.closing);
  }
}

/** A node that goes down shuts each guest down with a task, which it still knows when it is back (PVE 9.2, source). */
async function countUnplannedShutdowns(
  client: ReadOnlyClient,
  node: string,
  goes: readonly number[],
  trace: TimedTrace,
): Promise<number> {
  const since = Math.floor(toSeconds(await stepStartOnNodeMs(client, node, trace)));
  const guestsWithTask = async (action: string): Promise<Set<number>> => {
    const vmids = new Set<number>();
    for (const type of [guestTaskType('lxc', action), guestTaskType('qemu', action)]) {
      for (const { upid } of await fetchAnswer(client, apiReads.tasksOfType(node, since, type), TasksAnswer)) {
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
