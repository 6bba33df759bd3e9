import type { BackupJob, Guest } from '../../../src/core/cluster/cluster.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { throwRefusal } from '../../../src/core/failure.ts';
import { backupJobIncludes } from '../../../src/core/pve/backup-jobs.ts';
import {
  type BackupRetention,
  combineRetentions,
  describeBackupRetention,
  retentionParameter,
} from '../../../src/core/pve/retention.ts';
import { cardText, commandText } from '../../../src/core/text/card-text.ts';
import { joinText } from '../../../src/core/text/parts.ts';
import { BackupStorages, backupJobStorage } from '../inventory/storages.ts';

/**
 * A job prunes all that its guests have on its storage, whichever job made it. Two jobs with different rules therefore
 * keep only what both would keep: beside a nightly job, one with `4 weekly` leaves a single backup.
 */

interface OtherJob {
  readonly id: string;
  readonly keep: BackupRetention;
}

/**
 * Resolves the rule of a new job: the one that was typed, or else that of the jobs which write backups of its guests to
 * the same storage. It refuses where these differ.
 */
export async function retentionBesideOtherJobs(
  typed: BackupRetention | undefined,
  { guests, storage }: { readonly guests: readonly Guest[]; readonly storage: string },
  { everything }: Pick<PlanContext, 'everything'>,
): Promise<BackupRetention | undefined> {
  const [jobs, stores] = await Promise.all([everything.backupJobs(), BackupStorages.open(everything)]);
  const readRule = async (job: BackupJob): Promise<OtherJob[]> => {
    const shared = guests.find((guest) => backupJobIncludes(job, guest));
    return shared ? [{ id: job.id, keep: await stores.ruleOf(job, shared.node) }] : [];
  };
  const onStorage = jobs.filter((job) => job.enabled && backupJobStorage(job) === storage);
  const others = (await Promise.all(onStorage.map(readRule))).flat();
  const keep = typed ?? others[0]?.keep;
  if (keep === undefined || others.every((other) => isSameRule(other.keep, keep))) return keep;
  return refuseDifferentRules(keep, others, storage);
}

const isSameRule = (one: BackupRetention, other: BackupRetention): boolean =>
  retentionParameter(one) === retentionParameter(other);

function refuseDifferentRules(keep: BackupRetention, others: readonly OtherJob[], storage: string): never {
  const rules = others.map((other) => `job ${other.id} keeps ${describeBackupRetention(other.keep)}`).join('; ');
  const why = `Jobs that share guests and a storage prune each other’s backups, so they need the same retention. On ${storage}, ${rules}`;
  const combined = others.reduce((rule, other) => combineRetentions(rule, other.keep), keep);
  const inWords = describeBackupRetention(combined);
  const offers = others
    .filter((other) => !isSameRule(other.keep, combined))
    .map(({ id }) => ({
      label: `Change retention of ${id}`,
      command: 'backup retention',
      options: { job: id, keep: inWords },
    }));
  const commands = joinText(
    offers.map(({ command, options }) => commandText(command, options)),
    ' and ',
  );
  const next =
    offers.length === 0
      ? `leave keep: out, since ${inWords} includes your rule. Or choose another storage:`
      : cardText`let one job keep both: ${commands}. If you then still need this job, leave keep: out. Or choose another storage:`;
  return throwRefusal('conflict', { why, next, offers });
}
