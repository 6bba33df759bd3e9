import { isOwnBackup } from '../../../src/core/backups/backup-owner.ts';
import { maxBackupAge } from '../../../src/core/backups/backup-verdict.ts';
import { keepsItsBackup } from '../../../src/core/backups/kept-backups.ts';
import { backupShortfalls, type Shortfall } from '../../../src/core/backups/shortfalls.ts';
import {
  backupClaim,
  canStartFrom,
  isIntactBackup,
  isUsableBackup,
  newestUsableBackup,
} from '../../../src/core/backups/usable-backups.ts';
import { toSeconds } from '../../../src/core/basics/time-units.ts';
import type { ChangeOf, GuestChange } from '../../../src/core/changes/change.ts';
import type { CheckContext, CheckFindings } from '../../../src/core/changes/check.ts';
import type { Fact } from '../../../src/core/chat/card.ts';
import type { BackupClaim } from '../../../src/core/chat/claims.ts';
import type { Backup, Guest, GuestDetail } from '../../../src/core/cluster/cluster.ts';
import type { PlanDanger } from '../../../src/core/plans/plan.ts';
import { isUnusedDisk } from '../../../src/core/pve/volumes.ts';
import { formatAge } from '../../../src/core/text/format.ts';
import { awaitLater } from '../../../src/core/waiting/slices.ts';
import { isOfEarlierGuest, markEarlierGuest } from '../../backup/inventory/earlier-guests.ts';
import {
  type GuestBackups,
  hasNoBackups,
  nameStorages,
  readGuestBackups,
} from '../../backup/inventory/guest-backups.ts';
import { lastBackupFact } from '../../backup/inventory/known-backups.ts';
import {
  confirmNewestOwners,
  confirmOwner,
  describeUnknownOwner,
  findNewerOfUnknownOwner,
  isOfAnotherCluster,
  MAX_CONFIRMED,
} from '../../backup/inventory/owners.ts';
import { answerOf, attempt } from '../../cluster/reading/attempt.ts';
import { readExclusions, volumesNotBackedUp } from '../../guest/backups.ts';
import { whyDisksAreUnseen } from '../../guest/missing-disks.ts';
import { volumesDeletedWithGuest } from '../../guest/own-disks.ts';
import { isLeftOutVmDisk } from '../../guest/restore/spared-disks.ts';
import { excludedPathFacts } from './excluded-paths.ts';
import { failedTestDangers, readFailedTests, withFailedTests } from './failed-tests.ts';

/** Finds the backup that a deletion relies on, and says what it would not bring back. */
export async function judgeBackupsLeft(
  guest: Guest,
  changes: readonly GuestChange[],
  context: CheckContext,
): Promise<CheckFindings> {
  const change = changes.find(({ kind }) => ['destroy', 'rollback', 'replace', 'delete-backup'].includes(kind));
  if (!change) return {};
  // Such a destroy relies on no older backup: its own is checked before anything is deleted.
  if (change.kind === 'destroy' && context.plan.steps.some(keepsItsBackup)) return judgeComingBackup(guest, context);
  // These are needed last, and asked for now so that they cost no round trip of their own.
  void awaitLater(readExclusions(guest, context.everything));
  const detail = await context.reader.guestDetail(guest);
  if (change.kind === 'delete-backup') return judgeOtherBackups(detail, change, context);
  if (change.kind === 'replace') return judgeSource(detail, change.backup, context);
  return judgeLastBackup(detail, change.kind === 'destroy', context);
}

/** A new backup most likely has the fault that the last test found. The list is read only to name one that passed. */
async function judgeComingBackup(guest: Guest, context: CheckContext): Promise<CheckFindings> {
  const tests = await readFailedTests(await context.reader.guestDetail(guest), context);
  if (!tests.failure) return {};
  const read = answerOf(await attempt(() => readGuestBackups(context.reader, guest)));
  const coming = { backup: { at: Number.POSITIVE_INFINITY }, subject: 'The new backup' };
  return { risks: failedTestDangers(coming, read?.backups ?? [], tests, context) };
}

/** `guest.node` opens the archive. No backup holds an unused disk. */
async function openAndJudge(backup: Backup, guest: GuestDetail, { reader }: CheckContext): Promise<Shortfall[]> {
  const opened = await attempt(() => reader.backupGuest(guest.node, backup.volid));
  const disks = volumesDeletedWithGuest(guest).filter((volume) => !isUnusedDisk(volume));
  const found = backupShortfalls(backup, disks, answerOf(opened));
  if ('value' in opened) return found;
  return [
    ...found,
    { code: 'cannot-open-backup', says: `The backup could not be opened, so it may not restore: ${opened.failed}` },
  ];
}

async function judgeSource(guest: GuestDetail, volid: string, context: CheckContext): Promise<CheckFindings> {
  const { reader } = context;
  const [{ backups }, archived] = await Promise.all([
    readGuestBackups(reader, guest),
    reader.backupGuest(guest.node, volid),
  ]);
  const source = backups.find((backup) => backup.volid === volid);
  // The check disks-in-backup names the disks that the archive lists without their data. A VM keeps what it leaves out.
  const isNamed = (key: string) => archived.disks.some((disk) => disk.key === key && !disk.held);
  const volumes = guest.volumes.filter((volume) => !isNamed(volume.key) && !isLeftOutVmDisk(guest, volume));
  if (!source) return {};
  const risks = [
    ...(await openAndJudge(await confirmOwner(source, guest.node, reader), { ...guest, volumes }, context)),
    ...failedTestDangers(
      { backup: source, subject: 'This backup' },
      backups,
      await readFailedTests(guest, context),
      context,
    ),
  ];
  return { risks, observations: await excludedPathFacts(guest, [source.storage], context) };
}

async function judgeLastBackup(guest: GuestDetail, destroys: boolean, context: CheckContext): Promise<CheckFindings> {
  const now = toSeconds(context.clock.now());
  const tests = destroys ? await readFailedTests(guest, context) : {};
  const answer = await attempt(async () => {
    const listed = await readGuestBackups(context.reader, guest);
    const read = { ...listed, backups: withFailedTests(listed.backups, tests) };
    const newest = newestUsableBackup(read.backups);
    return newest ? { ...read, backups: await markEarlierGuest(read.backups, newest, guest, context.reader) } : read;
  });
  const read = answerOf(answer);
  const last = newestUsableBackup(read?.backups ?? []);
  const fact: Fact = { ...lastBackupFact('Last successful backup', answer, now), stands: 'in-summary' };
  // An approval also relies on a backup without the system disk, for the data on the other disks.
  const observations = [last ? { ...fact, claims: [backupClaim(last)] } : fact];
  if (last) observations.push(...(await excludedPathFacts(guest, [last.storage], context)));
  const named = namedBackup(guest, context);
  const isUnread = !read || read.unread.some(({ id }) => id === named?.storage);
  // A rollback is often urgent, and a storage that does not answer just now has most likely lost nothing.
  if (named && isUnread && !destroys) return { observations };
  const found: (Shortfall & PlanDanger)[] = last ? await openAndJudge(last, guest, context) : [];
  if (named && (last?.at ?? 0) < named.at) found.push(namedBackupDanger(named, isUnread));
  if (!destroys) {
    const unusable = last ? undefined : read?.backups.find((backup) => !isOfAnotherCluster(backup));
    const why = unusable ? backupShortfalls(unusable) : [];
    return { observations, risks: [...found, ...why.map(after('No backup is usable, not even the newest.'))] };
  }
  const risks: PlanDanger[] = found.filter(({ code }) => code !== 'not-in-backup');
  const all = read?.backups ?? [];
  risks.push(
    ...failedTestDangers({ backup: newestButForTests(all), subject: 'The newest backup' }, all, tests, context),
  );
  const leftOut = volumesNotBackedUp(volumesDeletedWithGuest(guest));
  const lost = [...new Set([...leftOut, ...(found.find(({ code }) => code === 'not-in-backup')?.lacks ?? [])])];
  const which = lost.length > leftOut.length ? 'The last backup does not hold' : 'Backups leave out';
  if (lost.length > 0) risks.push({ code: 'not-in-backup', says: `${which} ${lost.join(', ')}: that data is lost.` });
  const says = read ? whyNoneIsRecent(read, now) : 'Whether there is a backup is unknown.';
  if (says) risks.push({ code: 'no-recent-backup', says });
  // Where there is no backup, the danger says so already.
  return read && hasNoBackups(read) ? { risks } : { observations, risks };
}

/** People would rely on this backup if they knew of no test. */
const newestButForTests = (backups: readonly Backup[]): Backup | undefined =>
  backups
    .filter((backup) => isUsableBackup(backup) || (backup.hasFailedTest && isOwnBackup(backup)))
    .toSorted((a, b) => b.at - a.at)[0];

/** The backup that the card of the approved plan named. A newer one is as good, but an older one is not. */
function namedBackup({ vmid }: Guest, { previous }: CheckContext): BackupClaim | undefined {
  const claims = previous?.observations.flatMap((fact) => fact.claims ?? []) ?? [];
  return claims.filter((claim) => claim.kind === 'usable-backup').find((claim) => claim.vmid === vmid);
}

/** With its item, an approval that has accepted the loss of one backup does not cover that of the next. */
function namedBackupDanger({ at, storage = 'its storage' }: BackupClaim, isUnread: boolean): PlanDanger {
  const state = isUnread ? `cannot be checked, because ${storage} could not be read` : 'is gone or no longer usable';
  return { code: 'named-backup-gone', says: `The backup that the earlier plan named ${state}.`, items: [String(at)] };
}

/** A backup counts as recent for one night and two hours of grace, however seldom its job runs. */
const RECENT_SECONDS = maxBackupAge([]);

function whyNoneIsRecent(read: GuestBackups, now: number): string | undefined {
  const unread = [...read.unread, ...read.silent];
  const newest = newestUsableBackup(read.backups.filter(canStartFrom));
  if (newest && now - newest.at <= RECENT_SECONDS) return undefined;
  if (unread.length > 0)
    return `Whether there is a recent backup is unknown: ${nameStorages(unread)} could not be read.`;
  const doubtful = findNewerOfUnknownOwner(read.backups);
  if (doubtful && now - doubtful.at <= RECENT_SECONDS)
    return `Whether there is a recent backup is unknown: ${describeUnknownOwner(doubtful)}.`;
  if (hasNoBackups(read)) return 'No backup was found.';
  return newest ? `The last successful backup is ${formatAge(now - newest.at)} old.` : 'No usable backup was found.';
}

/** Deleting a backup loses nothing if another one lacks no more than it does. */
async function judgeOtherBackups(
  detail: GuestDetail,
  change: ChangeOf<'delete-backup'>,
  context: CheckContext,
): Promise<CheckFindings> {
  const guest = { ...detail, node: change.node };
  let { backups } = await readGuestBackups(context.reader, guest);
  // If the newest lacks the system disk, that is only presumed of the older ones until they are opened.
  if (!backups.every(canStartFrom))
    backups = await confirmNewestOwners(backups, guest.node, context.reader, MAX_CONFIRMED);
  const tests = await readFailedTests(detail, context);
  backups = withFailedTests(backups, tests);
  const deleted = backups.find(({ volid }) => volid === change.backup);
  if (!deleted) return {};
  const backup = newestButForTests(backups.filter((other) => other !== deleted));
  const untrusted = failedTestDangers({ backup, subject: 'The newest backup that is left' }, backups, tests, context);
  const lacked = (await openAndJudge(deleted, guest, context)).flatMap(({ lacks = [] }) => lacks);
  const isLoss = ({ lacks }: Shortfall) => isIntactBackup(deleted) && !lacks?.every((name) => lacked.includes(name));
  const others = backups.filter((other) => other !== deleted && isUsableBackup(other) && canStartFrom(other));
  const completeFirst = others.toSorted((a, b) => (a.skipped?.length ?? 0) - (b.skipped?.length ?? 0));
  let losses: Shortfall[] | undefined;
  for (const other of completeFirst.slice(0, MAX_CONFIRMED)) {
    if (await isOfEarlierGuest(other, guest, context.reader)) continue;
    const found = (await openAndJudge(other, guest, context)).filter(isLoss);
    if (!losses || found.length < losses.length) losses = found;
    if (losses.length === 0) break;
  }
  if (!losses) {
    const doubt = await whyDisksAreUnseen(detail, context);
    const onlyCopy = doubt ? ` ${doubt}, so this backup may be all that is left of it.` : '';
    return {
      risks: [
        { code: 'last-backup', says: `No other usable backup of this guest was found.${onlyCopy}` },
        ...untrusted,
      ],
    };
  }
  const risks = [...losses.map(after('The best remaining backup has a problem.')), ...untrusted];
  if (others.every(({ at }) => at < deleted.at)) {
    const apart = backup && backup.at > deleted.at ? ' that has not failed a test' : '';
    risks.push({ code: 'newest-backup', says: `This is the guest’s newest backup${apart}.` });
  }
  const storages = others.map(({ storage }) => storage);
  return { risks, observations: await excludedPathFacts(detail, storages, context) };
}

const after = (lead: string) => (one: Shortfall) => ({ ...one, says: `${lead} ${one.says}` });
