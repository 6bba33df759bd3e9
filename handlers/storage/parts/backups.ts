import type { StoredVolume } from '../../../src/core/guest-settings.ts';
import { count, span } from '../../../src/core/text/format.ts';
import { DAY } from '../../../src/core/time-units.ts';
import { answerOf, attempt } from '../../parts/attempt.ts';
import { free, type Holder, type Look, sum } from './holder.ts';

/** A backup older than a month is rarely wanted, as long as there are newer ones. */
const OLD_AFTER = 30 * DAY;
/** So many of the newest stay, however old they are: the newest alone may be damaged. */
const ALWAYS_KEPT = 3;

/** Returns the rows for the backups that one vmid has on a storage. */
export async function backupsOf(
  vmid: number | undefined,
  backups: readonly StoredVolume[],
  now: number,
  scan: Look,
): Promise<readonly Holder[]> {
  const label = await describeOwner(vmid, scan);
  // Backup Server stores equal blocks once, and prunes by its own rules.
  if (scan.storage.type === 'pbs')
    return [{ what: `${count(backups.length, 'backup')} of ${label}`, bytes: sum(backups), upTo: true }];
  const newestFirst = backups.toSorted((a, b) => b.at - a.at);
  const isOld = (backup: StoredVolume) => backup.at > 0 && !backup.protected && now - backup.at > OLD_AFTER;
  const old = newestFirst.slice(ALWAYS_KEPT).filter(isOld);
  const kept = newestFirst.filter((backup) => !old.includes(backup));
  return [
    { what: `${count(kept.length, 'backup')} of ${label}`, bytes: sum(kept) },
    {
      what: `${count(old.length, 'old backup')} of ${label}`,
      bytes: sum(old),
      go: { why: `older than ${span(OLD_AFTER)}, with ${kept.length} newer ones`, type: free(old) },
    },
  ];
}

async function describeOwner(vmid: number | undefined, { context, guests, storage }: Look): Promise<string> {
  if (vmid === undefined) return 'unknown guests';
  const owner = guests.find((guest) => guest.vmid === vmid);
  if (owner) return `${vmid} ${owner.name}`;
  const isGone = answerOf(await attempt(() => context.reader.vmidFree(vmid)));
  if (!isGone) return `${vmid}`;
  if (storage.shared) return `${vmid}, which is not in this cluster`;
  return `${vmid}, which no longer exists`;
}
