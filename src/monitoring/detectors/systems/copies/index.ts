import { unhurried } from '../../../../core/system-paces.ts';
import { ANSWERED, nodeEndpoint } from '../readings.ts';
import type { Ask, Judged, Scene, System } from '../system.ts';
import { relink } from './links.ts';
import { type CopiesMemory, QUESTION, readsEndpoint, record, tidy } from './memory.ts';
import { reportOf } from './report.ts';
import { troublesOf } from './troubles.ts';
import { watchedGuests } from './watched.ts';

/**
 * Monitors snapshots and copies that Proxmox does not make: those of sanoid and syncoid, zrepl, or zfs send by hand.
 */

/**
 * All machines are asked in the same round, since syncoid may keep only one snapshot on both sides, until its next run.
 * Rounds begin between the quarters of the hour, at which such jobs run.
 */
function queries({ hosts }: CopiesMemory, { at, world: { nodes, limits } }: Scene): Ask[] {
  const { pace, withAgent, copyHosts = {} } = limits;
  const roundOf = (time: number) => Math.round(time / pace.health);
  return [...withAgent.filter((node) => nodes[node]?.online), ...Object.keys(copyHosts)].map((host) => {
    const { good, failed } = hosts[host] ?? {};
    const again = failed?.status === ANSWERED.unreachable ? unhurried(pace) : 2 * pace.health;
    const isAnswered = roundOf((failed ?? good)?.at ?? 0) === roundOf(at);
    return { endpoint: nodeEndpoint(host, QUESTION), every: isAnswered ? again : pace.systems };
  });
}

function assess(memory: CopiesMemory, context: Scene): Judged | undefined {
  tidy(memory, context);
  if (Object.keys(memory.hosts).length === 0) return undefined;
  relink(memory, context.at);
  const guests = watchedGuests(memory, context);
  const found = troublesOf(guests, memory, context);
  return { ...reportOf(guests, found.troubles, memory, context), ...found };
}

export const copiesSystem: System<CopiesMemory> = {
  system: 'copies',
  title: 'Copies',
  kinds: { bad: 'copy-stale', ok: 'copy-ok' },
  initialMemory: { hosts: {}, guests: {}, stalled: {} },
  queries,
  readsEndpoint,
  record,
  assess,
};
