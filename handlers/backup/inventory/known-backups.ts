import type { ShownOutcome } from '../../../src/core/alerts/outcome.ts';
import { isOwnBackup } from '../../../src/core/backups/backup-owner.ts';
import { flawOfNewestBackup } from '../../../src/core/backups/backup-verdict.ts';
import type { Backup, BackupListSource, KnownBackups } from '../../../src/core/backups/backups.ts';
import { backupShortfalls } from '../../../src/core/backups/shortfalls.ts';
import {
  backupClaim,
  backupClaims,
  canStartFrom,
  isIntactBackup,
  newestUsableBackup,
} from '../../../src/core/backups/usable-backups.ts';
import type { Fact } from '../../../src/core/chat/card.ts';
import type { ClusterReader, Guest } from '../../../src/core/cluster/cluster.ts';
import { fail } from '../../../src/core/failure.ts';
import { formatBytes } from '../../../src/core/text/format.ts';
import { stated } from '../../../src/core/text/stated.ts';
import { type Attempt, answerOf, attempt, describeAttempt } from '../../cluster/reading/attempt.ts';
import { takesBackups } from '../../guest/backups.ts';
import { type GuestBackups, readGuestBackups } from './guest-backups.ts';
import { describeUnknownOwner, findNewerOfUnknownOwner } from './owners.ts';
import { nameStorages } from './silent-storages.ts';
import { tokenCannotSeeBackups } from './token-rights.ts';

/** Cards that only show backups read them here. A plan that changes something needs Proxmox's own list. */

/** It throws Failed rather than give an empty list that only means "not allowed". */
export async function readKnownBackups(reader: ClusterReader, node: string, storage: string): Promise<KnownBackups> {
  if (reader.knownBackups) return reader.knownBackups(node, storage);
  const backups = await reader.storedBackups(node, storage);
  if (backups.length === 0 && (await tokenCannotSeeBackups(reader)))
    fail('no-privilege', {
      what: `The backups on ${storage} were not listed`,
      why: "the bot's token may not see backups",
      next: 'an admin runs bascule setup pve',
    });
  return { source: 'storage', backups };
}

/** Proxmox's own list needs no mention. */
export const BACKUP_SOURCE_TEXTS: Readonly<Record<Exclude<BackupListSource, 'storage'>, string>> = {
  'prune-preview': 'list of files, without sizes',
  'backup-server': 'the Backup Server',
  node: 'the program on the node',
  logs: 'task logs: made, but may be deleted since',
};

/** Not every source knows sizes. */
export const formatBackupSize = ({ size }: Backup): string => (size > 0 ? formatBytes(size) : '');

interface BackupsToDescribe extends Pick<GuestBackups, 'backups'> {
  readonly silent?: GuestBackups['silent'];
  readonly unread: readonly { readonly id: string }[];
  /** These storages are known only from task logs. */
  readonly onlyLogged?: readonly string[];
}

/** Reads the backups of a guest on all storages of its node, from whichever source shows them. */
export async function readKnownGuestBackups(reader: ClusterReader, guest: Guest): Promise<BackupsToDescribe> {
  const [read, storages] = await Promise.all([readGuestBackups(reader, guest), reader.storages(guest.node)]);
  const backups = [...read.backups];
  const unread = read.unread.map(({ id }) => id);
  const onlyLogged: string[] = [];
  // Other sources list a whole storage, so they are asked only where Proxmox hides this guest's backups.
  for (const { id, active } of storages.filter(takesBackups)) {
    if (!active || unread.includes(id)) continue;
    if (read.backups.some(({ storage }) => storage === id) || !(await tokenCannotSeeBackups(reader, id, guest.vmid)))
      continue;
    const known = answerOf(await attempt(() => readKnownBackups(reader, guest.node, id)));
    if (!known) unread.push(id);
    if (known?.source === 'logs') onlyLogged.push(id);
    backups.push(...(known?.backups.filter(({ vmid }) => vmid === guest.vmid) ?? []));
  }
  return { backups, unread: [...unread.map((id) => ({ id })), ...read.silent], onlyLogged };
}

/** Whether the guest's backups allow a tick: the newest is sound and not overdue, or it has none on purpose. */
export function isBackedUp({ vmid }: Guest, backups: readonly Backup[], outcomes: readonly ShownOutcome[]): boolean {
  const seen = outcomes.filter(({ question, guest }) => question === 'backup' && guest?.vmid === vmid);
  if (flawOfNewestBackup(backups) || seen.some(({ state, isAccepted }) => state === 'bad' && !isAccepted)) return false;
  const last = newestUsableBackup(backups);
  return last && canStartFrom(last) ? backupShortfalls(last).length === 0 : seen.some(({ isAccepted }) => isAccepted);
}

export function lastBackupFact(label: string, read: Attempt<BackupsToDescribe>, now: number): Fact {
  const newest = newestUsableBackup(answerOf(read)?.backups ?? []);
  const value = describeAttempt(read, (all) => describeLastBackup(all, now));
  return newest ? { label, value, claims: backupClaims([newest]) } : { label, value };
}

export function backupCaveats({ missingDisk, skipped }: Pick<Backup, 'missingDisk' | 'skipped'>, isFromLog = false) {
  const caveats = missingDisk ? [`without the system disk ${missingDisk}`] : [];
  if (skipped) caveats.push('incomplete');
  return isFromLog ? [...caveats, 'by its task log'] : caveats;
}

function describeLastBackup(
  { backups, unread: storages, silent = [], onlyLogged = [] }: BackupsToDescribe,
  now: number,
): string {
  const unread = [...storages, ...silent];
  const newest = newestUsableBackup(backups);
  const doubtful = findNewerOfUnknownOwner(backups);
  if (newest) {
    const parts = [stated.backupAge(backupClaim(newest), now, { namesStorage: true }).says, formatBackupSize(newest)];
    parts.push(...backupCaveats(newest, onlyLogged.includes(newest.storage)));
    let found = parts.filter(Boolean).join(', ');
    const flaw = flawOfNewestBackup(backups);
    if (flaw) found += `; a newer one ${flaw === 'damaged' ? 'is' : 'may be'} damaged`;
    if (doubtful) found += `; ${describeUnknownOwner(doubtful)}`;
    return unread.length > 0 ? `${found}; ${nameStorages(unread)} could not be read` : found;
  }
  if (doubtful) return `unknown: ${describeUnknownOwner(doubtful)}`;
  if (unread.length > 0) return `unknown: ${nameStorages(unread)} could not be read`;
  if (onlyLogged.length > 0) return 'unknown: none in the task logs';
  const unproven = backups.find((backup) => backup.isUnproven && isOwnBackup(backup));
  if (unproven) return `none verified since damage was found on ${unproven.storage}`;
  if (backups.some((backup) => backup.hasFailedTest && isIntactBackup(backup)))
    return 'none but one that has failed its test';
  if (backups.some(isOwnBackup)) return 'only damaged ones';
  return backups.some(({ owner }) => owner === 'earlier-guest')
    ? 'none found, only those of an earlier guest'
    : 'none found';
}
