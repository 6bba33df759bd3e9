import type { Guest, HaPlacement } from '../../../src/core/cluster.ts';
import type { PlanContext } from '../../../src/core/command.ts';
import { haIsMoving, haIsStarting, haSid } from '../../../src/core/ha.ts';
import { haPriorityOf, haStartsGuestsOn } from '../../../src/core/ha-moves.ts';
import { findHaService } from '../../guest/ha-and-tags.ts';

/**
 * Lists the guests that HA moves to a node by itself once its maintenance ends: those that prefer it, and those that the
 * maintenance took from it. Without failback a guest stays where it is (pve-ha-manager 5.2, source).
 */
export async function guestsHaMovesHome(node: string, { everything }: PlanContext): Promise<readonly Guest[]> {
  const [guests, nodes, services, homes, takenFrom] = await Promise.all([
    everything.guests(),
    everything.nodes(),
    everything.haServices(),
    everything.haPlacements(),
    everything.haMaintenanceOrigins(),
  ]);
  const homeBySid = new Map(homes.map((home) => [home.sid, home]));
  const availableNodes = nodes.filter(haStartsGuestsOn).map(({ name }) => name);
  const isTopChoice = (home: HaPlacement) =>
    availableNodes.every((other) => haPriorityOf(home, other) <= haPriorityOf(home, node));
  return guests.filter((guest) => {
    const home = homeBySid.get(haSid(guest));
    const service = findHaService(guest, services);
    if (!home?.failback || !haIsStarting(service) || !isTopChoice(home)) return false;
    // HA ends a move that it has begun, and then brings the guest back.
    if (guest.node === node) return haIsMoving(service);
    if (!availableNodes.includes(guest.node)) return false;
    return takenFrom.get(home.sid) === node || haPriorityOf(home, node) > haPriorityOf(home, guest.node);
  });
}
