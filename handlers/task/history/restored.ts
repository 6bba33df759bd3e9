import { toMs } from '../../../src/core/basics/time-units.ts';
import type { Guest } from '../../../src/core/cluster/cluster.ts';
import { hasDestroyedGuest, type ProxmoxTask, vmidOfTask } from '../../../src/core/cluster/tasks.ts';
import type { ReadContext } from '../../../src/core/commands/command.ts';
import { unlessFailed } from '../../../src/core/failure.ts';
import { isOfEarlierGuest } from '../../backup/inventory/earlier-guests.ts';
import { withoutOtherClusters } from '../../backup/inventory/owners.ts';
import { isBackupOfType } from '../../guest/restore/pick-backup.ts';
import { taskWentWrong } from '../reading/words.ts';
import type { SettingsRecord } from './record.ts';

/** A destroy frees a number for another guest, unless the same one comes back from its own backup. */

const RESTORES = ['vzrestore', 'qmrestore'];
const CREATIONS = ['vzcreate', 'qmcreate'];

/** Lists the destroys after which this guest was restored, back to the first one that was another guest's end. */
export async function findUndoneDestroys(
  guest: Guest,
  all: readonly ProxmoxTask[],
  record: SettingsRecord | undefined,
  context: Pick<ReadContext, 'reader'>,
): Promise<readonly ProxmoxTask[]> {
  const tasks = all.filter((task) => vmidOfTask(task) === guest.vmid && !taskWentWrong(task));
  tasks.sort((a, b) => a.start - b.start);
  const undone: ProxmoxTask[] = [];
  for (const destroy of tasks.filter(hasDestroyedGuest).toReversed()) {
    const next = tasks.find(({ start, type }) => start >= destroy.start && [...RESTORES, ...CREATIONS].includes(type));
    if (!next || !RESTORES.includes(next.type)) break;
    const createdAt = tasks.findLast(({ start, type }) => start < destroy.start && CREATIONS.includes(type))?.start;
    // The record of settings begins anew with another guest. It still knows once the old backups are pruned.
    const isOneRecord = record !== undefined && record.since < toMs(destroy.start) && record.last.at > toMs(next.start);
    const isSame = (await hasOwnBackupBetween(guest, createdAt ?? 0, destroy.start, context)) ?? isOneRecord;
    if (!isSame) break;
    undone.push(destroy);
  }
  return undone;
}

/** Whether the newest backup of that time is of the guest that has the number now. It is undefined if none can tell. */
async function hasOwnBackupBetween(guest: Guest, from: number, to: number, { reader }: Pick<ReadContext, 'reader'>) {
  const read = await unlessFailed(() => Promise.all([reader.backups(guest), reader.guestDetail(guest)]));
  if (!read) return undefined;
  const [{ found }, detail] = read;
  const [newest] = withoutOtherClusters(found)
    .filter(({ at }) => at >= from && at <= to)
    .toSorted((a, b) => b.at - a.at);
  return newest && isBackupOfType(guest.type, newest) && !(await isOfEarlierGuest(newest, detail, reader));
}
