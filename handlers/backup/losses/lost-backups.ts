import { guestTypeOfBackup, isOwnBackup } from '../../../src/core/backups/backup-owner.ts';
import { isIntactBackup, isUsableBackup } from '../../../src/core/backups/usable-backups.ts';
import { toSeconds } from '../../../src/core/basics/time-units.ts';
import type { Backup, BackupJob, ClusterReader, Guest } from '../../../src/core/cluster/cluster.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { Failed, type Failure } from '../../../src/core/failure.ts';
import { backupJobIncludes, longestGapBetweenRuns } from '../../../src/core/pve/backup-jobs.ts';
import { type BackupRetention, retentionParameter } from '../../../src/core/pve/retention.ts';
import { allInSlices } from '../../../src/core/waiting/slices.ts';
import { answerOf, attempt } from '../../cluster/reading/attempt.ts';
import { withoutOtherClusters } from '../inventory/owners.ts';
import { BackupStorages, backupJobStorage } from '../inventory/storages.ts';
import { BackupExpiry, type PruningJob } from './expiry.ts';

/** The enabled jobs that take a guest before a change, and after it. An unchanged job is the same object in both. */
export interface JobsOfGuest {
  /** It has the node where it is afterwards. */
  readonly guest: Guest;
  /** The node where it was before. */
  readonly from: string;
  readonly before: readonly BackupJob[];
  readonly after: readonly BackupJob[];
}

export interface PruneRule extends PruningJob {
  readonly job: string;
}

/** What a change means for the backups of one guest on one storage. */
export interface Pruning {
  readonly guest: Guest;
  readonly storage: string;
  /** The rules of the jobs that are new to the guest. */
  readonly rules: readonly PruneRule[];
  /** Other jobs that prune the same backups. */
  readonly others: readonly PruneRule[];
  /** The jobs by which the Backup Server prunes them. Each new backup makes these delete an old one too. */
  readonly ofServer: readonly PruneRule[];
  /** All its backups there, also those that stay. */
  readonly all: readonly Backup[];
  /** The next run deletes these. Here and below, the oldest comes first. */
  readonly first: readonly Backup[];
  /** The runs after it delete these, sooner than they would go without the change. */
  readonly later: readonly Backup[];
  /** It joins a job that would still have these backups had it made them itself. They only make way for newer ones. */
  readonly onlyRotates: boolean;
  /** Proxmox counts damaged backups like others, and after the next run only such would be left of these. */
  readonly leavesOnlyDamaged: boolean;
}

export interface UnknownPruning {
  readonly guest: Guest;
  readonly storage: string;
  readonly failure: Failure;
}

type Context = Pick<PlanContext, 'everything' | 'clock' | 'zone'>;

/** Works out which existing backups are deleted because the jobs of these guests change. */
export async function predictLostBackups(
  guests: readonly JobsOfGuest[],
  { everything, clock, zone }: Context,
): Promise<{ readonly known: readonly Pruning[]; readonly unknown: readonly UnknownPruning[] }> {
  const places = guests.flatMap((jobs) =>
    [...new Set(newJobs(jobs).map(backupJobStorage))].map((id) => [jobs, id] as const),
  );
  if (places.length === 0) return { known: [], unknown: [] };
  const stores = await BackupStorages.open(everything);
  const expiry = new BackupExpiry(toSeconds(clock.now()), zone);
  const all = await allInSlices(places, async ([jobs, storage]): Promise<Pruning | UnknownPruning> => {
    try {
      return await pruningOn(storage, jobs, stores, expiry);
    } catch (error) {
      if (!(error instanceof Failed)) throw error;
      return { guest: jobs.guest, storage, failure: error.failure };
    }
  });
  return { known: all.filter((item) => 'rules' in item), unknown: all.filter((item) => 'failure' in item) };
}

const newJobs = ({ before, after }: JobsOfGuest): readonly BackupJob[] => after.filter((job) => !before.includes(job));

async function pruningOn(
  storage: string,
  jobs: JobsOfGuest,
  stores: BackupStorages,
  expiry: BackupExpiry,
): Promise<Pruning> {
  const { guest, from } = jobs;
  const rulesOf = (someJobs: readonly BackupJob[]): Promise<readonly PruneRule[]> =>
    Promise.all(
      someJobs
        .filter((job) => backupJobStorage(job) === storage)
        .map(async (job) => ({ job: job.id, schedule: job.schedule, keep: await stores.ruleOf(job, guest.node) })),
    );
  const staying = jobs.after.filter((job) => jobs.before.includes(job));
  // A job of the node that the guest leaves has never touched a local storage of the new one.
  const isSameStorage = from === guest.node || stores.isShared(storage);
  const earlierJobs = isSameStorage ? jobs.before : staying;
  const [earlierRules, rules, stayingRules, serverJobs] = await Promise.all([
    rulesOf(earlierJobs),
    rulesOf(newJobs(jobs)),
    rulesOf(staying),
    stores.serverJobsOn(storage),
  ]);
  const ofServer = serverJobs.map(
    ({ id, schedule, keep }): PruneRule => ({ job: id, schedule, keep, onlyPrunes: true }),
  );
  const before = [...earlierRules, ...ofServer];
  const after = [...rules, ...stayingRules, ...ofServer];
  const others = stayingRules.filter(prunes);
  const harmless = {
    guest,
    storage,
    rules,
    others,
    ofServer,
    all: [],
    first: [],
    later: [],
    onlyRotates: false,
    leavesOnlyDamaged: false,
  };
  if (!after.some(prunes) || pruningSignature(before) === pruningSignature(after)) return harmless;
  const own = await stores.backupsOf(guest, storage);
  const atStake = own.filter((backup) => !backup.protected);
  const [oldest] = atStake;
  if (!oldest) return harmless;
  const expiryBefore = expiry.deletionTimes(atStake, before);
  const expiryAfter = expiry.deletionTimes(atStake, after);
  const nextRun = Math.min(...rules.map(({ schedule }) => expiry.nextRun(schedule)));
  const threshold = smallestRealLoss(rules, earlierRules);
  // Both lists of times have one entry for each backup at stake.
  const lost = atStake.filter((_, index) => expiryBefore[index]! - expiryAfter[index]! >= threshold);
  const atOnce = new Set(atStake.filter((_, index) => expiryAfter[index]! <= nextRun));
  const first = lost.filter((backup) => atOnce.has(backup));
  const areYoung =
    lost.length > 0 && atOnce.size === 0 && !isSameJob(rules, earlierRules) && expiry.wouldKeep(atStake, after);
  return {
    ...harmless,
    all: own,
    onlyRotates: areYoung && lost.every(isOwnBackup) && (await stores.belongsTo(oldest, guest)),
    first,
    later: lost.filter((backup) => !atOnce.has(backup)),
    leavesOnlyDamaged: leavesOnlyDamaged(own, first, atOnce),
  };
}

export function leavesOnlyDamaged(all: readonly Backup[], lost: readonly Backup[], gone: ReadonlySet<object>): boolean {
  const left = withoutOtherClusters(all).filter((backup) => !gone.has(backup));
  return withoutOtherClusters(lost).some(isIntactBackup) && !left.every(isIntactBackup) && !left.some(isUsableBackup);
}

export const backupsLostBy = ({ first, later }: Pruning): readonly Backup[] => [...first, ...later];

/** Returns the jobs of a guest that moves to this node and does not change otherwise. */
export function jobsAfterMove(node: string, guest: Guest, jobs: readonly BackupJob[]): JobsOfGuest {
  const moved = { ...guest, node };
  const jobsTaking = (item: Guest) => jobs.filter((job) => job.enabled && backupJobIncludes(job, item));
  return { guest: moved, from: guest.node, before: jobsTaking(guest), after: jobsTaking(moved) };
}

const prunes = ({ keep }: PruneRule): boolean => keep !== 'all';

/** Many clusters have the same job once for each node, and a guest that moves loses nothing by that. */
const pruningSignature = (rules: readonly PruneRule[]): string =>
  rules
    .map(({ keep, schedule }) => `${retentionParameter(keep)} ${schedule.replace(/(?<=^| )\d\d?:\d\d$/, '')}`)
    .sort()
    .join('|');

const isSameJob = (rules: readonly PruneRule[], before: readonly PruneRule[]): boolean =>
  rules.every(({ job }) => before.some((old) => old.job === job));

/** The result is in seconds. Another job runs at another hour or on another day, and that alone loses nothing. */
function smallestRealLoss(rules: readonly PruneRule[], before: readonly PruneRule[]): number {
  const keepsItsTime = ({ job, schedule }: PruneRule) =>
    before.some((old) => old.job === job && old.schedule === schedule);
  if (rules.every(keepsItsTime)) return 1;
  return Math.min(...rules.map(({ schedule }) => longestGapBetweenRuns(schedule)));
}

/** Returns the jobs of every guest of a job whose rule or schedule changes, templates included. A disabled job counts as if it ran again. */
export async function guestJobsAfterEdit(
  job: BackupJob,
  edit: { readonly keep: BackupRetention } | { readonly schedule: string },
  { everything }: Context,
): Promise<readonly JobsOfGuest[]> {
  const [jobs, guests] = await Promise.all([everything.backupJobs(), readGuestsOfBackupJob(job, everything)]);
  const changed = { ...job, ...edit };
  return guests.map((guest) => {
    const others = jobs.filter((other) => other.id !== job.id && other.enabled && backupJobIncludes(other, guest));
    return { guest, from: guest.node, before: [job, ...others], after: [changed, ...others] };
  });
}

/** Templates count, and so do guests that the bot's token cannot see. */
export async function readGuestsOfBackupJob(job: BackupJob, everything: ClusterReader): Promise<readonly Guest[]> {
  const listed = (await Promise.all([everything.guests(), everything.guestTemplates()])).flat();
  const taken = listed.filter((guest) => backupJobIncludes(job, guest));
  return [...taken, ...(await findHiddenGuests(job, taken, listed, everything))];
}

/** No list has the guests that the token may not see, but a job for all or for their vmid backs them up too (VE 9.2, source). */
async function findHiddenGuests(
  job: BackupJob,
  taken: readonly Guest[],
  listed: readonly Guest[],
  everything: ClusterReader,
): Promise<readonly Guest[]> {
  const stores = await BackupStorages.open(everything);
  const known = new Set(listed.map(({ vmid }) => vmid));
  const lists = await allInSlices([...new Set(taken.map(({ node }) => node))].sort(), async (node) => {
    const groups = [...(answerOf(await attempt(() => stores.backups(backupJobStorage(job), node))) ?? [])];
    return groups
      .filter(([vmid]) => !known.has(vmid) && backupJobIncludes(job, { vmid }))
      .map(([, own]) => hiddenOwnerOf(own, node));
  });
  const owners = new Map(lists.flat().map((guest) => [guest.vmid, guest]));
  const alive = await allInSlices([...owners.values()], async (guest) => {
    if (await everything.vmidFree(guest.vmid)) return [];
    return [guest];
  });
  return alive.flat();
}

function hiddenOwnerOf(backups: readonly Backup[], node: string): Guest {
  const { vmid, volid } = backups.reduce((newest, item) => (item.at > newest.at ? item : newest));
  const type = guestTypeOfBackup(volid);
  return { vmid, type, name: 'hidden guest', node, status: 'unknown', tags: [], template: false };
}
