import type { Node } from '../../../src/core/cluster/cluster.ts';
import type { ArrivingGuest } from './arrival.ts';
import type { NodeEquipment } from './equipment.ts';
import { checkStartFiles } from './files.ts';
import { checkArchitecture, checkCores, checkDevices, checkMemory } from './hardware.ts';
import { checkBridges } from './network.ts';
import { checkRawLines } from './raw-lines.ts';
import { checkStorages } from './storages.ts';
import { mergeVerdicts, type PlacementVerdict } from './verdict.ts';
import { checkVlanTags } from './vlans.ts';

/**
 * The one answer to "can it run there?", however the guest gets there. Proxmox checks hardly any of this before
 * it moves or restores a guest: it finds out when the start fails. Nothing is read here (equipment.ts does that), so a
 * caller may count in guests that are on their way.
 *
 * How the disks get there is another question. It has one answer for a move (../migration), and one for a guest whose
 * node has failed (src/core/ha/survival.ts).
 */
export function checkCanRunOn(guest: ArrivingGuest, node: Node, equipment: NodeEquipment): PlacementVerdict {
  return mergeVerdicts([
    checkArchitecture(equipment.nodes, guest.from, node.name),
    ...checkStorages(guest, node.name, equipment),
    ...checkBridges(guest, node.name, equipment),
    ...checkVlanTags(guest, node.name, equipment),
    ...checkStartFiles(guest, node.name, equipment),
    ...checkDevices(guest, node.name),
    ...checkRawLines(guest, node.name),
    checkCores(guest, node),
    checkMemory(guest, node),
  ]);
}
