import { DAY } from '../../../src/core/basics/time-units.ts';
import type { StoredVolume } from '../../../src/core/cluster/guest-settings.ts';
import { isGuestDestroyed } from '../../../src/core/store/set-aside.ts';
import { countOf, formatAge } from '../../../src/core/text/format.ts';
import { OWNER_NOTES } from '../../backup/inventory/owners.ts';
import { answerOf, attempt } from '../../cluster/reading/attempt.ts';
import { pvesmFreeCommands, type StorageScan, totalVolumeSize, type UsageRow } from './row.ts';

/** A backup older than a month is rarely wanted, as long as there are newer ones. */
const OLD_AFTER = 30 * DAY;
/** So many of the newest stay, however old they are: the newest alone may be damaged. */
const ALWAYS_KEPT = 3;

export async function backupUsage(
  vmid: number | undefined,
  all: readonly StoredVolume[],
  now: number,
  scan: StorageScan,
): Promise<readonly UsageRow[]> {
  const { own = [], ...others } = Object.groupBy(all, ({ owner }) => owner ?? 'own');
  // The backups of another cluster are never offered for deletion, and do not count as newer ones either.
  const rows = Object.entries(others).map(([owner, group]): UsageRow => {
    const whose = owner === 'unknown' ? OWNER_NOTES.unknown : OWNER_NOTES['another-cluster'];
    const what = `${countOf(group.length, 'backup')} under ${vmid ?? 'no number'}, ${whose}`;
    return { what, bytes: totalVolumeSize(group), ...(scan.storage.type === 'pbs' && { upTo: true }) };
  });
  if (own.length === 0) return rows;
  const ownRows = ownBackupUsage(await describeOwner(vmid, scan), own, now, scan);
  const isAlive = scan.guests.some((guest) => guest.vmid === vmid);
  const nextBackup = isAlive ? own.reduce((a, b) => (b.at > a.at ? b : a)).size : undefined;
  return [...ownRows.map((row): UsageRow => ({ ...row, isBackup: true, nextBackup })), ...rows];
}

function ownBackupUsage(label: string, backups: readonly StoredVolume[], now: number, scan: StorageScan): UsageRow[] {
  // Backup Server stores equal blocks once, and prunes by its own rules.
  if (scan.storage.type === 'pbs')
    return [{ what: `${countOf(backups.length, 'backup')} of ${label}`, bytes: totalVolumeSize(backups), upTo: true }];
  const newestFirst = backups.toSorted((a, b) => b.at - a.at);
  const isOld = (backup: StoredVolume) => backup.at > 0 && !backup.protected && now - backup.at > OLD_AFTER;
  const old = newestFirst.slice(ALWAYS_KEPT).filter(isOld);
  const kept = newestFirst.filter((backup) => !old.includes(backup));
  return [
    { what: `${countOf(kept.length, 'backup')} of ${label}`, bytes: totalVolumeSize(kept) },
    {
      what: `${countOf(old.length, 'old backup')} of ${label}`,
      bytes: totalVolumeSize(old),
      go: { why: `older than ${formatAge(OLD_AFTER)}, with ${kept.length} newer ones`, type: pvesmFreeCommands(old) },
    },
  ];
}

async function describeOwner(vmid: number | undefined, { context, guests, storage }: StorageScan): Promise<string> {
  if (vmid === undefined) return 'unknown guests';
  const owner = guests.find((guest) => guest.vmid === vmid);
  if (owner) return `${vmid} ${owner.name}`;
  const isGone = answerOf(await attempt(() => isGuestDestroyed(vmid, context)));
  if (!isGone) return `${vmid}`;
  if (storage.shared) return `${vmid}, which is not in this cluster`;
  return `${vmid}, which no longer exists`;
}
