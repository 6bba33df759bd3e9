import type { ChangeOf } from '../../../src/core/changes/change.ts';
import type { CheckContext } from '../../../src/core/changes/check.ts';
import type { Guest } from '../../../src/core/cluster.ts';
import { haSid } from '../../../src/core/ha.ts';
import { haPriorityOf, haStartsGuestsOn } from '../../../src/core/ha-moves.ts';

/** Returns the nodes on which a guest may be after this change. Where HA chooses, that is any of the best that are up. */
export async function possibleDestinations(
  guest: Guest,
  { target }: ChangeOf<'move' | 'recover'>,
  { everything }: CheckContext,
): Promise<readonly string[]> {
  if (target !== undefined) return [target];
  const [nodes, homes] = await Promise.all([everything.nodes(), everything.haPlacements()]);
  const home = homes.find(({ sid }) => sid === haSid(guest)) ?? { nodes: [] };
  const others = nodes.filter((node) => haStartsGuestsOn(node) && node.name !== guest.node).map(({ name }) => name);
  const best = Math.max(...others.map((name) => haPriorityOf(home, name)));
  return others.filter((name) => haPriorityOf(home, name) === best);
}
