import type { GuestDetail, Node } from '../../../src/core/cluster.ts';
import { naturalOrder } from '../../../src/core/text/order.ts';
import { asItIs, mappedBy, restarted } from '../fit/arrival.ts';
import { canRunOn } from '../fit/can-run.ts';
import { freeMemory } from '../fit/hardware.ts';
import { doubt, FINE, obstacle, together, type Verdict } from '../fit/verdict.ts';
import { byMachineDevices, byProcessor, movesAlive } from './alive.ts';
import { disksToMove, NO_DISKS } from './disks.ts';
import { byHa, comesAlong, preference } from './ha.ts';
import type { Place, Surroundings } from './parts.ts';

/**
 * This file says where a guest can go, what speaks against each node, and what a move there means. It reads nothing:
 * the caller has read the cluster (read-facts.ts), and may change the facts to count in guests that are on their way.
 */

/**
 * Returns every other node, the best first. In this order count: that the guest can go there, what HA prefers, a
 * replica, safe backups, a sure start, the least to copy, the most free memory.
 */
export function migrationTargets(guest: GuestDetail, facts: Surroundings): readonly Place[] {
  const rank = (target: Place) => [
    target.against.length === 0 ? 0 : 1,
    -preference(guest, target.node, facts),
    target.replica ? 0 : 1,
    target.backupHarm,
    target.risks.filter(({ code }) => UNSURE_START_CODES.has(code)).length,
    target.copies,
    -target.free,
  ];
  return facts.nodes
    .filter(({ name }) => name !== guest.node)
    .map((node) => placeOn(node, guest, facts))
    .map((target) => ({ place: target, ranks: rank(target) }))
    .toSorted((a, b) => compareRanks(a.ranks, b.ranks) || naturalOrder(a.place.node, b.place.node))
    .map(({ place: target }) => target);
}

/** Whether another node that could take the guest is worse for its backups. */
export const sparesBackups = ({ backupHarm }: Place, targets: readonly Place[]): boolean =>
  targets.some((other) => other.against.length === 0 && other.backupHarm > backupHarm);

const UNSURE_START_CODES = new Set(['bridge-unknown', 'snippet', 'next-start', 'processor-unknown']);

/** The first rank that differs decides. */
function compareRanks(ranks: readonly number[], others: readonly number[]): number {
  for (const [index, rank] of ranks.entries()) {
    const other = others[index];
    if (other !== undefined && rank !== other) return rank - other;
  }
  return 0;
}

export function placeOn(node: Node, guest: GuestDetail, facts: Surroundings): Place {
  const { name } = node;
  const base = { node: name, free: freeMemory(node), backupHarm: facts.backupHarm?.get(name) ?? 0 };
  if (!node.online)
    return { ...base, ...NO_DISKS, ...obstacle('offline', `${name} is offline`, 'wait until it is back') };
  const disks = disksToMove(guest, name, facts);
  const ha = { against: byHa(guest, node, facts), risks: comesAlong(guest, node, facts) };
  const verdict = together([
    ha,
    ha.against.length > 0 ? FINE : checkNotEmptied(name, facts),
    disks,
    ...byMachineDevices(guest, facts),
    byProcessor(guest, name, facts),
    checkStartThere(guest, node, facts),
    ...reportedObstacles(name, facts),
  ]);
  return { ...base, ...disks, ...verdict };
}

/** Without HA nothing would keep a guest from a node that is about to go off. */
function checkNotEmptied(node: string, { emptied }: Surroundings): Verdict {
  const found = emptied.get(node);
  return found ? obstacle('maintenance', found.why, found.next) : FINE;
}

/** A container is started anew there, with what is pending. A running VM takes that up only at some later start. */
function checkStartThere(guest: GuestDetail, node: Node, facts: Surroundings): Verdict {
  const mappedOn = mappedBy(guest, facts.objections);
  if (!movesAlive(guest)) return canRunOn({ ...restarted(guest, guest.status !== 'stopped'), mappedOn }, node, facts);
  const now = canRunOn({ ...asItIs(guest, true), mappedOn }, node, facts);
  if (!guest.next) return now;
  const later = canRunOn({ ...restarted(guest, false), mappedOn }, node, facts);
  const nextStartRisks = later.against.map(({ why }) =>
    doubt('next-start', `With its pending settings, its next start there FAILS: ${why}.`),
  );
  return together([now, { against: [], risks: later.risks }, ...nextStartRisks]);
}

/** Proxmox also knows the storages that only a snapshot or a saved state of the VM lies on. */
function reportedObstacles(node: string, { objections }: Surroundings): readonly Verdict[] {
  const { storages = [], devices = [] } = objections?.nodes.get(node) ?? {};
  return [
    ...storages.map((id) => obstacle(`storage:${id}`, `${node} has no storage ${id}, which it needs`)),
    ...devices.map((key) => obstacle(`device:${key}`, `${node} lacks the mapped device that its ${key} needs`)),
  ];
}
