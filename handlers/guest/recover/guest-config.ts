import type { ClusterReader, Guest, GuestSetup } from '../../../src/core/cluster/cluster.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import type { LostGuest } from '../../../src/core/node-program/nodes.ts';
import { parseGuestSetup } from '../../../src/core/pve/guest-config.ts';
import { askOnce } from '../../../src/core/waiting/bystanders.ts';
import { arrivingGuest } from '../placement/arrival.ts';
import { checkCanRunOn } from '../placement/can-run.ts';
import { readNodeEquipment } from '../placement/equipment.ts';
import { addStoredFiles } from '../placement/files.ts';
import type { PlacementVerdict } from '../placement/verdict.ts';
import { addNodeInterfaces } from '../placement/vlans.ts';

/** The node program on another node reads the configuration of a guest whose own node is off. */

/** Raw lines come one by one, as `lxc0`, `lxc1` … */
export function setupOfLostGuest({ config }: Pick<LostGuest, 'config'>): GuestSetup {
  const raw = Object.entries(config).filter(([key]) => /^lxc\d+$/.test(key));
  return parseGuestSetup({ ...config, lxc: raw.map(([, line]) => line).join('\n') });
}

export const memoryOfLostGuest = (guest: Guest, lost: LostGuest): number =>
  arrivingGuest(guest, setupOfLostGuest(lost), true).memoryTotal ?? 0;

/** Returns a verdict by node. */
export async function checkCanBeRecoveredOn(
  nodes: readonly string[],
  guest: Guest,
  lost: LostGuest,
  reader: ClusterReader,
): Promise<ReadonlyMap<string, PlacementVerdict>> {
  const starting = arrivingGuest(guest, setupOfLostGuest(lost), true);
  const withFiles = await addStoredFiles(await readNodeEquipment(reader, nodes), [starting.setup], reader);
  const equipment = await addNodeInterfaces(withFiles, [starting.setup], reader);
  const candidates = equipment.nodes.filter(({ name }) => nodes.includes(name));
  return new Map(candidates.map((node) => [node.name, checkCanRunOn(starting, node, equipment)]));
}

/** Only monitoring still knows some things of a guest whose node is off, such as its start order. */
export async function readLastSeenGuest({ vmid }: Pick<Guest, 'vmid'>, { monitored, reader }: PlanContext) {
  const seen = await askOnce(`last seen of ${reader.name}`, async () => monitored?.lastSeen(reader.name));
  return seen?.guests.find((guest) => guest.vmid === vmid);
}
