import type { Guest, HaService } from '../../src/core/cluster.ts';
import type { PlanContext } from '../../src/core/command.ts';
import { haServiceFor } from '../../src/core/ha.ts';
import type { GuestType, Risk } from '../../src/core/plan.ts';

/** Dangers that several commands look for. */

/** The HA service of a guest, if HA manages it. What it is told to ignore behaves as if it did not (pve-ha-manager 5.2, source). */
export async function haServiceOf(
  { reader }: Pick<PlanContext, 'reader'>,
  guest: Pick<Guest, 'type' | 'vmid'>,
): Promise<HaService | undefined> {
  return serviceOf(guest, await reader.haServices());
}

/** The same where the services have been read. */
export const serviceOf = haServiceFor;

export function haSid(guest: { readonly type: GuestType; readonly vmid: number }): string {
  return `${guest.type === 'lxc' ? 'ct' : 'vm'}:${guest.vmid}`;
}

const PROD = new Set(['prod', 'production']);

export function prodTag(guest: Pick<Guest, 'tags'>): readonly Risk[] {
  const tag = guest.tags.find((candidate) => PROD.has(candidate.toLowerCase()));
  return tag === undefined ? [] : [{ code: 'prod-tag', says: `Tagged ${tag}: people depend on it.` }];
}
