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
 * Where a guest can go, what speaks against each node, and what it means there. Pure: who asks has read the cluster
 * (read.ts), and may change what was read, to reckon with guests that are on their way.
 */

/**
 * Every other node, the best first: where it can go, what HA prefers, the replica, where its backups are
 * safe, where it surely starts, the least to copy, the most memory.
 */
export function migrationTargets(guest: GuestDetail, around: Surroundings): readonly Place[] {
  const rank = (place: Place) => [
    place.against.length === 0 ? 0 : 1,
    -preference(guest, place.node, around),
    place.replica ? 0 : 1,
    place.backupHarm,
    place.risks.filter(({ code }) => START_IN_DOUBT.has(code)).length,
    place.copies,
    -place.free,
  ];
  return around.nodes
    .filter(({ name }) => name !== guest.node)
    .map((node) => placeOn(node, guest, around))
    .map((place) => ({ place, ranks: rank(place) }))
    .toSorted((a, b) => compare(a.ranks, b.ranks) || naturalOrder(a.place.node, b.place.node))
    .map(({ place }) => place);
}

/** Whether another node that could take the guest is worse for its backups. */
export const sparesBackups = ({ backupHarm }: Place, places: readonly Place[]): boolean =>
  places.some((other) => other.against.length === 0 && other.backupHarm > backupHarm);

const START_IN_DOUBT = new Set(['bridge-unknown', 'snippet', 'next-start', 'processor-unknown']);

function compare(one: readonly number[], other: readonly number[]): number {
  const at = one.findIndex((value, index) => value !== other[index]);
  return at < 0 ? 0 : one[at]! - other[at]!;
}

export function placeOn(node: Node, guest: GuestDetail, around: Surroundings): Place {
  const { name } = node;
  const where = { node: name, free: freeMemory(node), backupHarm: around.backupHarm?.get(name) ?? 0 };
  if (!node.online)
    return { ...where, ...NO_DISKS, ...obstacle('offline', `${name} is offline`, 'wait until it is back') };
  const disks = disksToMove(guest, name, around);
  const ha = { against: byHa(guest, node, around), risks: comesAlong(guest, node, around) };
  const verdict = together([
    ha,
    ha.against.length > 0 ? FINE : byEmptied(name, around),
    disks,
    ...byMachineDevices(guest, around),
    byProcessor(guest, name, around),
    runsThere(guest, node, around),
    ...byProxmox(name, around),
  ]);
  return { ...where, ...disks, ...verdict };
}

/** Without HA nothing would keep a guest from a node that is about to go off. */
function byEmptied(node: string, { emptied }: Surroundings): Verdict {
  const found = emptied.get(node);
  return found ? obstacle('maintenance', found.why, found.next) : FINE;
}

/** A container is started anew there, with what is pending. A running VM takes that up only at some later start. */
function runsThere(guest: GuestDetail, node: Node, around: Surroundings): Verdict {
  const mappedOn = mappedBy(guest, around.objections);
  if (!movesAlive(guest)) return canRunOn({ ...restarted(guest, guest.status !== 'stopped'), mappedOn }, node, around);
  const now = canRunOn({ ...asItIs(guest, true), mappedOn }, node, around);
  if (!guest.next) return now;
  const later = canRunOn({ ...restarted(guest, false), mappedOn }, node, around);
  const fails = later.against.map(({ why }) =>
    doubt('next-start', `With its pending settings, its next start there FAILS: ${why}.`),
  );
  return together([now, { against: [], risks: later.risks }, ...fails]);
}

/** Proxmox also knows the storages that only a snapshot or a saved state of the VM lies on. */
function byProxmox(node: string, { objections }: Surroundings): readonly Verdict[] {
  const { storages = [], devices = [] } = objections?.nodes.get(node) ?? {};
  return [
    ...storages.map((id) => obstacle(`storage:${id}`, `${node} has no storage ${id}, which it needs`)),
    ...devices.map((key) => obstacle(`device:${key}`, `${node} lacks the mapped device that its ${key} needs`)),
  ];
}
