import type { Guest, HaHome } from '../../../src/core/cluster.ts';
import type { PlanContext } from '../../../src/core/command.ts';
import { haIsMoving, haIsStarting } from '../../../src/core/ha.ts';
import { priorityOn, takesGuests } from '../../parts/failover.ts';
import { haSid, serviceOf } from '../../parts/risks.ts';

/**
 * Lists the guests that HA moves to a node by itself once its maintenance ends: those that prefer it, and those that the
 * maintenance took from it. Without failback a guest stays where it is (pve-ha-manager 5.2, source).
 */
export async function drawnHome(node: string, { everything }: PlanContext): Promise<readonly Guest[]> {
  const [guests, nodes, services, homes, takenFrom] = await Promise.all([
    everything.guests(),
    everything.nodes(),
    everything.haServices(),
    everything.haHomes(),
    everything.haTakenFrom(),
  ]);
  const homeBySid = new Map(homes.map((home) => [home.sid, home]));
  const availableNodes = nodes.filter(takesGuests).map(({ name }) => name);
  const isTopChoice = (home: HaHome) =>
    availableNodes.every((other) => priorityOn(home, other) <= priorityOn(home, node));
  return guests.filter((guest) => {
    const home = homeBySid.get(haSid(guest));
    const service = serviceOf(guest, services);
    if (!home?.failback || !haIsStarting(service) || !isTopChoice(home)) return false;
    // HA ends a move that it has begun, and then brings the guest back.
    if (guest.node === node) return haIsMoving(service);
    if (!availableNodes.includes(guest.node)) return false;
    return takenFrom.get(home.sid) === node || priorityOn(home, node) > priorityOn(home, guest.node);
  });
}
