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
  const others = await readRules(jobsOnStorage(jobs, guests, storage), guests, stores);
  const keep = typed ?? others[0]?.keep;
  if (keep === undefined || others.every((other) => isSameRule(other.keep, keep))) return keep;
  return refuseDifferentRules(keep, others, storage, typed !== undefined);
}

const isSameRule = (one: BackupRetention, other: BackupRetention): boolean =>
  retentionParameter(one) === retentionParameter(other);

/** Refuses to add guests to a job that would prune what another job keeps of them on the same storage. */
export async function assertJobCanShare(
  job: BackupJob,
  joining: readonly Guest[],
  jobs: readonly BackupJob[],
  { everything }: Pick<PlanContext, 'everything'>,
): Promise<void> {
  const storage = backupJobStorage(job);
  const sharing = jobsOnStorage(jobs, joining, storage);
  const [guest] = joining;
  if (!guest || sharing.length === 0) return;
  const stores = await BackupStorages.open(everything);
  const keep = await stores.ruleOf(job, guest.node);
  const others = await readRules(sharing, joining, stores);
  if (others.every((other) => isSameRule(combineRetentions(keep, other.keep), keep))) return;
  const { why, offers, commands } = describeConflict(keep, [{ id: job.id, keep }, ...others], storage);
  const next = cardText`give them one rule, and ask again: ${commands}. Or choose a job on another storage`;
  throwRefusal('conflict', { why, next, offers });
}

const jobsOnStorage = (jobs: readonly BackupJob[], guests: readonly Guest[], storage: string): readonly BackupJob[] =>
  jobs.filter(
    (job) => job.enabled && backupJobStorage(job) === storage && guests.some((guest) => backupJobIncludes(job, guest)),
  );

async function readRules(jobs: readonly BackupJob[], guests: readonly Guest[], stores: BackupStorages) {
  const readRule = async (job: BackupJob): Promise<OtherJob[]> => {
    const shared = guests.find((guest) => backupJobIncludes(job, guest));
    return shared ? [{ id: job.id, keep: await stores.ruleOf(job, shared.node) }] : [];
  };
  return (await Promise.all(jobs.map(readRule))).flat();
}

/** The offers give each of these jobs the rule that keeps all that `keep` or any of them would. */
function describeConflict(keep: BackupRetention, others: readonly OtherJob[], storage: string) {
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
  return { why, inWords, offers, commands };
}

function refuseDifferentRules(
  keep: BackupRetention,
  others: readonly OtherJob[],
  storage: string,
  isTyped: boolean,
): never {
  const { why, inWords, offers, commands } = describeConflict(keep, others, storage);
  const again = isTyped ? 'leave keep: out' : 'ask again';
  const next =
    offers.length === 0
      ? `leave keep: out, since ${inWords} includes your rule. Or choose another storage:`
      : cardText`let one job keep both: ${commands}. If you then still need this job, ${again}. Or choose another storage:`;
  return throwRefusal('conflict', { why, next, offers });
}
