import type { Node } from '../../../src/core/cluster.ts';
import type { Arrival } from './arrival.ts';
import type { Equipment } from './equipment.ts';
import { byFiles } from './files.ts';
import { byCores, byDevices, byMemory } from './hardware.ts';
import { byBridges } from './network.ts';
import { byRawLines } from './raw-lines.ts';
import { byStorages } from './storages.ts';
import { together, type Verdict } from './verdict.ts';

/**
 * This is the one answer to "can it run there?", however the guest gets there. Proxmox checks hardly any of this before
 * it moves or restores a guest: it finds out when the start fails. Nothing is read here (equipment.ts does that), so a
 * caller may count in guests that are on their way.
 *
 * How the disks get there is another question. It has one answer for a move (../migration), and one for a guest whose
 * node has failed (handlers/failover/ha-forecast.ts).
 */
export function canRunOn(guest: Arrival, node: Node, equipment: Equipment): Verdict {
  return together([
    ...byStorages(guest, node.name, equipment),
    ...byBridges(guest, node.name, equipment),
    ...byFiles(guest, node.name, equipment),
    ...byDevices(guest, node.name),
    ...byRawLines(guest, node.name),
    byCores(guest, node),
    byMemory(guest, node),
  ]);
}
