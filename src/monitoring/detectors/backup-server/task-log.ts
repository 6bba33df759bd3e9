import { z } from 'zod';
import { readableRows, strictText } from '../read-answers.ts';
import { parsePbsSnapshotName } from './snapshots.ts';

/** Reads what only the log of a task on a backup server says: which job it was, which way it went, and what exactly failed. */

export interface PbsLog {
  /** This is the name of a prune job, or the source of a pull by hand. The id of the task has neither. */
  readonly name: string | undefined;
  /** It reads `to offsite/mirror`. The list of tasks names the remote alike for a push and a pull (PBS 3.2, 4.0). */
  readonly way: string | undefined;
  /** These groups were not synced. Each comes with its reason. */
  readonly groups: readonly string[];
  /** These come from the list at the end of the log, which an aborted verification does not write. */
  readonly damaged: readonly string[];
  readonly hasDamage: boolean;
  /** A verification without errors really read these backups. The log leaves out their namespace. */
  readonly passed: readonly string[];
  readonly warning: string | undefined;
  /** Garbage collection missed chunks of these backups. */
  readonly withMissingChunks: readonly string[];
  /** The beginnings of the digests of those chunks. */
  readonly missingChunks: readonly string[];
}

const LogRow = z.object({ t: strictText });
/** The server writes its time in front of each line. */
const TIMESTAMP = /^\d{4}-\d\d-\d\dT[\d:]+(?:Z|[+-][\d:]+): /;
const MISSING_CHUNK = /non-existent chunk .*?\/((?:ns\/[\w.-]+\/)*(?:vm|ct|host)\/[\w.-]+\/[\dT:-]+Z)\//;
/** The log does not mark the lines that it counts as warnings (PBS 4.1). */
const WARNING = /^(warn(ing)?:|failed to|unable to) /i;

export function readPbsLog(data: unknown): PbsLog {
  const lines = readableRows(LogRow, data).map(({ t }) => t.replace(TIMESTAMP, ''));
  const captureAll = (pattern: RegExp) => lines.flatMap((line) => pattern.exec(line)?.[1] ?? []);
  return {
    name: captureAll(/^(?:prune job|pull datastore '[^']*' from) '([^']+)'/)[0],
    way: captureAll(/^sync datastore '[^']*' ((?:to|from) '[^']+')/i)[0]?.replaceAll("'", ''),
    groups: [...captureAll(/\bsync group (\S+ failed - .+)$/), ...groupsNotPushed(lines)],
    warning: lines.find((line) => MISSING_CHUNK.test(line)) ?? lines.find((line) => WARNING.test(line)),
    withMissingChunks: captureAll(MISSING_CHUNK).filter((name) => parsePbsSnapshotName(name)),
    missingChunks: captureAll(/non-existent chunk ([0-9a-f]{12})/),
    damaged: listedAsDamaged(lines),
    hasDamage: lines.some((line) => /^verify \S+ (failed: |- manifest load error)/.test(line)),
    passed: lines.includes('TASK OK') ? captureAll(/^verify [^:\s]+:(\S+)$/) : [],
  };
}

/** A push gives its reason in the line before. A long one is a dump of its state, with the cause at the end. */
function groupsNotPushed(lines: readonly string[]): string[] {
  return lines.flatMap((line, index) => {
    const [, group] = /^Failed to push group (\S+) to remote/.exec(line) ?? [];
    if (!group) return [];
    const [, reason] = /^Encountered errors: (.+)/.exec(lines[index - 1] ?? '') ?? [];
    if (!reason) return `${group} failed`;
    return `${group} failed - ${reason.length > 200 ? reason.slice(reason.lastIndexOf(': ') + 1).trim() : reason}`;
  });
}

function listedAsDamaged(lines: readonly string[]): string[] {
  const headingIndex = lines.findIndex((line) => /^Failed to verify the following/i.test(line));
  if (headingIndex < 0) return [];
  const items = lines.slice(headingIndex + 1).map((line) => line.trim());
  return items.filter((item) => parsePbsSnapshotName(item));
}
