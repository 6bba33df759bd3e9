import { unhurried } from '../../../../core/system-paces.ts';
import { ANSWERED, nodeEndpoint } from '../readings.ts';
import type { Ask, Judged, Scene, System } from '../system.ts';
import { relink } from './links.ts';
import { type CopiesMemory, QUESTION, see, tidy, wants } from './memory.ts';
import { reportOf } from './report.ts';
import { troublesOf } from './troubles.ts';
import { watchedGuests } from './watched.ts';

/** Snapshots and copies that Proxmox does not make: those of sanoid and syncoid, zrepl, or zfs send by hand. */

/**
 * All machines are asked in the same round, since syncoid may keep only one snapshot on both sides, until its next run.
 * Rounds begin between the quarters of the hour, at which such jobs run.
 */
function asks({ hosts }: CopiesMemory, { at, world: { nodes, limits } }: Scene): Ask[] {
  const { pace, withAgent, copyHosts = {} } = limits;
  const roundOf = (time: number) => Math.round(time / pace.health);
  return [...withAgent.filter((node) => nodes[node]?.online), ...Object.keys(copyHosts)].map((host) => {
    const { good, failed } = hosts[host] ?? {};
    const again = failed?.status === ANSWERED.unreachable ? unhurried(pace) : 2 * pace.health;
    const isAnswered = roundOf((failed ?? good)?.at ?? 0) === roundOf(at);
    return { endpoint: nodeEndpoint(host, QUESTION), every: isAnswered ? again : pace.systems };
  });
}

function judge(memory: CopiesMemory, scene: Scene): Judged | undefined {
  tidy(memory, scene);
  if (Object.keys(memory.hosts).length === 0) return undefined;
  relink(memory, scene.at);
  const guests = watchedGuests(memory, scene);
  const found = troublesOf(guests, memory, scene);
  return { ...reportOf(guests, found.troubles, memory, scene), ...found };
}

export const copiesSystem: System<CopiesMemory> = {
  system: 'copies',
  title: 'Copies',
  kinds: { bad: 'copy-stale', ok: 'copy-ok' },
  blank: { hosts: {}, guests: {}, stalled: {} },
  asks,
  wants,
  see,
  judge,
};
