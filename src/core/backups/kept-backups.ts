import { z } from 'zod';
import { DAY, HOUR, toMs } from '../basics/time-units.ts';
import type { Plan, PlannedStep } from '../plans/plan.ts';
import type { StepRecord } from '../plans/request.ts';
import type { Backup } from './backups.ts';

/**
 * A run may make a backup that is to stay protected, as a safety backup is. With Verify New Snapshots, a Backup Server
 * refuses that until it has verified the backup (PBS 3.4 and 4.2, source). The run does not wait for it.
 */

const keptBackupSchema = z.object({
  volid: z.string(),
  /** It is absent once the backup is protected. With `damaged`, it has failed its verification. */
  trouble: z.enum(['unprotected', 'damaged', 'gone']).optional(),
  /** When it was first seen damaged or gone, in epoch milliseconds. */
  lostAt: z.number().optional(),
});

export type KeptBackup = z.infer<typeof keptBackupSchema>;

/** No verification should take longer, and a night's pruning is near by then. */
export const PROTECTED_WITHIN = 6 * HOUR;

/** The row of the step holds the bare volid where all is well. */
export const asStepResult = ({ volid, trouble, lostAt }: KeptBackup) =>
  trouble ? { volid, trouble, ...(lostAt !== undefined && { lostAt }) } : volid;

export const keptBackupIn = ({ result }: Pick<StepRecord, 'result'>): KeptBackup | undefined =>
  typeof result === 'string' ? { volid: result } : keptBackupSchema.safeParse(result).data;

export const keepsItsBackup = ({ probe, settle }: PlannedStep): boolean =>
  [probe, settle?.probe].some((one) => one?.kind === 'backup-made' && (one.holds !== undefined || one.staysProtected));

/** The protected backup that the run of a plan for one guest has made. */
export function keptBackupOf({ steps }: Pick<Plan, 'steps'>, rows: readonly StepRecord[]): KeptBackup | undefined {
  const step = steps.find(keepsItsBackup);
  const row = rows.find(({ name }) => name === step?.name);
  return row && keptBackupIn(row);
}

/** Judges the backup by its row in the list of its storage, if it has one. */
export function judgeKeptBackup(
  { volid, lostAt }: KeptBackup,
  listed: Pick<Backup, 'protected' | 'verified'> | undefined,
  now: number,
): KeptBackup {
  if (!listed) return { volid, trouble: 'gone', lostAt: lostAt ?? now };
  if (listed.verified === 'failed') return { volid, trouble: 'damaged', lostAt: lostAt ?? now };
  return listed.protected ? { volid } : { volid, trouble: 'unprotected' };
}

/** Continues a sentence such as "The previous state is saved in …". */
export function describeKeptBackup({ volid, trouble }: KeptBackup): string {
  if (trouble === 'gone') return `${volid}, which is GONE from its storage.`;
  if (trouble === 'damaged') return `${volid}, which has FAILED its verification.`;
  if (trouble === 'unprotected')
    return `${volid}, which is not protected yet. Bascule protects it as soon as the Backup Server has verified it.`;
  return `${volid}, which is kept until you remove its protection in Proxmox.`;
}

export const isKeptBackupLost = (kept: KeptBackup | undefined): boolean => kept?.lostAt !== undefined;

/** Nobody can mend a lost backup, so its alert ends once it has been in a daily report. */
export const isWatchOver = ({ lostAt }: KeptBackup, now: number): boolean =>
  lostAt !== undefined && now - lostAt >= toMs(DAY);
