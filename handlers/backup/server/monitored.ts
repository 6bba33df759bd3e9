import type { ShownOutcome } from '../../../src/core/alerts/outcome.ts';
import {
  type BackupServerReport,
  type DatastoreReport,
  SERVER_JOB_TYPES,
  type ServerJobReport,
  type ServerJobType,
} from '../../../src/core/backups/backup-server-report.ts';
import { toMs } from '../../../src/core/basics/time-units.ts';
import { formatAge, formatDayNear } from '../../../src/core/text/format.ts';
import { describeAbsentJobs, freesNoSpace, type PrunedByCluster } from './absent-jobs.ts';
import { type CardScene, describeRoom, describeShare, type ServerPart, STALE_AFTER } from './words.ts';

/** This file describes a Backup Server that is in the config, from what monitoring has read of it. */

export interface MonitoredScene extends CardScene {
  readonly outcomes: readonly ShownOutcome[];
  /** The counts of backups cover all guests, so they are only for somebody who sees all. */
  readonly showsCounts: boolean;
  /** An open alert says that the server does not answer, or refuses the bot. */
  readonly isSilent?: boolean;
  /** Whether the team has said that the server, or this datastore, may be away. */
  readonly mayBeAway?: (datastore?: string) => boolean;
  readonly prunedByCluster?: (datastore: string) => PrunedByCluster;
}

export function describeMonitoredServer(
  name: string,
  report: BackupServerReport | undefined,
  scene: MonitoredScene,
): ServerPart {
  const isMissed = scene.isSilent === true && !scene.mayBeAway?.();
  if (report?.readAt === undefined) {
    const lines = [`UNKNOWN: monitoring has not read ${name}. If that lasts, an admin runs bascule doctor.`];
    return { name, lines, rows: [], problems: Number(isMissed), hasUnknown: true };
  }
  const { datastores, readAt, seesAllDatastores } = report;
  const isStale = scene.isSilent === true || scene.now - readAt > STALE_AFTER;
  const lines = datastores.flatMap((datastore) => describeDatastore(datastore, scene));
  if (isStale) lines.unshift(`${name} last answered ${formatAge(scene.now - readAt)} ago. This is how it was then.`);
  if (!seesAllDatastores) lines.push(`Other datastores of ${name} are UNKNOWN: the token may not see all.`);
  else if (datastores.length === 0) lines.push(`${name} has no datastore.`);
  const rows = datastores.flatMap((datastore) =>
    SERVER_JOB_TYPES.flatMap((type) => datastore.jobs.filter((job) => job.type === type)).map((job) =>
      jobRow(job, datastore.name, scene),
    ),
  );
  const hasGap = ({ state, unknownJobs }: DatastoreReport) =>
    state === 'hidden' || (state !== 'unmounted' && (state === 'closed' || unknownJobs.length > 0));
  const hasProblem = ({ name: datastore, state, room, verified }: DatastoreReport) =>
    (state === 'closed' && !scene.mayBeAway?.(datastore)) || room?.isShort || (scene.showsCounts && verified?.failed);
  return {
    name,
    lines,
    rows,
    problems:
      Number(isMissed) + datastores.filter(hasProblem).length + rows.filter(({ isProblem }) => isProblem).length,
    freesNoSpace: datastores.some(freesNoSpace),
    hasUnknown: isStale || !seesAllDatastores || datastores.some(hasGap) || rows.some(({ isUnknown }) => isUnknown),
  };
}

const STATES = {
  closed: 'cannot be opened',
  unmounted: 'not mounted',
  hidden: 'UNKNOWN, since the token may not see it',
} as const;

const JOB_NAMES: Readonly<Record<ServerJobType, string>> = {
  verify: 'verify',
  prune: 'prune',
  sync: 'sync',
  gc: 'garbage collection',
};

function describeDatastore(datastore: DatastoreReport, scene: MonitoredScene): readonly string[] {
  const { name, state, room, isOnS3, verified, jobs, unknownJobs } = datastore;
  const level = room ? `${isOnS3 ? 'on S3, its local cache is ' : ''}${describeRoom(room, scene)}` : 'room UNKNOWN';
  const lines = [`Datastore ${name}: ${state === 'open' ? level : STATES[state]}.`];
  if (state === 'hidden') return lines;
  if (state === 'closed' && room)
    lines.push(`It was last read ${formatAge(scene.now - room.at)} ago. This is how it was then.`);
  if (scene.showsCounts)
    lines.push(
      verified ? describeShare(verified, scene) : 'Its verified backups are not counted yet; that is done daily.',
    );
  const absent = SERVER_JOB_TYPES.filter(
    (type) => !unknownJobs.includes(type) && !jobs.some((job) => job.type === type),
  );
  const names = (types: readonly ServerJobType[]) => types.map((type) => JOB_NAMES[type]).join(', ');
  if (absent.length > 0) lines.push(`It has no job for: ${names(absent)}.`);
  lines.push(...describeAbsentJobs(datastore, scene.prunedByCluster?.(name) ?? 'unknown', scene.showsCounts));
  if (unknownJobs.length > 0) lines.push(`Jobs that the token cannot list are UNKNOWN: ${names(unknownJobs)}.`);
  return lines;
}

const RESULTS = { ok: 'OK', failed: 'FAILED', damage: 'found DAMAGE', running: 'running since' } as const;
const NO_TIME = { disabled: 'disabled', 'on-mount': 'when mounted', unscheduled: 'no schedule', unknown: 'UNKNOWN' };

/** Whether somebody must act is monitoring’s verdict, as in the alerts. Without one, a failure counts. */
function jobRow({ type, id, subject, last, next }: ServerJobReport, datastore: string, scene: MonitoredScene) {
  const time = (at: number) => formatDayNear(toMs(at), toMs(scene.now), scene.zone);
  const outcome = scene.outcomes.find((one) => one.subject === subject);
  const hasFailed = last.result === 'failed' || last.result === 'damage';
  let result = last.result === 'never' ? 'never ran' : 'UNKNOWN';
  if ('at' in last) result = `${RESULTS[last.result]} ${time(last.at)}`;
  if (outcome?.state === 'bad' && !hasFailed) result += `, but ${outcome.why}`;
  if (outcome?.isAccepted) result += ' (expected)';
  const nextRun = typeof next === 'string' ? NO_TIME[next] : `${next < scene.now ? 'was due ' : ''}${time(next)}`;
  return {
    cells: [`${JOB_NAMES[type]} ${id}`.trim(), datastore, result, nextRun],
    isProblem: outcome ? outcome.state === 'bad' && !outcome.isAccepted : hasFailed && next !== 'disabled',
    isUnknown: next === 'unknown' || last.result === 'unknown' || (outcome?.state === 'unknown' && !outcome.isAccepted),
  };
}
