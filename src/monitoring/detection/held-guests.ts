import type { DetectorWorld, Observation } from '../../core/alerts/news.ts';
import type { VzdumpLog } from '../../core/pve/vzdump-log.ts';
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

const MISSED_WHILE_HELD = /unable to find VM|is locked \(create\)/;

/**
 * Takes such guests out of a backup run that began at `start`: people know of them, and the alert about the age of backups
 * still follows them. Returns undefined if nothing else is left of the run.
 */
export function withoutHeldGuests<L extends Pick<VzdumpLog, 'guests' | 'errors'>>(
  log: L,
  exit: string,
  start: number,
  { held = {} }: Pick<DetectorWorld, 'held'>,
): { readonly log: L; readonly exit: string } | undefined {
  const guests = log.guests.filter(({ vmid, result, error = '' }) => {
    const wasHeld = held[vmid] !== undefined && (held[vmid].releasedAt ?? start) >= start;
    return !(wasHeld && result === 'failed' && MISSED_WHILE_HELD.test(error));
  });
  if (guests.length === log.guests.length) return { log, exit };
  const hasOtherErrors = log.errors.length > 0 || guests.some(({ result, after }) => result !== 'ok' || after);
  if (exit !== 'job errors' || hasOtherErrors) return { log: { ...log, guests }, exit };
  return guests.length === 0 ? undefined : { log: { ...log, guests }, exit: 'OK' };
}
