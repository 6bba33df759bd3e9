import type { Detector } from '../../core/news.ts';
import { pbsDetector, pbsListsToAsk, pbsLogsToAsk } from './backup-server/index.ts';
import { coverageDetector } from './backups/coverage.ts';
import { type BackupsMemory, backupsDetector, backupsToAsk } from './backups/index.ts';
import { certificatesDetector } from './certificates.ts';
import { linksDetector } from './corosync-links.ts';
import { createdDetector } from './create-warnings.ts';
import { groupsToAsk } from './ha/failback.ts';
import { haDetector } from './ha/index.ts';
import type { HaMemory } from './ha/memory.ts';
import { disksToAsk } from './ha/services.ts';
import { haltedDetector } from './halted-vms.ts';
import { noAnswerDetector } from './no-answer.ts';
import { notificationsDetector } from './notifications.ts';
import { type ReplicationMemory, replicationDetector, replicationsToAsk } from './replication/index.ts';
import { restartsDetector } from './restarted-guests.ts';
import { copiesToAsk, twiceDetector } from './running-twice.ts';
import { type GuestsMemory, guestsDetector, guestsToAsk } from './stopped-guests.ts';
import { judgingCephAtOnce, olderCephIncident } from './systems/ceph/released.ts';
import { systemDetectors } from './systems/index.ts';
import { tellingStoragesAsReleased } from './systems/space/released.ts';
import { storageDetector } from './systems/storage.ts';
import { poolsToAsk, zfsDetector } from './systems/zfs/index.ts';
import { updatesDetector, versionsToAsk } from './updates.ts';

/** Everything but nodes, HA and quorum, in the order it is told. */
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
].map((one) => one as unknown as Detector);

type Parts = Readonly<Record<string, object>>;
interface Remembering<M> {
  readonly name: string;
  readonly blank: M;
}

const memoryOf = <M>(parts: Parts, { name, blank }: Remembering<M>): M => (parts[name] as M | undefined) ?? blank;

/** Logs of failed tasks that are worth one GET from that backup server. */
export const logsOfServer = (parts: Parts, server: string): string[] =>
  pbsLogsToAsk(memoryOf(parts, pbsDetector), server);

/** Lists of that backup server that show whether its open alerts still hold. */
export const listsOfServer = (parts: Parts, server: string, at: number): string[] =>
  pbsListsToAsk(memoryOf(parts, pbsDetector), server, at);

/**
 * Endpoints worth one GET now because of what was seen: logs of ended backups, of failing replications, the config of
 * a guest that seems down or that HA took elsewhere. `parts`: the watchers' memories by name. Each is asked again only after a while.
 */
export function alsoLook(parts: Parts, at: number): string[] {
  const of = <M>(watcher: Remembering<M>) => memoryOf(parts, watcher);
  return [
    ...disksToAsk(of<HaMemory>(haDetector), at),
    ...groupsToAsk(of<HaMemory>(haDetector), at),
    ...backupsToAsk(of<BackupsMemory>(backupsDetector), at),
    ...replicationsToAsk(of<ReplicationMemory>(replicationDetector)),
    ...copiesToAsk(of(twiceDetector), at),
    ...guestsToAsk(of<GuestsMemory>(guestsDetector), at),
    ...poolsToAsk(of(zfsDetector)),
    ...versionsToAsk(of(updatesDetector)),
  ];
}
