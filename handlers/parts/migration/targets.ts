import type { GuestDetail, Node } from '../../../src/core/cluster.ts';
import { size } from '../../../src/core/text/format.ts';
import { naturalOrder } from '../../../src/core/text/order.ts';
import { disksToMove } from './disks.ts';
import { byHa, comesAlong, preference } from './ha.ts';
import { byDevices, byProcessor, isTied } from './hardware.ts';
import type { Obstacle, Place, Surroundings } from './parts.ts';

/**
 * Where a guest can go, what speaks against each node, and what it means there. Pure: who asks has read the cluster
 * (read.ts), and may change what was read, to reckon with guests that are on their way.
 */

/** Every other node, the best first: where it can go, what HA prefers, the replica, the least to copy, the most memory. */
export function migrationTargets(guest: GuestDetail, around: Surroundings): readonly Place[] {
  const rank = (place: Place) => [
    place.against.length === 0 ? 0 : 1,
    -preference(guest, place.node, around),
    place.replica ? 0 : 1,
    place.copies,
    -place.free,
  ];
  return around.nodes
    .filter(({ name }) => name !== guest.node)
    .map((node) => placeOn(node, guest, around))
    .toSorted((a, b) => compare(rank(a), rank(b)) || naturalOrder(a.node, b.node));
}

function compare(one: readonly number[], other: readonly number[]): number {
  const at = one.findIndex((value, index) => value !== other[index]);
  return at < 0 ? 0 : one[at]! - other[at]!;
}

function placeOn(node: Node, guest: GuestDetail, around: Surroundings): Place {
  const free = Math.max(0, (node.memoryTotal ?? 0) - (node.memoryUsed ?? 0));
  if (!node.online) {
    const offline = { code: 'offline', why: `${node.name} is offline`, next: 'wait until it is back' };
    return { node: node.name, against: [offline], risks: [], copies: 0, into: new Map(), free };
  }
  const disks = disksToMove(guest, node.name, around);
  const ha = byHa(guest, node, around);
  const memory = byMemory(guest, node, free);
  return {
    node: node.name,
    against: [
      ...(ha.length > 0 ? ha : byMaintenance(node)),
      ...disks.against,
      ...byDevices(guest),
      ...byProcessor(guest, node.name, around).against,
      ...memory.against,
    ],
    risks: [
      ...comesAlong(guest, node, around),
      ...byProcessor(guest, node.name, around).risks,
      ...isTied(guest, node.name),
      ...memory.risks,
    ],
    ...(disks.replica ? { replica: disks.replica } : {}),
    copies: disks.copies,
    into: disks.into,
    free,
  };
}

/** Without HA nothing would keep a guest from a node that is about to go off. */
function byMaintenance({ name, hastate }: Node): readonly Obstacle[] {
  if (hastate !== 'maintenance') return [];
  const next = `if it is ready for guests again: {root}node return node:${name}`;
  return [{ code: 'maintenance', why: `${name} was emptied, and may go off at any time`, next }];
}

/** QEMU takes all of its memory sooner or later, a container what it uses. */
function byMemory(
  { status, type, memoryTotal = 0, memoryUsed = 0 }: GuestDetail,
  { name, memoryTotal: all }: Node,
  free: number,
): Pick<Place, 'against' | 'risks'> {
  if (status === 'stopped' || all === undefined) return { against: [], risks: [] };
  const needs = type === 'qemu' ? memoryTotal : memoryUsed;
  if (needs > free) {
    const why = `It needs ${size(needs)} of memory, and ${name} has ${size(free)} free`;
    return { against: [{ code: 'memory', why, next: `free memory on ${name}` }], risks: [] };
  }
  if (memoryTotal <= free) return { against: [], risks: [] };
  const says = `${name} has ${size(free)} of memory free, and it may use up to ${size(memoryTotal)}.`;
  return { against: [], risks: [{ code: 'memory-tight', says }] };
}
