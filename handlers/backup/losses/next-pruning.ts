import { toMs, toSeconds } from '../../../src/core/basics/time-units.ts';
import type { Fact } from '../../../src/core/chat/card.ts';
import type { BackupJob, Guest } from '../../../src/core/cluster/cluster.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { timeOfRun } from '../../../src/core/plans/set-time.ts';
import { backupJobIncludes } from '../../../src/core/pve/backup-jobs.ts';
import { nextScheduledRun } from '../../../src/core/pve/calendar-event.ts';
import { backupsToPrune, describeBackupRetention } from '../../../src/core/pve/retention.ts';
import { formatDayNear, listFirstNames } from '../../../src/core/text/format.ts';
import { attempt } from '../../cluster/reading/attempt.ts';
import { BackupStorages, backupJobStorage } from '../inventory/storages.ts';

export const NEXT_PRUNING = 'Pruned by the next job';

const MOST_NAMED = 6;

/**
 * A backup that is made by hand counts in the retention of the guest's jobs. Under `7 daily`, the next run keeps it in
 * place of this morning's, which may be the last one from before the trouble.
 */
export async function nextPruningFacts(
  guest: Guest,
  storage: string,
  jobs: readonly BackupJob[],
  context: PlanContext,
): Promise<readonly Fact[]> {
  const { everything, clock, zone } = context;
  const made = { at: toSeconds(timeOfRun(context, clock.now())), protected: false };
  const runs = jobs
    .filter((job) => job.enabled && backupJobStorage(job) === storage && backupJobIncludes(job, guest))
    .map((job) => ({ job, at: nextScheduledRun(job.schedule, made.at, zone) ?? Infinity, protected: false }));
  const [next] = runs.filter(({ at }) => at < Infinity).toSorted((a, b) => a.at - b.at);
  if (!next) return [];
  const read = await attempt(async () => {
    const stores = await BackupStorages.open(everything);
    const keep = await stores.ruleOf(next.job, guest.node);
    return { keep, stored: keep === 'all' ? [] : await stores.backupsOf(guest, storage) };
  });
  if ('failed' in read) return [{ label: NEXT_PRUNING, value: `unknown: ${read.failed}`, stands: 'in-summary' }];

  const { keep, stored } = read.value;
  const pruned = backupsToPrune([...stored, made, next], keep, zone);
  if (pruned.length === 0) return [];
  const day = (at: number) => formatDayNear(toMs(at), clock.now(), zone);
  const days = pruned.filter((backup) => backup !== made).map(({ at }) => day(at));
  const names = [
    ...(pruned.includes(made) ? ['this new backup'] : []),
    ...(days.length > 0
      ? [`the ${days.length > 1 ? 'backups' : 'backup'} of ${listFirstNames(days, MOST_NAMED)}`]
      : []),
  ];
  const job = `${next.job.id} keeps ${describeBackupRetention(keep)}, and runs ${day(next.at)}`;
  // Guests share their job but not their backups, so a plan for several of them says the second fact once.
  return [
    { label: NEXT_PRUNING, value: names.join(' and '), stands: 'in-summary' },
    { label: 'Next job', value: `${job}. To keep a backup, protect it in Proxmox`, stands: 'in-summary' },
  ];
}
