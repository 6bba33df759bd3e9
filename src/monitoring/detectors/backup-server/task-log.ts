import { z } from 'zod';
import { rows, text } from '../read.ts';
import { readSnapshot } from './snapshots.ts';

/** What only the log of a task on a backup server says: which job it was, which way it went, and what exactly failed. */

export interface PbsLog {
  /** Of a prune job, or the source of a pull by hand: the id of the task has neither. */
  readonly name: string | undefined;
  /** `to offsite/mirror`. The list of tasks names the remote alike for a push and a pull (PBS 3.2, 4.0). */
  readonly way: string | undefined;
  /** Groups that were not synced, each with its reason. */
  readonly groups: readonly string[];
  /** From the list at its end, which a verification that is aborted does not write. */
  readonly damaged: readonly string[];
  readonly hasDamage: boolean;
  /** Backups that a verification without errors really read. The log leaves out their namespace. */
  readonly passed: readonly string[];
}

const line = z.object({ t: text });
/** The server writes its time in front of each line. */
const TIME = /^\d{4}-\d\d-\d\dT[\d:]+(?:Z|[+-][\d:]+): /;

export function readPbsLog(data: unknown): PbsLog {
  const lines = rows(line, data).map(({ t }) => t.replace(TIME, ''));
  const all = (pattern: RegExp) => lines.flatMap((one) => pattern.exec(one)?.[1] ?? []);
  const listed = lines.findIndex((one) => /^Failed to verify the following/i.test(one));
  const rest = listed < 0 ? [] : lines.slice(listed + 1).map((one) => one.trim());
  return {
    name: all(/^(?:prune job|pull datastore '[^']*' from) '([^']+)'/)[0],
    way: all(/^sync datastore '[^']*' ((?:to|from) '[^']+')/i)[0]?.replaceAll("'", ''),
    groups: all(/\bsync group (\S+ failed - .+)$/),
    damaged: rest.filter((one) => readSnapshot(one)),
    hasDamage: lines.some((one) => /^verify \S+ (failed: |- manifest load error)/.test(one)),
    passed: lines.includes('TASK OK') ? all(/^verify [^:\s]+:(\S+)$/) : [],
  };
}
