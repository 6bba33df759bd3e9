/** Names of backups on a backup server: `ns/office/ns/lab/vm/101/2026-12-01T01:00:00Z` (PBS 3.2). */

export interface Snapshot {
  /** As the API takes it: `office/lab`. Empty for the root. */
  readonly namespace: string;
  readonly type: string;
  readonly id: string;
}

const GROUP = String.raw`((?:ns/[\w.-]+/)*)(vm|ct|host)/([\w.-]+)`;
const NAME = new RegExp(String.raw`^${GROUP}/\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ$`);
const IN_TASK_ID = new RegExp(`^/?${GROUP}/([0-9A-F]{8})$`, 'i');

const namespaceIn = (path: string): string => [...path.matchAll(/ns\/([^/]+)\//g)].map(([, one]) => one).join('/');

export function readSnapshot(name: string): Snapshot | undefined {
  const [, path = '', type, id] = NAME.exec(name) ?? [];
  return type && id ? { namespace: namespaceIn(path), type, id } : undefined;
}

/** `time`: epoch seconds. */
export function snapshotName({ namespace, type, id }: Snapshot, time: number): string {
  const path = namespace.split('/').flatMap((one) => (one ? ['ns', one] : []));
  return [...path, type, id, new Date(time * 1000).toISOString().replace(/\.\d+Z$/, 'Z')].join('/');
}

/** The backup that a task verified, where its id names one: `ct/105/6B2A0000`, with the time in hexadecimal. */
export function snapshotOfTask(subject: string): string | undefined {
  const [, path = '', type, id, time] = IN_TASK_ID.exec(subject) ?? [];
  if (!type || !id || !time) return undefined;
  return snapshotName({ namespace: namespaceIn(path), type, id }, Number.parseInt(time, 16));
}
