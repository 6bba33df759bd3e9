import { MINUTE, toSeconds } from '../../core/basics/time-units.ts';
import type { ClusterConnection } from '../../core/cluster/cluster.ts';
import { Failed } from '../../core/failure.ts';
import type { DetectorMemory } from '../all-detectors/index.ts';
import type { PollerParts } from './poller-types.ts';

/** The first polls after a start are for what is urgent. */
const FIRST_AFTER = MINUTE;
const EVERY = 30 * MINUTE;

/** Tells the detectors which guest or node serves a storage, and keeps the memory of that fresh for the commands. */
export function createStorageServerPoller(connection: ClusterConnection, { clock, log }: PollerParts) {
  let dueAt: number | undefined;
  return async ({ world }: DetectorMemory): Promise<void> => {
    const now = toSeconds(clock.now());
    dueAt = Math.min(dueAt ?? now + FIRST_AFTER, now + EVERY);
    if (now < dueAt) return;
    dueAt = now + EVERY;
    try {
      world.storageServers = await connection.renewStorageServers?.();
    } catch (error) {
      // Monitoring goes on with what it knew. Other alerts report a cluster or a store that fails.
      const level = error instanceof Failed ? 'debug' : 'warn';
      log[level]({ cluster: connection.name, error: String(error) }, 'the servers of the storages could not be found');
    }
  };
}
