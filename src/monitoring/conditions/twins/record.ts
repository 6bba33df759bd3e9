import type { DetectorWorld } from '../../../core/alerts/news.ts';
import { DAY, MINUTE } from '../../../core/basics/time-units.ts';
import {
  type BackupWindow,
  currentRun,
  type GuestHistory,
  type KnownStandby,
  type NetworkMarks,
  restoreBefore,
} from '../../../core/twins/history.ts';
import type { GuestRow } from '../../detection/resources.ts';
import { type StartedTask, taskSucceededAt, tasksListedSince } from '../../detection/task-rows.ts';

/** Writes down when each guest of a cluster ran, was restored and was backed up. Times are epoch seconds. */

export interface RecordedHistory {
  readonly since: number;
  listedAt: number;
  edition: number;
  readonly guests: Record<number, GuestHistory>;
  backupWindows: BackupWindow[];
  windowsSince: number;
}

const MAX_RUNS = 8;
const MAX_WINDOWS = 100;
/** The backups of a twin outlive it, and must still be told from those of the other. */
const GONE_KEPT_FOR = 90 * DAY;
/** The uptime in the list of guests is some seconds old. */
const SAME_START_WITHIN = MINUTE;

type Guests = Pick<DetectorWorld, 'guests' | 'held' | 'away'>;

/** A cluster that does not answer at the first look is known from what was last seen of it. */
export function beginHistory(at: number, listedAt: number, world: Guests & Pick<DetectorWorld, 'isSilent'>) {
  const history: RecordedHistory = { since: at, listedAt, edition: 0, guests: {}, backupWindows: [], windowsSince: at };
  for (const { vmid, type, name = '', node, status, lastStatus = status, template } of Object.values(world.guests)) {
    if (!type || template) continue;
    const guest: GuestHistory = { type, name, node, absentUntil: 0, runs: [] };
    history.guests[vmid] = guest;
    if (lastStatus !== 'running' || (status !== 'unknown' && !world.isSilent)) continue;
    guest.runs.push({ from: listedAt, seenAt: listedAt, until: listedAt });
    guest.isUnseen = true;
  }
  return history;
}

export function recordGuests(history: RecordedHistory, rows: readonly GuestRow[], at: number, world: Guests): void {
  const isSetAside = (vmid: number) => world.held?.[vmid] !== undefined && world.guests[vmid]?.status === 'unknown';
  // Monitoring misses a guest only two polls later, and until then it would still count as running.
  const left = new Set(world.away).difference(new Set(rows.map(({ vmid }) => vmid)));
  for (const row of rows)
    if (!row.template && !isSetAside(row.vmid)) recordState(history, admit(history, row), row, at);
  for (const [key, guest] of Object.entries(history.guests)) {
    const vmid = Number(key);
    if (guest.goneAt !== undefined && at - guest.goneAt > GONE_KEPT_FOR) delete history.guests[vmid];
    const isThere = vmid in world.guests && !world.guests[vmid]?.template && !isSetAside(vmid) && !left.has(vmid);
    if (isThere || guest.goneAt !== undefined) continue;
    endRun(guest, history.listedAt, at);
    delete guest.isUnseen;
    guest.goneAt = at;
    history.edition += 1;
  }
  history.listedAt = at;
}

/** A guest that comes back under its number goes on with its history, unless it is another one. */
function admit(history: RecordedHistory, { vmid, type, name, node, lock }: GuestRow): GuestHistory {
  let guest = history.guests[vmid];
  const isBack = guest?.goneAt !== undefined;
  // A restore first lists a guest under a name such as `VM 101`.
  if (guest && isBack && lock === 'create') return { ...guest, runs: [] };
  if (guest?.type !== type || (isBack && guest.name !== name)) {
    guest = { type, name: name ?? '', node, absentUntil: history.listedAt, runs: [] };
    history.guests[vmid] = guest;
    history.edition += 1;
  } else if (isBack) {
    // It may be back on the disks that it had. Only the task of a restore says that its data is new.
    delete guest.goneAt;
    delete guest.network;
    history.edition += 1;
  }
  guest.name = name ?? guest.name;
  guest.node = node;
  return guest;
}

function recordState({ listedAt }: RecordedHistory, guest: GuestHistory, row: GuestRow, at: number): void {
  const { status, lock, uptime = 0 } = row;
  if (!status || status === 'unknown') return void loseSightOf(guest, listedAt, at);
  const last = guest.runs.at(-1);
  const wasRunning = currentRun(guest) !== undefined || guest.isUnseen;
  // For its backup, Proxmox starts the QEMU of a stopped VM, but not the VM.
  const isRunning = status !== 'stopped' && (wasRunning || (status === 'running' && lock !== 'backup'));
  const from = at - uptime;
  const isSameStart = last && wasRunning && (uptime === 0 || from - last.from <= SAME_START_WITHIN);
  if (isRunning && isSameStart && !guest.isUnseen) return;
  endRun(guest, listedAt, at);
  delete guest.isUnseen;
  if (!isRunning) return;
  const isFirst = !last || last.seenAt <= (guest.restoredAt ?? 0);
  if (isSameStart) guest.runs.push({ from: last.from, seenAt: at, wasUnseen: true });
  else guest.runs.push({ from, seenAt: at, ...(isFirst && { isFirst }) });
  if (guest.runs.length > MAX_RUNS) dropOldestRun(guest);
}

/** The start after the last restore stays, since it may have made a twin stale. */
function dropOldestRun(guest: GuestHistory): void {
  const index = guest.runs.findLastIndex((run) => restoreBefore(run, guest)) === 0 ? 1 : 0;
  const [dropped] = guest.runs.splice(index, 1);
  guest.runsSince = Math.max(guest.runsSince ?? 0, dropped?.until ?? 0);
}

function endRun(guest: GuestHistory, lastSeenAt: number, at: number): void {
  const run = currentRun(guest);
  if (!run) return;
  run.until = lastSeenAt;
  run.endSeenAt = at;
}

export function loseSightOf(guest: GuestHistory, lastSeenAt: number, at: number): void {
  if (currentRun(guest)) guest.isUnseen = true;
  endRun(guest, lastSeenAt, at);
}

function markRestored(history: RecordedHistory, guest: GuestHistory, at: number): void {
  for (const run of guest.runs) {
    const earlier = run.seenAt <= at ? restoreBefore(run, guest) : undefined;
    if (earlier) run.restoredAt = earlier;
  }
  guest.restoredAt = at;
  // A restore that starts its guest is known to have worked only after that start.
  const next = guest.runs.find(({ seenAt }) => seenAt > at);
  if (next && !next.wasUnseen) next.isFirst = true;
  delete guest.network;
  history.edition += 1;
}

export function recordTasks(history: RecordedHistory, tasks: readonly StartedTask[]): void {
  // The first list of tasks reaches back to before the history began.
  if (history.windowsSince === history.since && history.backupWindows.length === 0) {
    const listedSince = [...Map.groupBy(tasks, ({ node }) => node).values()].map(tasksListedSince);
    history.windowsSince = Math.min(history.since, Math.max(0, ...listedSince));
  }
  for (const task of tasks) {
    const { type, id, starttime, endtime } = task;
    const vmid = Number(id) || undefined;
    if (type === 'vzdump') recordWindow(history, { from: starttime, until: endtime, vmid });
    const guest = vmid === undefined ? undefined : history.guests[vmid];
    // A restore that fails has brought no newer data.
    const isRestore = (type === 'vzrestore' || type === 'qmrestore') && taskSucceededAt(task) !== undefined;
    if (guest && isRestore && starttime > (guest.restoredAt ?? history.since)) markRestored(history, guest, starttime);
  }
}

/** A standby that `recover` has started has its twin's data, as a restored guest has. */
export function recordTakeover(history: RecordedHistory, { vmid, at }: Readonly<{ vmid: number; at: number }>): void {
  const guest = history.guests[vmid];
  if (!guest) return;
  markRestored(history, guest, at);
  guest.tookOverAt = at;
}

/** `all` has the guests with a standby. */
export function recordStandbys(history: RecordedHistory, all: Readonly<Record<number, readonly KnownStandby[]>>): void {
  for (const [vmid, guest] of Object.entries(history.guests)) {
    const standbys = all[Number(vmid)];
    if (standbys) guest.standbys = standbys;
    else delete guest.standbys;
  }
}

function recordWindow(history: RecordedHistory, window: BackupWindow): void {
  if ((window.until ?? Infinity) <= history.windowsSince) return;
  const { backupWindows } = history;
  const index = backupWindows.findIndex(({ from, vmid }) => from === window.from && vmid === window.vmid);
  if (index >= 0) backupWindows[index] = window;
  else backupWindows.push(window);
  if (backupWindows.length <= MAX_WINDOWS) return;
  const [dropped] = backupWindows.sort((a, b) => a.from - b.from).splice(0, 1);
  history.windowsSince = Math.max(history.windowsSince, dropped?.until ?? dropped?.from ?? 0);
}

export function recordNetwork(history: RecordedHistory, vmid: number, marks: NetworkMarks, at: number): void {
  const guest = history.guests[vmid];
  if (!guest) return;
  if (guest.network?.macs.join() !== marks.macs.join()) history.edition += 1;
  guest.network = { ...marks, readAt: at };
}
