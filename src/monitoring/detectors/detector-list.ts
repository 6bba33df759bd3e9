import type { Detector } from '../../core/news.ts';
import { pbsDetector, pbsListsToAsk, pbsLogsToAsk } from './backup-server/index.ts';
import { coverageDetector } from './backups/coverage.ts';
import { backupsDetector } from './backups/index.ts';
import { tasksToAsk } from './backups/tasks.ts';
import { certificatesDetector } from './certificates.ts';
import { linksDetector } from './corosync-links.ts';
import { createdDetector } from './create-warnings.ts';
import { failoverConfigsToAsk } from './ha/disk-checks.ts';
import { groupsToAsk } from './ha/failback.ts';
import { haDetector } from './ha/index.ts';
import { haltedDetector } from './halted-vms.ts';
import { noAnswerDetector } from './no-answer.ts';
import { notificationsDetector } from './notifications.ts';
import { replicationDetector, replicationsToAsk } from './replication/index.ts';
import { restartsDetector } from './restarted-guests.ts';
import { copiesToAsk, twiceDetector } from './running-twice.ts';
import { guestsDetector, guestsToAsk } from './stopped-guests.ts';
import { judgingCephAtOnce, olderCephIncident } from './systems/ceph/released.ts';
import { systemDetectors } from './systems/index.ts';
import { tellingStoragesAsReleased } from './systems/space/released.ts';
import { storageDetector } from './systems/storage.ts';
import { poolsToAsk, zfsDetector } from './systems/zfs/index.ts';
import { updatesDetector, versionsToAsk } from './updates.ts';

/** These are all detectors but those of nodes, HA and quorum, in the order in which they run. */
export const otherDetectors: readonly Detector[] = [
  notificationsDetector,
  backupsDetector,
  coverageDetector,
  replicationDetector,
  linksDetector,
  storageDetector,
  zfsDetector,
  twiceDetector,
  guestsDetector,
  haltedDetector,
  restartsDetector,
  createdDetector,
  pbsDetector,
  certificatesDetector,
  updatesDetector,
  ...systemDetectors.map(judgingCephAtOnce).map(tellingStoragesAsReleased),
  olderCephIncident,
  noAnswerDetector,
].map((detector) => detector as unknown as Detector);

/** This holds the memory of each detector under its name. */
type Memories = Readonly<Record<string, object>>;

function memoryOf<M extends object>(memories: Memories, { name, blank }: Pick<Detector<M>, 'name' | 'blank'>): M {
  return (memories[name] as M | undefined) ?? blank;
}

/** Returns the endpoints of the task logs that are worth one GET from that backup server. */
export const logsOfServer = (memories: Memories, server: string): string[] =>
  pbsLogsToAsk(memoryOf(memories, pbsDetector), server);

/** Returns the endpoints of the lists that show whether the open alerts of that backup server still hold. */
export const listsOfServer = (memories: Memories, server: string, at: number): string[] =>
  pbsListsToAsk(memoryOf(memories, pbsDetector), server, at);

/**
 * Returns the endpoints that are worth one GET now because of what was seen: the logs of ended backups and failing
 * replications, or the config of a guest that seems down or that HA took elsewhere. Each is asked again only after a while.
 */
export function alsoLook(memories: Memories, at: number): string[] {
  const ha = memoryOf(memories, haDetector);
  return [
    ...failoverConfigsToAsk(ha, at),
    ...groupsToAsk(ha, at),
    ...tasksToAsk(memoryOf(memories, backupsDetector), at),
    ...replicationsToAsk(memoryOf(memories, replicationDetector)),
    ...copiesToAsk(memoryOf(memories, twiceDetector), at),
    ...guestsToAsk(memoryOf(memories, guestsDetector), at),
    ...poolsToAsk(memoryOf(memories, zfsDetector)),
    ...versionsToAsk(memoryOf(memories, updatesDetector)),
  ];
}
