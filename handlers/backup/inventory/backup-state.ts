import { isAccepted } from '../../../src/core/alerts/accepted.ts';
import type { Exception } from '../../../src/core/alerts/exception-record.ts';
import {
  lacksDisk,
  type ShownOutcome,
  type Verdict,
  withoutMountPoints,
  withoutSystemDisk,
} from '../../../src/core/alerts/outcome.ts';
import { isOwnBackup } from '../../../src/core/backups/backup-owner.ts';
import {
  type BackupExcuse,
  type BackupFlaw,
  excuseUntilFirstRun,
  flawOfNewestBackup,
  judgeBackup,
  maxBackupAge,
} from '../../../src/core/backups/backup-verdict.ts';
import { newestUsableBackup } from '../../../src/core/backups/usable-backups.ts';
import { cachePerObject } from '../../../src/core/basics/cache-per-object.ts';
import { DAY, toSeconds } from '../../../src/core/basics/time-units.ts';
import type { Backup, BackupJob, Guest, GuestDetail } from '../../../src/core/cluster/cluster.ts';
import type { ReadContext } from '../../../src/core/commands/command.ts';
import { backupJobIncludes } from '../../../src/core/pve/backup-jobs.ts';
import { scheduledRunsWithin } from '../../../src/core/pve/calendar-event.ts';
import { disksOfCopy, forgottenMountPoints } from '../../../src/core/pve/copied-disks.ts';
import { inSlices, mapWithLimit } from '../../../src/core/waiting/slices.ts';
import { answerOf, attempt } from '../../cluster/reading/attempt.ts';
import type { BackupInventory } from './all-backups.ts';
import { findNewerOfUnknownOwner } from './owners.ts';
import type { SilentStorage } from './silent-storages.ts';
import { backupJobStorage } from './storages.ts';

/** By vmid, in epoch seconds. */
type CreationTimes = ReadonlyMap<number, number | undefined>;

/** Finds each guest's last successful backup for `backup list`, and whether it is overdue or UNKNOWN, as alerts do. */

export interface GuestBackupState {
  readonly guest: Guest;
  /** Its last successful backup on any storage. */
  readonly last: Backup | undefined;
  /** Only task logs show its recent backups. */
  readonly isFromLog: boolean;
  /** Its jobs, in words. */
  readonly job: string;
  readonly promisedAge: number;
  readonly overdue: boolean;
  /** It is overdue on these storages, although another one has a newer backup. */
  readonly lacksOn: readonly string[];
  /** No recent backup was seen, but there may be one where the bot cannot look. */
  readonly isUnknown: boolean;
  /** No recent backup was seen, and these storages of unreachable nodes may have backups of it. */
  readonly silent: readonly SilentStorage[];
  /** It has no recent backup of its own, but there is one of which nobody can tell the owner. */
  readonly isOwnerUnknown: boolean;
  /** What is wrong with the newest backup on one of its storages. */
  readonly flaw: BackupFlaw | undefined;
  /** Its newest or next backup lacks this system disk, and nobody has said that this is intended. */
  readonly missingDisk?: string | undefined;
  /** Only Proxmox's default leaves these mount points out of its backups, and nobody has accepted that. */
  readonly missingMounts?: readonly string[];
  /** No enabled job backs it up. */
  readonly uncovered: boolean;
  /** What it lacks on purpose. That makes it neither overdue nor uncovered. */
  readonly accepted: readonly ShownOutcome[];
  /** On these storages it is judged by monitoring's last listing. */
  readonly away: readonly string[];
  /** It has no recent backup, and why it need not have one yet. */
  readonly excuse: BackupExcuse | undefined;
}

export const backupsByGuest = cachePerObject((backups: readonly Backup[]) => Map.groupBy(backups, ({ vmid }) => vmid));

export async function readBackupStates(
  guests: readonly Guest[],
  inventory: BackupInventory,
  details: readonly GuestDetail[],
  context: ReadContext,
  knownCreations?: CreationTimes,
): Promise<GuestBackupState[]> {
  const [outcomes, exceptions, createdAt] = await Promise.all([
    context.alerts.outcomes(context.reader.name),
    context.alerts.exceptions(context.reader.name),
    readCreationTimes(guests, inventory, context, knownCreations),
  ]);
  const disks = new Map(details.map((detail) => [detail.vmid, disksOfCopy('backup', detail).missingDisk]));
  const vmids = new Set((await context.reader.guests()).map(({ vmid }) => vmid));
  const forgottenKeys = (detail: GuestDetail) =>
    forgottenMountPoints(detail, (vmid) => vmids.has(vmid)).map(({ key }) => key);
  const mounts = new Map(details.map((detail) => [detail.vmid, forgottenKeys(detail)]));
  const monitored = Map.groupBy(
    outcomes.filter(({ question }) => question === 'backup'),
    ({ guest }) => guest?.vmid,
  );
  return inSlices(guests, (slice) =>
    slice.map((guest) => {
      const seen = monitored.get(guest.vmid) ?? [];
      const ages = seen.map(
        (one): ShownOutcome => (lacksDisk(one) ? { ...one, state: 'good', isAccepted: false } : one),
      );
      const byAge = stateOf(guest, inventory, ages, createdAt.get(guest.vmid), context);
      const state = judgeMountPoints(
        byAge,
        [...(mounts.get(guest.vmid) ?? []), ...seen.flatMap((one) => one.missingMounts ?? [])],
        exceptions,
      );
      const missingDisk = [state.last, ...seen].find((one) => one?.missingDisk)?.missingDisk ?? disks.get(guest.vmid);
      if (!missingDisk || !state.last) return state;
      const lack = { ...withoutSystemDisk('backup', guest, missingDisk), subject: state.last.storage };
      const accepted = [...state.accepted, { ...lack, isAccepted: true }];
      const judged = isAccepted(exceptions, lack) ? { accepted } : { missingDisk };
      return { ...state, ...judged, last: { ...state.last, missingDisk } };
    }),
  );
}

/** The config has the mount points that the next backup will lack, and monitoring those that the last one lacked. */
function judgeMountPoints(
  state: GuestBackupState,
  keys: readonly string[],
  exceptions: readonly Exception[],
): GuestBackupState {
  if (keys.length === 0 || !state.last || state.uncovered) return state;
  const missingMounts = [...new Set(keys)];
  const lack = { ...withoutMountPoints(state.guest, missingMounts), subject: state.last.storage };
  if (isAccepted(exceptions, lack)) return { ...state, accepted: [...state.accepted, { ...lack, isAccepted: true }] };
  return { ...state, missingMounts };
}

function stateOf(
  guest: Guest,
  inventory: BackupInventory,
  monitored: readonly ShownOutcome[],
  createdAt: number | undefined,
  { clock, zone }: ReadContext,
): GuestBackupState {
  const now = toSeconds(clock.now());
  const all = backupsByGuest(inventory.backups).get(guest.vmid) ?? [];
  const last = newestUsableBackup(all);
  const ownJobs = inventory.jobs?.filter((job) => backupJobIncludes(job, guest)) ?? [];
  const enabled = ownJobs.filter((job) => job.enabled);
  // Without a job, a backup on any storage will do.
  const promises: [string | undefined, BackupJob[]][] =
    enabled.length > 0 ? [...Map.groupBy(enabled, backupJobStorage)] : [[undefined, []]];

  const judged = promises.map(([storage, jobs]) => {
    const backups = all.filter((backup) => backup.storage === (storage ?? backup.storage));
    const lastAt = newestUsableBackup(backups)?.at;
    // Only monitoring knows the site's own limit, since when a job has this guest, and whether a task makes progress.
    const seen = monitored.find(({ subject }) => subject === storage);
    const promisedAge = (seen?.state === 'good' ? seen.promisedAge : undefined) ?? maxBackupAge(jobs);
    const excuses: BackupExcuse[] = seen?.state === 'excused' && storage !== undefined ? [seen] : [];
    if (createdAt !== undefined && seen?.state !== 'bad') {
      const days = Math.ceil(promisedAge / DAY);
      const runs = jobs.flatMap(({ schedule }) => scheduledRunsWithin(schedule, createdAt, days, zone));
      const excuse = excuseUntilFirstRun(createdAt, runs, promisedAge);
      excuses.push(jobs.length === 0 && inventory.jobs ? { ...excuse, by: 'a backup job' } : excuse);
    }
    const isOwnerUnknown = now - (findNewerOfUnknownOwner(backups)?.at ?? 0) <= promisedAge;
    const silent = inventory.silent.filter(({ id }) => id === (storage ?? id));
    // A guest may have come from any node. Once monitoring misses its backup, that node no longer explains it.
    const isOverdueAnyway = seen?.state === 'bad' && (storage ?? lastAt) !== undefined;
    const mayBeOnSilentNode = silent.some(({ node }) => node === guest.node || !isOverdueAnyway);
    const isInDoubt = isOwnerUnknown || mayBeOnSilentNode || mayHaveUnseenBackup(guest, storage, lastAt, inventory);
    const doubt = isInDoubt ? 'a newer one may exist' : undefined;
    const listed = judgeBackup({ lastAt, promisedAge, doubt, excuses }, now);
    const isAway = listed.state !== 'good' && storage && (seen?.lastListingOf || inventory.away.includes(storage));
    const accepted = seen?.isAccepted && (listed.state !== 'good' || !storage) ? [seen] : [];
    const verdict: Verdict = accepted.length > 0 ? { state: 'good' } : (isAway && seen) || listed;
    const away = isAway ? [storage] : [];
    return {
      storage,
      lastAt,
      promisedAge,
      isOwnerUnknown,
      flaw: flawOfNewestBackup(backups),
      verdict,
      accepted,
      away,
      silent,
    };
  });
  const inState = (state: Verdict['state']) => judged.filter(({ verdict }) => verdict.state === state);
  const accepted = judged.flatMap((one) => one.accepted);
  const overdue = inState('bad').length > 0;
  const isOnlyLogged = (storage: string) =>
    inventory.onlyLogged.has(storage) && !inventory.isListed(storage, guest.vmid);
  const verdicts = overdue ? [] : judged.map(({ verdict }) => verdict);
  return {
    guest,
    last,
    isFromLog:
      accepted.length === 0 &&
      judged.every(({ storage = last?.storage ?? '', lastAt }) => lastAt && isOnlyLogged(storage)),
    job: inventory.jobs ? describeJobs(ownJobs) : 'unknown',
    promisedAge: Math.min(...judged.map(({ promisedAge }) => promisedAge)),
    overdue,
    lacksOn: inState('bad').flatMap(({ storage, lastAt }) => (storage && lastAt !== last?.at ? storage : [])),
    isUnknown: verdicts.some(({ state }) => state === 'unknown'),
    silent: [...inState('bad'), ...inState('unknown')].flatMap(({ silent }) => silent),
    isOwnerUnknown: inState('unknown').some(({ isOwnerUnknown }) => isOwnerUnknown),
    flaw: flawOfNewestBackup(all) ?? judged.find(({ flaw }) => flaw)?.flaw,
    uncovered: inventory.jobs !== undefined && enabled.length === 0 && accepted.length === 0,
    accepted,
    away: judged.flatMap(({ away }) => away),
    excuse: verdicts.find((verdict) => verdict.state === 'excused'),
  };
}

/** Logs that show an old backup would show a newer one too. Logs that show none may have been rotated away. */
function mayHaveUnseenBackup(
  { vmid }: Guest,
  storage: string | undefined,
  lastAt: number | undefined,
  { tokenCannotSee, withGaps, onlyLogged, isListed }: BackupInventory,
): boolean {
  const doubtful = lastAt === undefined ? [...withGaps, ...onlyLogged] : [...withGaps];
  return tokenCannotSee || doubtful.some((id) => id === (storage ?? id) && !isListed(id, vmid));
}

/** Each guest costs a request. Of more guests without a backup, those with the highest vmids are likely the new ones. */
const MAX_ASKED = 30;

/** Returns when the guests without a backup were created, if that was lately and their node says so. */
export async function readCreationTimes(
  guests: readonly Guest[],
  inventory: BackupInventory,
  { clock, reader }: ReadContext,
  known: CreationTimes = new Map(),
): Promise<CreationTimes> {
  const now = toSeconds(clock.now());
  const withoutBackup = guests.filter(
    ({ vmid, status }) =>
      !inventory.tokenCannotSee &&
      status !== 'unknown' &&
      !backupsByGuest(inventory.backups).get(vmid)?.some(isOwnBackup),
  );
  const times = await mapWithLimit(withoutBackup.slice(-MAX_ASKED), async (guest) => {
    if (known.has(guest.vmid)) return [guest.vmid, known.get(guest.vmid)] as const;
    const jobs = inventory.jobs?.filter((job) => backupJobIncludes(job, guest)) ?? [];
    return [guest.vmid, answerOf(await attempt(() => reader.guestCreatedAt(guest, now - maxBackupAge(jobs))))] as const;
  });
  return new Map(times);
}

function describeJobs(jobs: readonly BackupJob[]): string {
  if (jobs.length === 0) return 'no backup job';
  const enabled = jobs.filter((job) => job.enabled);
  if (enabled.length > 0) return enabled.map((job) => job.id).join(', ');
  return `only disabled: ${jobs.map((job) => job.id).join(', ')}`;
}
