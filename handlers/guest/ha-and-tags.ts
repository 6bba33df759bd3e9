import type { Guest, HaService } from '../../src/core/cluster/cluster.ts';
import { isProductionTag, PRODUCTION_DANGER } from '../../src/core/cluster/guests.ts';
import type { PlanContext } from '../../src/core/commands/command.ts';
import { haServiceFor } from '../../src/core/ha/ha.ts';
import type { PlanDanger } from '../../src/core/plans/plan.ts';

/** Several commands ask whether HA manages a guest, and whether it is tagged as production. */

/**
 * Reads the HA service of a guest, if HA manages it. A guest that HA is set to ignore behaves as if it had none
 * (pve-ha-manager 5.2, source).
 */
export async function readHaService(
  { reader }: Pick<PlanContext, 'reader'>,
  guest: Pick<Guest, 'type' | 'vmid'>,
): Promise<HaService | undefined> {
  return findHaService(guest, await reader.haServices());
}

/** Finds the HA service of a guest among services that have been read already. */
export const findHaService = haServiceFor;

export function productionTagDangers(guest: Pick<Guest, 'tags'>): readonly PlanDanger[] {
  const tag = guest.tags.find(isProductionTag);
  if (tag === undefined) return [];
  return [{ code: PRODUCTION_DANGER, says: `This guest is tagged ${tag}, so people depend on it.` }];
}
