import { z } from 'zod';
import { flag, maybe, name, num, orElse, text } from './fields.ts';

function splitVmids(list = ''): number[] {
  return list
    .split(/[,;\s]+/)
    .map(Number)
    .filter((id) => Number.isInteger(id) && id > 0);
}

/** `/cluster/backup` lists the scheduled backup jobs. */
export const BackupJobRow = z.object({
  id: name,
  type: maybe(text),
  enabled: orElse(flag, true),
  schedule: maybe(text),
  /** Proxmox gives the next run, in epoch seconds, also for a disabled job. */
  'next-run': maybe(num),
  storage: maybe(name),
  mode: maybe(name),
  compress: maybe(name),
  all: orElse(flag, false),
  pool: maybe(name),
  vmid: maybe(text).transform((list) => splitVmids(list)),
  exclude: maybe(text).transform((list) => splitVmids(list)),
  node: maybe(name),
  comment: maybe(name),
  'notes-template': maybe(text),
  /** It says whether the job prunes older backups. */
  remove: orElse(flag, true),
});
export type BackupJobRow = z.output<typeof BackupJobRow>;

export const isVzdumpJob = ({ type }: BackupJobRow): boolean => type === undefined || type === 'vzdump';
