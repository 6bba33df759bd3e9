import { isOwnBackup, notesMention, UNKNOWN_OWNER_LINE } from '../../src/core/backups/backup-owner.ts';
import {
  backupClaim,
  backupClaims,
  describeBackupDamage,
  isUsableBackup,
  newestUsableBackup,
} from '../../src/core/backups/usable-backups.ts';
import { cachePerObject } from '../../src/core/basics/cache-per-object.ts';
import { toMs, toSeconds } from '../../src/core/basics/time-units.ts';
import type { Card, CardText, Fact, Table } from '../../src/core/chat/card.ts';
import type { Backup, BackupJob, ClusterReader, Guest, GuestDetail } from '../../src/core/cluster/cluster.ts';
import { defineCommand, type ReadContext } from '../../src/core/commands/command.ts';
import { backupJobIncludes } from '../../src/core/pve/backup-jobs.ts';
import { guestLabel } from '../../src/core/pve/guest-label.ts';
import { cardText, commandText } from '../../src/core/text/card-text.ts';
import { capitalize, countOf, formatAge, formatIsoDateTime } from '../../src/core/text/format.ts';
import { stated } from '../../src/core/text/stated.ts';
import { inSlices, mapWithLimit } from '../../src/core/waiting/slices.ts';
import { bindMountWarning, bindMountWarningOfAll } from '../cards/bind-mounts.ts';
import { lastSeenCopies } from '../cluster/last-seen/cards.ts';
import { answerOf, attempt } from '../cluster/reading/attempt.ts';
import { disksNotBackedUp, isFirstBackupDue, maxBackupAge, volumesNotBackedUp } from '../guest/backups.ts';
import { findGuestOrDestroyed } from '../guest/list-and-show.ts';
import { guestOption, optional } from '../options/index.ts';
import {
  type BackupInventory,
  backupSourceFacts,
  CANNOT_READ_BACKUPS,
  readBackupInventory,
} from './inventory/all-backups.ts';
import { formatBackupSize } from './inventory/known-backups.ts';
import {
  confirmNewestOwners,
  findNewerOfUnknownOwner,
  isOfAnotherCluster,
  OWNER_NOTES,
  withoutOtherClusters,
} from './inventory/owners.ts';
import { backupJobStorage } from './inventory/storages.ts';

export const backupList = defineCommand({
  name: 'backup list',
  summary: 'The last successful backup of every guest, and guests without a backup job',
  examples: ['backup list', 'backup list 103'],
  options: { vmid: optional(guestOption, 'All backups of this guest') },
  positional: ['vmid'],
  action: 'backup.list',
  risk: 'read',
  everyCluster: true,
  findsDestroyed: true,
  async answer({ vmid }, context) {
    if (vmid === undefined) return overviewCard(await readBackupInventory(context), context);
    const { guest, gone } = await findGuestOrDestroyed(context, vmid);
    const inventory = await readBackupInventory(context);
    if (gone) return destroyedGuestCard(guest, inventory, context);
    return guestCard(guest, inventory, context);
  },
  answerFromMemory: ({ vmid }, seen, context) =>
    lastSeenCopies(vmid === undefined ? seen.guests : [seen.findGuest(vmid)], seen, context),
});

interface GuestBackupState {
  readonly guest: Guest;
  /** Its last successful backup. */
  readonly last: Backup | undefined;
  /** Its jobs, in words. */
  readonly job: string;
  readonly overdue: boolean;
  /** No recent backup was seen, but there may be one where the bot cannot look. */
  readonly isUnknown: boolean;
  /** It has no recent backup of its own, but there is one of which nobody can tell the owner. */
  readonly isOwnerUnknown: boolean;
  /** A backup of its own is damaged, and no usable one was made since. */
  readonly hasNewerDamaged: boolean;
  /** No enabled job backs it up. */
  readonly uncovered: boolean;
  /** It has no backup, and none has been due since it was created. */
  readonly isNew: boolean;
}

const byGuest = cachePerObject((backups: readonly Backup[]) => Map.groupBy(backups, ({ vmid }) => vmid));

function backupStateOf(guest: Guest, inventory: BackupInventory, now: number, isNew: boolean): GuestBackupState {
  const { backups, jobs } = inventory;
  const ofVmid = byGuest(backups).get(guest.vmid) ?? [];
  const last = newestUsableBackup(ofVmid);
  const ownJobs = jobs?.filter((job) => backupJobIncludes(job, guest)) ?? [];
  const job = jobs ? describeJobs(ownJobs) : 'unknown';
  const lacksRecent = last ? now - last.at > maxBackupAge(ownJobs) : !isNew;
  const doubtful = lacksRecent ? findNewerOfUnknownOwner(ofVmid) : undefined;
  const isOwnerUnknown = doubtful !== undefined && now - doubtful.at <= maxBackupAge(ownJobs);
  const isUnknown = isOwnerUnknown || (lacksRecent && mayHaveUnseenBackup(ownJobs, last, inventory));
  const uncovered = jobs !== undefined && !ownJobs.some(({ enabled }) => enabled);
  const hasNewerDamaged = ofVmid.some((backup) => isOwnBackup(backup) && backup.at > (last?.at ?? 0));
  return {
    guest,
    last,
    job,
    hasNewerDamaged,
    overdue: lacksRecent && !isUnknown,
    isUnknown,
    isOwnerUnknown,
    isNew,
    uncovered,
  };
}

/** Logs that show an old backup would show a newer one too. Logs that show none may have been rotated away. */
function mayHaveUnseenBackup(
  ownJobs: readonly BackupJob[],
  last: Backup | undefined,
  { tokenCannotSee, withGaps, onlyLogged }: BackupInventory,
): boolean {
  if (tokenCannotSee) return true;
  const doubtful = last ? [...withGaps] : [...withGaps, ...onlyLogged];
  if (ownJobs.length === 0) return doubtful.length > 0;
  return ownJobs.some((job) => doubtful.includes(backupJobStorage(job)));
}

/** Each guest costs a request. Of more guests without a backup, those with the highest vmids are likely the new ones. */
const MAX_ASKED = 30;

/** Returns the vmids of guests whose first backup was not due yet. A guest whose node does not say so is not new. */
async function findNewGuests(
  guests: readonly Guest[],
  inventory: BackupInventory,
  context: ReadContext,
): Promise<ReadonlySet<number>> {
  if (inventory.tokenCannotSee) return new Set();
  const now = toSeconds(context.clock.now());
  const withoutBackup = guests.filter(
    ({ vmid, status }) => status !== 'unknown' && !byGuest(inventory.backups).get(vmid)?.some(isOwnBackup),
  );
  const vmids = await mapWithLimit(withoutBackup.slice(-MAX_ASKED), async (guest) => {
    const jobs = inventory.jobs?.filter((job) => backupJobIncludes(job, guest)) ?? [];
    const createdAt = answerOf(await attempt(() => context.reader.guestCreatedAt(guest, now - maxBackupAge(jobs))));
    if (createdAt === undefined || isFirstBackupDue(createdAt, jobs, now, context.zone)) return [];
    return [guest.vmid];
  });
  return new Set(vmids.flat());
}

function describeJobs(jobs: readonly BackupJob[]): string {
  if (jobs.length === 0) return 'no backup job';
  const enabled = jobs.filter((job) => job.enabled);
  if (enabled.length > 0) return enabled.map((job) => job.id).join(', ');
  return `only disabled: ${jobs.map((job) => job.id).join(', ')}`;
}

const NOT_DUE = 'new, no backup due yet';

const LOOK_IN_PROXMOX = 'Next: look in Proxmox, under Backup of the guest.';

const MAX_NAMED = 5;

function nameGuests(rows: readonly GuestBackupState[]): string {
  const names = rows.slice(0, MAX_NAMED).map(({ guest }) => `${guest.vmid} ${guest.name}`);
  if (rows.length > MAX_NAMED) names.push(`${rows.length - MAX_NAMED} more`);
  return names.join(', ');
}

async function overviewCard(inventory: BackupInventory, context: ReadContext): Promise<Card> {
  const { reader, clock } = context;
  const now = toSeconds(clock.now());
  const guests = await reader.guests();
  const [configured, newGuests] = await Promise.all([
    mapWithLimit(guests, (guest) => readConfiguration(guest, reader)),
    findNewGuests(guests, inventory, context),
  ]);
  const details = configured.filter((detail) => detail !== undefined);
  const leftOutDisks = new Map(details.map((detail) => [detail.vmid, volumesNotBackedUp(detail.volumes)]));
  const rows = await inSlices(guests, (slice) =>
    slice.map((guest) => backupStateOf(guest, inventory, now, newGuests.has(guest.vmid))),
  );
  rows.sort((a, b) => Number(b.overdue) - Number(a.overdue) || (a.last?.at ?? 0) - (b.last?.at ?? 0));
  if (rows.length === 0) return { title: `No guest that you may see: cluster ${reader.name}`, tone: 'plain' };
  const isBad =
    rows.some((row) => row.uncovered || row.overdue || row.isUnknown || row.hasNewerDamaged) ||
    inventory.unread.length > 0;
  return {
    title: `${overviewTitle(rows, inventory)}: cluster ${reader.name}`,
    tone: isBad ? 'warning' : 'good',
    lines: overviewLines(rows, details, inventory, context),
    facts: sourceFacts(inventory),
    table: {
      columns: ['Guest', 'Last successful', 'Note', 'Storage', 'Size', 'Job'],
      detailColumns: ['Storage', 'Size', 'Job'],
      rows: rows.map((row) => overviewCells(row, leftOutDisks.get(row.guest.vmid) ?? [], now)),
      claims: backupClaims(rows.map(({ last }) => last)),
    },
  };
}

function overviewLines(
  rows: readonly GuestBackupState[],
  details: readonly GuestDetail[],
  inventory: BackupInventory,
  context: ReadContext,
): CardText[] {
  if (inventory.tokenCannotSee) return [CANNOT_READ_BACKUPS];
  const overdue = rows.filter((row) => row.overdue);
  const missing = overdue.filter(({ last, hasNewerDamaged }) => !last && !hasNewerDamaged);
  const damaged = rows.filter(({ hasNewerDamaged }) => hasNewerDamaged);
  const late = overdue.filter(({ last }) => last);
  const lines: CardText[] = [];
  if (missing.length > 0) lines.push(`No backup found: ${nameGuests(missing)}`);
  if (damaged.length > 0) lines.push(`The newest backup is damaged: ${nameGuests(damaged)}`);
  if (late.length > 0) lines.push(`Last successful backup too old: ${nameGuests(late)}`);
  const unknown = rows.filter(({ isUnknown }) => isUnknown);
  if (unknown.length > 0) lines.push(`Unknown if there is a recent backup: ${nameGuests(unknown)}`);
  lines.push(...sharedNumberLines(rows, inventory), ...bindMountWarningOfAll(details, 'backup'));
  const [worst] = overdue;
  if (worst) lines.push(backupAdvice(worst.guest, inventory, context));
  else if (unknown.length > 0) lines.push(LOOK_IN_PROXMOX);
  return lines;
}

function sharedNumberLines(rows: readonly GuestBackupState[], { backups }: BackupInventory): readonly string[] {
  const lines = rows.some(({ isOwnerUnknown }) => isOwnerUnknown) ? [UNKNOWN_OWNER_LINE] : [];
  const twins = rows.filter(({ guest }) => byGuest(backups).get(guest.vmid)?.some(isOfAnotherCluster));
  if (twins.length === 0) return lines;
  return [
    `Another cluster has backups under the same number: ${nameGuests(twins)}. They do not count here, and the jobs of each cluster may delete those of the other.`,
    ...lines,
  ];
}

function overviewCells(row: GuestBackupState, leftOutDisks: readonly string[], now: number): string[] {
  const { guest, last, job, overdue, isUnknown, isNew } = row;
  const notes: string[] = [];
  if (overdue && (last || !row.uncovered)) notes.push('overdue');
  if (row.uncovered) notes.push(job);
  if (row.isOwnerUnknown) notes.push(`newest: ${OWNER_NOTES.unknown}`);
  else if (isUnknown && last) notes.push('a newer one may exist');
  if (row.hasNewerDamaged) notes.push('newest: damaged');
  if (isNew) notes.push(NOT_DUE);
  if (last?.protected) notes.push('protected');
  for (const disk of leftOutDisks) notes.push(`without ${disk}`);
  const name = `${guest.vmid} ${guest.name}`;
  const note = notes.join(', ');
  const activeJob = row.uncovered ? '' : job;
  if (last)
    return [name, stated.backupAge(backupClaim(last), now).says, note, last.storage, formatBackupSize(last), activeJob];
  return [name, isUnknown ? 'unknown' : 'none found', note, '', '', activeJob];
}

/** The configuration says which disks no backup holds. It is undefined where the node does not answer. */
async function readConfiguration(guest: Guest, reader: ClusterReader): Promise<GuestDetail | undefined> {
  if (guest.status === 'unknown') return undefined;
  return answerOf(await attempt(() => reader.guestDetailFromConfig(guest)));
}

/** The title names the worst finding. A missing job comes first, since that never gets better by itself. */
function overviewTitle(rows: readonly GuestBackupState[], { tokenCannotSee, unread }: BackupInventory): string {
  const uncovered = rows.filter((row) => row.uncovered).length;
  const overdue = rows.filter((row) => row.overdue).length;
  const ofAll = `of ${countOf(rows.length, 'guest')}`;
  if (uncovered > 0) return `${uncovered} ${ofAll} ${uncovered === 1 ? 'has' : 'have'} no backup job`;
  if (tokenCannotSee) return 'Backups cannot be read';
  if (overdue > 0) return `Backup OVERDUE for ${overdue} ${ofAll}`;
  const unknown = rows.filter((row) => row.isUnknown).length;
  if (unknown > 0) return `Backup UNKNOWN for ${unknown} ${ofAll}`;
  const damaged = rows.filter((row) => row.hasNewerDamaged).length;
  if (damaged > 0) return `Newest backup DAMAGED for ${damaged} ${ofAll}`;
  if (unread.length > 0) return `Backups OK, but ${countOf(unread.length, 'storage')} could not be read`;
  const newGuests = rows.filter(({ isNew }) => isNew).length;
  if (newGuests > 0) return `No backup is overdue, ${newGuests} ${ofAll} ${newGuests === 1 ? 'is' : 'are'} new`;
  return `Backups OK, ${countOf(rows.length, 'guest')}`;
}

const backupsOf = ({ vmid }: Guest, { backups }: BackupInventory): readonly Backup[] =>
  backups.filter((backup) => backup.vmid === vmid).toSorted((a, b) => b.at - a.at);

/** The card lists what is left of a destroyed guest, and says how to get it back. */
function destroyedGuestCard(guest: Guest, inventory: BackupInventory, context: ReadContext): Card {
  const backups = backupsOf(guest, inventory);
  const noun = guest.type === 'lxc' ? 'ct' : 'vm';
  const isElsewhere = backups.some((backup) => isOfAnotherCluster(backup) && notesMention(backup.notes, guest.name));
  const count = isElsewhere ? backups.filter(isOfAnotherCluster).length : withoutOtherClusters(backups).length;
  return {
    title: `${countOf(count, 'backup')} of ${guestLabel(guest)}, which ${isElsewhere ? 'another cluster has' : 'this cluster no longer has'}`,
    tone: 'plain',
    lines: [cardText`Next, to restore it: ${commandText(`${noun} restore`, { vmid: guest.vmid })}`],
    facts: sourceFacts(inventory),
    table: backupsTable(backups, context),
  };
}

async function guestCard(guest: Guest, listed: BackupInventory, context: ReadContext): Promise<Card> {
  const { clock } = context;
  const now = toSeconds(clock.now());
  const backups = await confirmNewestOwners(backupsOf(guest, listed), guest.node, context.reader);
  const inventory = { ...listed, backups };
  const [detail, newGuests] = await Promise.all([
    readConfiguration(guest, context.reader),
    findNewGuests([guest], inventory, context),
  ]);
  const row = backupStateOf(guest, inventory, now, newGuests.has(guest.vmid));
  const { last, job, overdue, isUnknown, uncovered } = row;

  const lines: CardText[] = [];
  lines.push(...sharedNumberLines([row], inventory));
  if (detail) lines.push(...bindMountWarning(detail, 'backup'));
  if (inventory.tokenCannotSee) lines.push(CANNOT_READ_BACKUPS);
  else if (overdue || uncovered || row.hasNewerDamaged) lines.push(backupAdvice(guest, inventory, context));
  else if (isUnknown) lines.push(LOOK_IN_PROXMOX);

  const facts: Fact[] = [];
  if (last)
    facts.push({
      label: 'Last successful',
      value: stated.backupAge(backupClaim(last), now, { namesStorage: true }).says,
      claims: backupClaims([last]),
    });
  facts.push({ label: 'Job', value: job });
  const leftOutDisks = detail ? disksNotBackedUp(detail) : [];
  if (leftOutDisks.length > 0) facts.push({ label: 'Not backed up', value: leftOutDisks.join(', ') });
  facts.push(...sourceFacts(inventory));

  const isBad = overdue || row.hasNewerDamaged || isUnknown || uncovered || inventory.unread.length > 0;
  return {
    title: `${guestTitle(row, withoutOtherClusters(backups).length, inventory)}: ${guestLabel(guest)}`,
    tone: isBad ? 'warning' : 'good',
    lines,
    facts,
    table: backups.length > 0 ? backupsTable(backups, context) : undefined,
  };
}

function guestTitle(
  { last, isNew, overdue, isUnknown, hasNewerDamaged }: GuestBackupState,
  backups: number,
  { tokenCannotSee }: BackupInventory,
): string {
  if (tokenCannotSee) return 'Backups cannot be read';
  if (isUnknown) return 'Last backup UNKNOWN';
  if (backups === 0) return isNew ? capitalize(NOT_DUE) : 'NO backup found';
  if (!last) return `${countOf(backups, 'backup')}, but NO usable one`;
  if (hasNewerDamaged && !overdue) return `${countOf(backups, 'backup')}, the newest is DAMAGED`;
  if (overdue) return `${countOf(backups, 'backup')}, the last successful one is too old`;
  return countOf(backups, 'backup');
}

function backupsTable(backups: readonly Backup[], { clock, zone }: ReadContext): Table {
  const rows = backups.map((backup) => [
    formatIsoDateTime(toMs(backup.at), zone).slice(0, 16),
    backup.storage,
    backupNote(backup),
    formatBackupSize(backup),
    formatAge(toSeconds(clock.now()) - backup.at),
  ]);
  return {
    columns: ['When', 'Storage', 'Note', 'Size', 'Age'],
    detailColumns: ['Size', 'Age'],
    rows,
    claims: backupClaims(backups.filter(isUsableBackup)),
  };
}

const backupAdvice = (guest: Guest, inventory: BackupInventory, { mayRun }: ReadContext): CardText =>
  cardText`Next: ${mayRun('backup run') ? '' : 'ask an operator to run '}${backupRunCommand(guest, inventory)}`;

/** The command has to name a storage where no job does and the guest's node has several. */
function backupRunCommand(guest: Guest, { jobs, places }: BackupInventory): CardText {
  const command = commandText('backup run', { vmid: guest.vmid });
  const jobNamesStorage = jobs?.some((job) => backupJobIncludes(job, guest) && job.storage !== undefined) ?? true;
  const reachable = [...places.values()].filter(({ node, storage }) => storage.shared || node === guest.node);
  const [preferred] = reachable.toSorted((a, b) => Number(b.storage.shared) - Number(a.storage.shared));
  if (jobNamesStorage || !preferred || reachable.length === 1) return command;
  return commandText('backup run', { vmid: guest.vmid, storage: preferred.storage.id });
}

function backupNote(backup: Backup): string {
  const notes: string[] = [];
  if (backup.owner) notes.push(OWNER_NOTES[backup.owner]);
  const damage = describeBackupDamage(backup);
  if (damage) notes.push(`damaged: ${damage}`);
  else if (backup.skipped) notes.push('incomplete: files were skipped');
  else if (backup.verified === 'ok') notes.push('verified');
  if (backup.protected) notes.push('protected');
  return notes.join(', ');
}

function sourceFacts(inventory: BackupInventory): readonly Fact[] {
  const facts = [...backupSourceFacts(inventory)];
  if (inventory.unread.length > 0) facts.push({ label: 'Not read', value: inventory.unread.join('; ') });
  return facts;
}
