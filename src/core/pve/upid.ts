/**
 * The id of a task: `UPID:node:pid:pstart:starttime:type:id:user[!token]:`, and with one field more on PBS. `pstart` has
 * 9 digits after 497 days of uptime.
 */
export interface Upid {
  readonly node: string;
  /** When the task started, in epoch seconds by the node's clock. */
  readonly start: number;
  readonly type: string;
  /** What the task works on, such as a vmid or a datastore. It is empty for a backup of several guests. */
  readonly id: string;
  /** The user and, if one was used, the token: `bot@pve!chatops`. */
  readonly who: string;
  readonly user: string;
  readonly token?: string;
}

const NODE = '([a-zA-Z0-9](?:[a-zA-Z0-9-]*[a-zA-Z0-9])?)';
const HEX = '[0-9A-Fa-f]';
const REST = `(${HEX}{8}):([^:\\s]+):([^:\\s]*):([^:\\s]+):`;
const PVE = new RegExp(`^UPID:${NODE}:${HEX}{8}:${HEX}{8,9}:${REST}$`);
const PBS = new RegExp(`^UPID:${NODE}:${HEX}{8}:${HEX}{8,9}:${HEX}{8,16}:${REST}$`);

/** The result is undefined for anything that is not the id of a task. */
export function readUpid(text: unknown): Upid | undefined {
  if (typeof text !== 'string') return undefined;
  const [, node, start, type, id, who] = PVE.exec(text) ?? PBS.exec(text) ?? [];
  if (!node || !start || !type || id === undefined || !who) return undefined;
  const [user = who, token] = who.split('!', 2);
  const upid = { node, start: Number.parseInt(start, 16), type, id: unescapeId(id), who, user };
  return token ? { ...upid, token } : upid;
}

/**
 * Says whether a task began before another one of the same node. Tasks are dated to the second, and within a second the
 * start of their processes decides.
 */
export function taskBeganBefore(upid: string, otherUpid: string): boolean {
  const [task, other] = [readUpid(upid), readUpid(otherUpid)];
  if (!task || !other) return false;
  if (task.start !== other.start || task.node !== other.node) return task.start < other.start;
  return processStartOf(upid) < processStartOf(otherUpid);
}

/** `pstart` counts hundredths of a second since the node has booted. */
const processStartOf = (upid: string): number => Number.parseInt(upid.split(':')[3] ?? '', 16);

/** PBS escapes characters that are not letters, such as a colon as `\x3a`. */
function unescapeId(id: string): string {
  return id.replace(/\\x([0-9a-f]{2})/gi, (_, code) => String.fromCharCode(Number.parseInt(code, 16)));
}

/** A task that ends with `WARNINGS: 1` has done its work too. */
export function taskSucceeded(exit: string): boolean {
  return exit === 'OK' || /^WARNINGS: \d+$/.test(exit);
}

/**
 * If a task was killed, or cut off with its node, its log has no result line or cannot be read. What it did is unknown.
 * PVE 8.4 and 9.2 have different words for a log that cannot be read.
 */
export const taskWasKilled = (exit: string): boolean =>
  /^(unexpected status$|unable to read tail|unable to get last line from task log)/.test(exit);

/**
 * These tasks put a guest under their number and lock it with `create`; a tunnel receives one from another cluster. The
 * task of a clone is not among them, since it has the number of its original.
 */
export const CREATING_TASK_TYPES: readonly string[] = [
  'vzcreate',
  'vzrestore',
  'vzmtunnel',
  'qmcreate',
  'qmrestore',
  'qmtunnel',
];
