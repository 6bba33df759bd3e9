import type { Observation } from '../../core/alerts/news.ts';
import type { WorldMemory } from './world.ts';

/** Between setting its config aside and the end of its restore, a guest is neither destroyed nor new. */

/** Lists such a guest as it was listed before: on its failed node, in an unknown state. */
export function withHeldGuests({ guests, held = {} }: WorldMemory, observation: Observation): Observation {
  const { endpoint, data } = observation;
  if (endpoint !== '/cluster/resources' || !Array.isArray(data) || data.length === 0) return observation;
  const standIns = Object.entries(held).flatMap(([vmid, { node, releasedAt }]) => {
    const known = guests[Number(vmid)];
    if (!known || releasedAt !== undefined) return [];
    const row = data.find((listed) => listed?.vmid === known.vmid);
    // A restore first lists a guest under a name such as `VM 101`.
    const isWhole = row && (row.node === node || row.status === 'running' || (row.name === known.name && !row.lock));
    return isWhole ? [] : [{ ...known, node, status: 'unknown', tags: known.tags.join(';') }];
  });
  if (standIns.length === 0) return observation;
  const others = data.filter((row) => !standIns.some(({ vmid }) => vmid === row?.vmid));
  return { ...observation, data: [...others, ...standIns] };
}
