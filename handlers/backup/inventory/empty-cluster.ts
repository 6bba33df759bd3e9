import { isOwnBackup, notesMention } from '../../../src/core/backups/backup-owner.ts';
import { howToAddKey } from '../../../src/core/backups/missing-key.ts';
import { isIntactBackup } from '../../../src/core/backups/usable-backups.ts';
import { toSeconds } from '../../../src/core/basics/time-units.ts';
import type { Card, CardText } from '../../../src/core/chat/card.ts';
import type { Backup, ClusterReader, Guest } from '../../../src/core/cluster/cluster.ts';
import type { ReadContext } from '../../../src/core/commands/command.ts';
import { unlessFailed } from '../../../src/core/failure.ts';
import { guestLabel } from '../../../src/core/pve/guest-label.ts';
import { cardText, commandText } from '../../../src/core/text/card-text.ts';
import { countOf, formatAge } from '../../../src/core/text/format.ts';
import { networkMarksOf } from '../../../src/core/twins/history.ts';
import { mapWithLimit } from '../../../src/core/waiting/slices.ts';
import { readBackupInventory } from './all-backups.ts';
import { adviseRestoreInPlace } from './restore-advice.ts';
import { nameStorages } from './silent-storages.ts';

/** Answers `backup list` where no guest is to be seen: on a spare, or after a new installation. */
export async function emptyClusterCard(context: ReadContext): Promise<Card> {
  const { reader, clock } = context;
  const { guests, storagesWithoutKey } = await reader.guestsLeftInBackups();
  // The reader shows the backups of such guests only once it has found them.
  const { backups, unread: failed, silent } = await readBackupInventory(context);
  const unread = silent.length > 0 ? [...failed, nameStorages(silent)] : failed;
  const facts = unread.length > 0 ? [{ label: 'Not read', value: unread.join('; ') }] : [];
  const keyLines = storagesWithoutKey.map(
    (id) => `Storage ${id} has encrypted backups, but not their key. To restore such a backup, ${howToAddKey(id)}.`,
  );
  const [first] = guests;
  if (!first && keyLines.length > 0)
    return {
      title: `No guests, and the KEY of the backups is missing: cluster ${reader.name}`,
      tone: 'warning',
      lines: keyLines,
      facts,
    };
  if (!first) {
    const hint =
      'If Proxmox VE was installed anew, add the backup storage again. Proxmox then lists the backups under that storage, and so does this command if both you and the bot may restore them.';
    return { title: `No guest that you may see: cluster ${reader.name}`, tone: 'plain', lines: [hint], facts };
  }
  const byVmid = Map.groupBy(backups, ({ vmid }) => vmid);
  const found = await mapWithLimit(guests, async (guest) => {
    const last = newestBackupToRestore(guest, byVmid.get(guest.vmid) ?? []);
    return { guest, last, runsElsewhere: await runsInAnotherCluster(guest, last, reader) };
  });
  const missing = found.find(({ runsElsewhere }) => !runsElsewhere);
  const hasRunning = found.some(({ runsElsewhere }) => runsElsewhere);
  const rows = found.map(({ guest, last, runsElsewhere }) => [
    guestLabel(guest),
    last ? formatAge(toSeconds(clock.now()) - last.at) : 'none usable',
    last?.storage ?? '',
    ...(hasRunning ? [runsElsewhere ? 'yes' : 'no'] : []),
  ]);
  const next = missing
    ? howToRestore(await adviseRestoreInPlace(missing.guest, missing.last, reader))
    : cardText`They all run in another cluster. ${howToProveSpare(first)}`;
  return {
    title: `No guests, but backups of ${countOf(guests.length, 'guest')}: cluster ${reader.name}`,
    tone: missing || keyLines.length > 0 ? 'warning' : 'plain',
    lines: [...keyLines, next],
    facts,
    table: { columns: ['Guest', 'Newest backup', 'Storage', ...(hasRunning ? ['Runs elsewhere'] : [])], rows },
  };
}

const howToRestore = (example: CardText): CardText =>
  cardText`Next: restore each guest that you need, unless it still runs elsewhere. For example: ${example}`;

export const howToProveSpare = ({ vmid }: Guest): CardText =>
  cardText`To prove that a backup boots here: ${commandText('backup test', { vmid })}`;

/** No guest has the number here, so the backups that another cluster has made of this guest count too. */
export function newestBackupToRestore({ name }: Guest, backups: readonly Backup[]): Backup | undefined {
  const isOfGuest = (backup: Backup) => isOwnBackup(backup) || backup.twin || notesMention(backup.notes, name);
  const intact = backups.filter((backup) => isIntactBackup(backup) && backup.twin?.data !== 'stale');
  const newestFirst = intact.toSorted((a, b) => b.at - a.at);
  return newestFirst.find(isOfGuest) ?? newestFirst.find(({ owner }) => owner === 'unknown');
}

export async function runsInAnotherCluster(guest: Guest, backup: Backup | undefined, reader: ClusterReader) {
  if (!reader.twinsOf || !backup) return false;
  const archived = await unlessFailed(() => reader.backupGuest(guest.node, backup.volid));
  const twins = archived ? await reader.twinsOf({ ...guest, network: networkMarksOf(archived.setup) }) : [];
  return twins.some(({ state }) => state === 'runs');
}
