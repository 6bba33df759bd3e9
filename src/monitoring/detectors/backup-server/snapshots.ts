import { toMs } from '../../../core/basics/time-units.ts';

/** Reads and writes the names of backups on a backup server: `ns/office/ns/lab/vm/101/2026-12-01T01:00:00Z` (PBS 3.2). */

export interface PbsBackupGroup {
  /** It is written as the API takes it, `office/lab`, and is empty for the root. */
  readonly namespace: string;
  readonly type: string;
  readonly id: string;
}

const GROUP = String.raw`((?:ns/[\w.-]+/)*)(vm|ct|host)/([\w.-]+)`;
const SNAPSHOT_NAME = new RegExp(String.raw`^${GROUP}/\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ$`);
const SNAPSHOT_IN_TASK_ID = new RegExp(`^/?${GROUP}/([0-9A-F]{8})$`, 'i');

const parseNamespace = (path: string): string =>
  [...path.matchAll(/ns\/([^/]+)\//g)].map(([, level]) => level).join('/');

export function parsePbsSnapshotName(name: string): PbsBackupGroup | undefined {
  const [, path = '', type, id] = SNAPSHOT_NAME.exec(name) ?? [];
  if (!type || !id) return undefined;
  return { namespace: parseNamespace(path), type, id };
}

/** For the names that monitoring has stored as damaged, which must be readable. */
export function parseKnownSnapshotName(name: string): PbsBackupGroup {
  const group = parsePbsSnapshotName(name);
  if (!group) throw new Error(`the stored name of a damaged backup cannot be read: ${name}`);
  return group;
}

export const withoutNamespace = (name: string): string => name.replace(/^(ns\/[^/]+\/)*/, '');

/** `time` is in epoch seconds. */
export function formatPbsSnapshotName({ namespace, type, id }: PbsBackupGroup, time: number): string {
  const levels = namespace.split('/').filter(Boolean);
  const timestamp = new Date(toMs(time)).toISOString().replace(/\.\d+Z$/, 'Z');
  return [...levels.map((level) => `ns/${level}`), type, id, timestamp].join('/');
}

/** Returns the backup that a task verified, where its id names one: `ct/105/6B2A0000`, with the time in hexadecimal. */
export function snapshotNameInTaskId(subject: string): string | undefined {
  const [, path = '', type, id, time] = SNAPSHOT_IN_TASK_ID.exec(subject) ?? [];
  if (!type || !id || !time) return undefined;
  return formatPbsSnapshotName({ namespace: parseNamespace(path), type, id }, Number.parseInt(time, 16));
}
