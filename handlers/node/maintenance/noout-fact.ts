import type { Fact } from '../../../src/core/card.ts';
import { type CephSummary, MAX_NOOUT_SECONDS } from '../../../src/core/ceph.ts';
import { HOUR } from '../../../src/core/time-units.ts';

/**
 * Warns that Ceph gives up the disks of a node that stays away, by default after 10 minutes. No plan for a node sets
 * noout itself: Ceph does not record who set the flag, so unsetting it afterwards could end somebody else's.
 */
export function missingNooutFacts(ceph: CephSummary | undefined, nodes: readonly string[], seconds: number): Fact[] {
  if (!ceph || ceph.noout || !nodes.some((node) => ceph.disksOn.includes(node))) return [];
  const hours = Math.ceil(Math.min(seconds, MAX_NOOUT_SECONDS) / HOUR);
  const state = ceph.noout === false ? 'is NOT set' : 'may not be set';
  const value =
    `noout ${state}, so the data of a node that is off for over 10 min is copied to other disks. ` +
    `To prevent that, type {root}ceph noout for:${hours}h first`;
  return [{ label: 'Ceph', value, stands: 'in-summary' }];
}
