import type { ClusterReader, Guest, HaService, ProbeAnswer } from '../../cluster/cluster.ts';
import { haGaveUp, haServiceFor } from '../../ha/ha.ts';
import type { ProbeOfKind, TimedTrace } from '../../plans/probe.ts';
import { reasonsNodeIsNeeded, usesHa } from '../../pve/node-needed.ts';
import {
  describeRemainingGuests,
  isGuestMigrating,
  type RemainingGuest,
  remainingGuests,
} from '../../pve/remaining-guests.ts';
import { findFailedTasks } from '../failed-tasks.ts';
import { probeAnswer, unlessUnreachable } from '../lookups.ts';
import type { Condition, ProbedCluster } from '../operation.ts';

declare module '../../plans/probe.ts' {
  interface Probes {
    /**
     * With `spare`, no guest runs or is worked on there, and quorum and Ceph hold without the node. Without it, HA has
     * the node in maintenance and has moved its own guests away. `arrive` lists the guests that HA moves, which must run
     * again elsewhere.
     */
    'node-empty': {
      readonly node: string;
      readonly spare: boolean;
      readonly arrive?: readonly number[];
      /** These guests may still run there. */
      readonly except?: readonly number[];
      /** People have approved that the cluster has no quorum without the node. */
      readonly losesQuorum?: true;
    };
  }
}

export const NODE_EMPTY = { onlyWaits: true, probe: probeNodeEmpty } satisfies Condition<'node-empty'>;

/** A guest on its way counts on both sides: it has not left before it has arrived. */
async function probeNodeEmpty(
  cluster: ProbedCluster,
  wanted: ProbeOfKind<'node-empty'>,
  trace: TimedTrace,
): Promise<ProbeAnswer> {
  const { node, spare, arrive = [], except = [] } = wanted;
  const reader = cluster.freshReader();
  const [guests, services, guestsAsNodeSays] = await Promise.all([
    reader.guests(),
    reader.haServices(),
    unlessUnreachable(reader.guestsOf(node)),
  ]);
  const there = guestsAsNodeSays ?? guests.filter((guest) => guest.node === node);
  const remaining = remainingGuests(there, services).filter(
    ({ guest, because }) => because !== 'runs' || !except.includes(guest.vmid),
  );
  // The maintenance moves only HA's guests. Waiting for any other would take hours, so the last check names it.
  const awaited = spare ? remaining : remaining.filter(({ guest }) => isMovedByHa(guest, services));
  if (awaited.length > 0) return explainRemaining(cluster, node, awaited, trace);
  const expected = guests.filter(({ vmid }) => arrive.includes(vmid));
  const missing = await reportGuestsNotArrived(cluster, expected, services, trace);
  if (missing) return missing;
  if (spare) return checkMayGoOff(wanted, reader);
  return checkMaintenance(node, reader);
}

function isMovedByHa(guest: Guest, services: readonly HaService[]): boolean {
  const service = haServiceFor(guest, services);
  return service !== undefined && !haGaveUp(service);
}

/** HA starts a container only in a round after it has moved it, and that start may fail (pve-ha-manager 5.2, source). */
export async function reportGuestsNotArrived(
  cluster: ProbedCluster,
  guests: readonly Guest[],
  services: readonly HaService[],
  trace: TimedTrace,
): Promise<ProbeAnswer | undefined> {
  const reader = cluster.freshReader();
  const isDown = async (guest: Guest) => {
    if (isGuestMigrating(guest, services)) return true;
    // Somebody may have told HA meanwhile to keep it off.
    if (haServiceFor(guest, services)?.requested !== 'started') return false;
    return (await unlessUnreachable(reader.guestDetail(guest)))?.status !== 'running';
  };
  const downStates = await Promise.all(guests.map(isDown));
  const down = guests.filter((_, index) => downStates[index]);
  if (down.length === 0) return undefined;
  const describe = (guest: Guest) => {
    if (isGuestMigrating(guest, services)) return `${joinVmidsAndNames([guest])} is still being moved`;
    return `${joinVmidsAndNames([guest])} does not run on ${guest.node}`;
  };
  const evidence = down.map(describe).join('; ');
  const absent = probeAnswer('absent', evidence);
  const givenUp = down.filter((guest) => haGaveUp(haServiceFor(guest, services)));
  if (givenUp.length === 0) return absent;
  const errors = givenUp.slice(0, MAX_EXPLAINED).map(async (guest) => {
    const failed = await findFailedTasks(cluster, guest, ['start'], trace);
    return failed ? [`${joinVmidsAndNames([guest])} did not start: ${failed.why}`] : [];
  });
  const lines = [`${evidence}: HA gave up (state "error")`, ...(await Promise.all(errors)).flat()];
  return { ...absent, gaveUp: lines.join('\n') };
}

/** The order alone proves nothing: a manager that is disarmed ignores it (PVE 9.2). */
async function checkMaintenance(node: string, reader: ClusterReader): Promise<ProbeAnswer> {
  const { hastate = 'online' } = (await reader.nodes()).find(({ name }) => name === node) ?? {};
  if (hastate === 'maintenance') return probeAnswer('done', `HA runs no guest on ${node}`);
  return probeAnswer('absent', `HA has not begun the maintenance of ${node} (state "${hastate}")`);
}

async function checkMayGoOff(
  { node, losesQuorum }: ProbeOfKind<'node-empty'>,
  reader: ClusterReader,
): Promise<ProbeAnswer> {
  const [guests, services, nodes, membership, ceph] = await Promise.all([
    reader.guests(),
    reader.haServices(),
    reader.nodes(),
    reader.membership('each-node'),
    reader.ceph(),
  ]);
  const moving = guests.filter((guest) => isGuestMigrating(guest, services));
  if (moving.length > 0)
    return probeAnswer(
      'absent',
      `${node} must not be switched off yet: ${joinVmidsAndNames(moving)} is being moved, perhaps to it`,
    );
  const needs = reasonsNodeIsNeeded(node, { nodes, membership, ceph, mayLoseQuorum: losesQuorum && !usesHa(services) });
  if (needs.length === 0) return probeAnswer('done', `no guest runs on ${node}`);
  return probeAnswer(
    'absent',
    `${node} is empty, but must not be switched off: ${needs.map(({ why }) => why).join('; ')}`,
  );
}

/** At most this many guests are named with the reason why their move or start failed. */
const MAX_EXPLAINED = 3;
/** One move may fail by chance. After so many in a row, waiting helps only against a lock. */
const HOPELESS_AFTER = 3;
const LOCKED = /is locked|can't lock/;

/** HA tries again and again, and only the tasks of its moves tell what keeps a guest (PVE 9.2, source). */
async function explainRemaining(
  cluster: ProbedCluster,
  node: string,
  remaining: readonly RemainingGuest[],
  trace: TimedTrace,
): Promise<ProbeAnswer> {
  const guests = remaining.map(({ guest }) => guest);
  const failures: string[] = [];
  let isHopeless = true;
  for (const [index, guest] of guests.entries()) {
    if (index >= MAX_EXPLAINED && !isHopeless) break;
    const failed = await findFailedTasks(cluster, guest, ['migrate'], trace, HOPELESS_AFTER);
    if (failed) failures.push(`${joinVmidsAndNames([guest])} could not be moved: ${failed.why}`);
    if (!failed || failed.count < HOPELESS_AFTER || LOCKED.test(failed.why)) isHopeless = false;
  }
  const notRunning = remaining.filter(({ because }) => because !== 'runs');
  const evidence = [
    `${joinVmidsAndNames(guests)} still on ${node}`,
    ...describeRemainingGuests(node, notRunning, joinVmidsAndNames),
    ...failures.slice(0, MAX_EXPLAINED),
  ].join('\n');
  const absent = probeAnswer('absent', evidence);
  return isHopeless ? { ...absent, gaveUp: evidence } : absent;
}

export const joinVmidsAndNames = (guests: readonly Guest[]): string =>
  guests.map(({ vmid, name }) => `${vmid} ${name}`.trim()).join(', ');
