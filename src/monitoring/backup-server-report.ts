import type { DetectorWorld } from '../core/alerts/news.ts';
import {
  type BackupRoom,
  type BackupServerFacts,
  type BackupServerReport,
  type DatastoreReport,
  SERVER_JOB_TYPES,
  type ServerJobReport,
  type ServerJobType,
  type VerifiedShare,
} from '../core/backups/backup-server-report.ts';
import { memoryOf } from './all-detectors/detector-list.ts';
import { type DetectorMemory, worldOf } from './all-detectors/index.ts';
import { storageGauges } from './all-detectors/system-list.ts';
import { wouldBeListed } from './detection/rights/sight.ts';
import { pbsDetector } from './detectors/backup-server/index.ts';
import { namespaceAclPath } from './detectors/backup-server/jobs.ts';
import {
  isUnmounted,
  type PbsDatastore,
  type PbsJobState,
  type PbsMemory,
  pbsDatastoreKey,
} from './detectors/backup-server/memory.ts';
import { describePbsJob } from './detectors/backup-server/outcomes.ts';
import { timeLeftAtDailyPace } from './systems/space/forecast.ts';
import type { StorageGauge } from './systems/space/memory.ts';

/** This file tells `backup server` what the detectors remember. Lists leave out what the token may not see. */

interface ServerScene {
  readonly memory: PbsMemory;
  readonly gauges: readonly StorageGauge[];
  /** Whether the server’s lists show what is at this path of its ACL. */
  readonly isVisible: (path: string) => boolean;
}

export function backupServersIn(memory: DetectorMemory, limits: DetectorWorld['limits']): BackupServerFacts {
  const world = worldOf(memory, limits);
  const gauges = storageGauges(memory.parts);
  const servers = (limits.systems.pbsServers ?? []).map((server) => {
    const source = `pbs:${server}`;
    const isVisible = (path: string) => wouldBeListed(world, source, path);
    const scene = { memory: memoryOf(memory.parts, pbsDetector), gauges, isVisible };
    return reportServer(server, world.datastores?.[source] ?? [], scene);
  });
  const storages = gauges.filter(({ type }) => type === 'pbs').map((gauge) => [gauge.storage, roomOf(gauge)] as const);
  return { servers, storages: Object.fromEntries(storages) };
}

/** Where an alert has a forecast, the card gives the same. */
function roomOf(gauge: StorageGauge): BackupRoom {
  const { alarm, at, used, total } = gauge;
  return { at, used, total, isShort: alarm !== undefined, fullIn: alarm?.forecast?.left ?? timeLeftAtDailyPace(gauge) };
}

function reportServer(server: string, listed: readonly string[], scene: ServerScene): BackupServerReport {
  const { memory, isVisible } = scene;
  const names = [...new Set([...listed, ...(memory.unmounted[server] ?? [])])].sort();
  const datastores = names.map((datastore) => reportDatastore({ server, datastore }, scene));
  const times = [
    ...datastores.flatMap(({ room }) => room?.at ?? []),
    ...SERVER_JOB_TYPES.flatMap((type) => memory.jobsListed[`${server}/${type}`] ?? []),
  ];
  const readAt = times.length > 0 ? Math.max(...times) : undefined;
  return { name: server, readAt, seesAllDatastores: isVisible(namespaceAclPath('*')), datastores };
}

function reportDatastore(place: PbsDatastore, scene: ServerScene): DatastoreReport {
  const { memory, gauges, isVisible } = scene;
  const { server, datastore } = place;
  const key = pbsDatastoreKey(place);
  let state: DatastoreReport['state'] = memory.opened[server]?.split(',').includes(datastore) ? 'open' : 'closed';
  if (isUnmounted(memory, place)) state = 'unmounted';
  if (!isVisible(namespaceAclPath(datastore))) state = 'hidden';
  const gauge = gauges.find(({ storage }) => storage === `pbs:${key}`);
  const jobs = Object.values(memory.jobs)
    .filter(({ job }) => pbsDatastoreKey(job) === key)
    .flatMap((job) => reportJob(job, scene) ?? []);
  const isComplete = (type: ServerJobType) => {
    // Every datastore has a garbage collection, but the list leaves out one that cannot be opened.
    if (type === 'gc') return jobs.some((job) => job.type === 'gc');
    const paths = [namespaceAclPath(datastore, '*'), ...(type === 'sync' ? ['/remote/*', namespaceAclPath('*')] : [])];
    return memory.jobsListed[`${server}/${type}`] !== undefined && paths.every(isVisible);
  };
  return {
    name: datastore,
    state,
    room: gauge && roomOf(gauge),
    isOnS3: memory.isOnS3[key],
    verified: shareOf(place, scene),
    jobs,
    unknownJobs: SERVER_JOB_TYPES.filter((type) => !isComplete(type)),
  };
}

function shareOf(place: PbsDatastore, { memory, isVisible }: ServerScene): VerifiedShare | undefined {
  const key = pbsDatastoreKey(place);
  const namespaces = memory.namespaces[key] ?? [];
  const counted = namespaces.flatMap((namespace) => {
    const { at = 0, verifications } = memory.contents[key]?.[namespace] ?? {};
    return verifications ? [{ ...verifications, at }] : [];
  });
  if (counted.length === 0) return undefined;
  const sum = (field: 'passed' | 'failed' | 'never') => counted.reduce((total, one) => total + one[field], 0);
  const passes = counted.flatMap(({ oldestPassAt }) => oldestPassAt ?? []);
  return {
    at: Math.min(...counted.map(({ at }) => at)),
    passed: sum('passed'),
    failed: sum('failed'),
    never: sum('never'),
    oldestPassAt: passes.length > 0 ? Math.min(...passes) : undefined,
    isPartial: counted.length < namespaces.length || !isVisible(namespaceAclPath(place.datastore, '*')),
  };
}

/** Returns undefined for a job that was removed. One that the token cannot list is still known from its tasks. */
function reportJob(state: PbsJobState, { memory, isVisible }: ServerScene): ServerJobReport | undefined {
  const { job, row, aclPaths } = state;
  const type = SERVER_JOB_TYPES.find((one) => one === job.work);
  const isInSight = aclPaths.every(isVisible);
  const wasListed = memory.jobsListed[`${job.server}/${job.work}`] !== undefined;
  if (!type || (!row && type !== 'gc' && isInSight && wasListed)) return undefined;
  const next = isInSight ? nextRunOf(state) : 'unknown';
  return { type, id: job.name ?? job.id, subject: describePbsJob(job), last: lastRunOf(state), next };
}

function nextRunOf({ row }: PbsJobState): ServerJobReport['next'] {
  if (!row) return 'unknown';
  if (row.disable) return 'disabled';
  if (row.schedule) return row['next-run'] ?? 'unknown';
  return row['run-on-mount'] ? 'on-mount' : 'unscheduled';
}

/** Monitoring forgets the failure of a job that was disabled, which its row still shows. */
function lastRunOf({ last, row, success }: PbsJobState): ServerJobReport['last'] {
  const { 'last-run-state': status, 'last-run-endtime': endedAt = 0 } = row ?? {};
  if (last && last.endedAt === undefined) return { result: 'running', at: last.startedAt };
  if (last?.endedAt !== undefined) {
    if (last.foundDamage) return { result: 'damage', at: last.endedAt };
    return { result: last.error ? 'failed' : 'ok', at: last.endedAt };
  }
  if (status !== undefined && status !== 'OK') return { result: 'failed', at: endedAt };
  return { result: row && !success && !row['last-run-upid'] && !row.upid ? 'never' : 'unknown' };
}
