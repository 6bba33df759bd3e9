import type { SystemName } from './systems.ts';

/** How often the systems are asked, in seconds: for monitoring, and for commands that tell when a report is old. */

/** Of `watch` in the config. */
interface Pace {
  readonly systems: number;
  readonly health: number;
}

/** For what costs a node more, or changes slowly. */
export const unhurried = ({ systems }: Pace): number => 5 * systems;

/** Listing a datastore reads a folder for each group. */
export const BACKUPS_PACE = 6 * 3600;

/** The slowest of the questions that say how each is now. */
export function slowestPaces(pace: Pace): Record<SystemName, number> {
  const slow = Math.max(unhurried(pace), pace.health);
  return {
    ceph: pace.systems,
    san: slow,
    network: unhurried(pace),
    vpn: pace.systems,
    storage: slow,
    kubernetes: pace.systems,
    nodes: slow,
    backups: Math.max(slow, BACKUPS_PACE),
    // Its report is as old as the list of guests and storages, which is read at least every ten minutes.
    space: 600,
    web: pace.systems,
    services: pace.systems,
    copies: Math.max(pace.systems, pace.health),
  };
}
