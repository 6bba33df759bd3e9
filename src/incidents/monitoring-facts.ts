import { guestsToBackUp, lastBackupTime, oldestBackup } from '../monitoring/detectors/backups/last-backups.ts';
import type { Poller } from '../monitoring/poller.ts';
import type { IncidentParts } from './parts.ts';

/** Incidents ask monitoring for these facts, besides getting its news. */
export type MonitoringFacts = Required<
  Pick<IncidentParts, 'lastGood' | 'marks' | 'size' | 'guests' | 'vitals' | 'systems' | 'nodesUp'>
>;

export const monitoringFactsFrom = (poller: Poller): MonitoringFacts => ({
  lastGood: (cluster, vmid) => lastBackupTime(poller.memory(cluster), vmid),
  marks: (cluster, vmid) => poller.guest(cluster, vmid),
  systems: (cluster) => poller.systems(cluster),
  nodesUp: (cluster) => poller.nodesUp(cluster),
  size: (cluster) => poller.size(cluster),
  guests: (cluster) => guestsToBackUp(poller.memory(cluster)),
  vitals: (cluster) => ({ ...oldestBackup(poller.memory(cluster)), ...poller.vitals(cluster) }),
});
