import type { ClusterReader, Guest } from '../cluster/cluster.ts';
import { hasDestroyedGuest, type ProxmoxTask } from '../cluster/tasks.ts';
import { unlessFailed } from '../failure.ts';
import { taskSucceeded } from '../pve/upid.ts';
import type { SetAside } from '../store/set-aside.ts';
import { mapWithLimit } from '../waiting/slices.ts';
import { isSavedAfterShutdown, type KeptContents } from './contents.ts';

/** Until a restored guest has run, its old disks have all that it ever wrote, and the restored ones only an older part. */
export type GoneOn = 'yes' | 'no' | 'unknown';

type Reader = Pick<ClusterReader, 'nodes' | 'tasks' | 'taskWithLog' | 'guestDetail'>;

export async function readGoneOn(
  aside: Pick<SetAside, 'until' | 'mayGoHome'>,
  contents: KeptContents | undefined,
  guest: Guest,
  reader: Reader,
): Promise<GoneOn> {
  if (contents?.hasGoneOn || isSavedAfterShutdown(aside, contents)) return 'yes';
  if (guest.status === 'unknown') return 'unknown';
  let byTasks = await askTasks(guest, Math.floor(aside.until), reader);
  // A guest that has left in good order may have come back with a newer backup, from another cluster.
  if (byTasks === 'no' && !aside.mayGoHome && contents?.since === undefined) byTasks = 'unknown';
  if (byTasks === 'yes' || guest.status === 'stopped') return byTasks;
  // The list may be that of the failed node, and a stopped VM runs for its backup.
  const detail = await unlessFailed(() => reader.guestDetail(guest));
  if (!detail) return 'unknown';
  return detail.status === 'stopped' || detail.lock ? byTasks : 'yes';
}

const hasDone = (work: 'start' | 'shutdown' | 'stop' | 'restore' | 'migrate') => (task: ProxmoxTask) =>
  [`qm${work}`, `vz${work}`].includes(task.type) && taskSucceeded(task.exit ?? '');

type Stay = Pick<SetAside, 'node' | 'until' | 'vmid'>;
type TaskReader = Pick<ClusterReader, 'tasks' | 'taskWithLog'>;

/** What the tasks of a node tell about the disks that a guest had there. */
export interface PastOfDisks {
  readonly neverRan: boolean;
  /** When they were restored, or seen in use, in epoch seconds. It is undefined if the tasks cannot be read. */
  readonly usedAt: readonly number[] | undefined;
}

export async function readPastOfDisks(stay: Stay, reader: TaskReader): Promise<PastOfDisks> {
  const listed = await unlessFailed(() => reader.tasks(stay.node, { since: 0, vmid: stay.vmid }));
  if (!listed) return { neverRan: false, usedAt: undefined };
  const tasks = listed.tasks.filter(({ type }) => type !== 'vzdump').toSorted((a, b) => a.start - b.start);
  return { neverRan: await isUnusedRestore(tasks, stay, reader), usedAt: listUses(tasks, stay) };
}

export const wasNeverUsed = async (stay: Stay, reader: TaskReader): Promise<boolean> =>
  (await readPastOfDisks(stay, reader)).neverRan;

/** The guest had other disks before it was last destroyed, and after the restore that has replaced these. */
function listUses(tasks: readonly ProxmoxTask[], { until }: Stay): readonly number[] {
  const replacedAt = tasks.find((task) => hasDone('restore')(task) && task.start > until)?.start ?? Infinity;
  const earlier = tasks.filter(({ start }) => start < replacedAt);
  return earlier
    .slice(earlier.findLastIndex(hasDestroyedGuest) + 1)
    .filter((task) => (['restore', 'start', 'shutdown', 'stop'] as const).some((work) => hasDone(work)(task)))
    .map(({ start }) => start);
}

/**
 * Whether a restore has made the disks that a guest had on that node until then, and the guest has never run on them. Any
 * later task but a backup leaves a doubt, and so does a list that does not reach back to the restore.
 */
async function isUnusedRestore(tasks: readonly ProxmoxTask[], { until }: Stay, reader: TaskReader): Promise<boolean> {
  const restore = tasks.findLast((task) => hasDone('restore')(task) && task.start <= until);
  if (!restore) return false;
  const [next] = tasks.filter((task) => task !== restore && task.start >= restore.start);
  // A later restore has given the guest other disks.
  if (next && !hasDone('restore')(next)) return false;
  return (await hasStartedGuest(restore, reader)) === 'no';
}

/** A live restore starts its VM without a task of its own. */
async function hasStartedGuest(restore: ProxmoxTask, reader: Pick<ClusterReader, 'taskWithLog'>): Promise<GoneOn> {
  if (restore.type !== 'qmrestore') return 'no';
  const log = await unlessFailed(() => reader.taskWithLog(restore.upid));
  // A log that cannot be read has no lines, and a gap.
  if (!log || (log.lines.length === 0 && log.gap)) return 'unknown';
  return log.lines.some((line) => line.includes('live-restore')) ? 'yes' : 'no';
}

/** Nodes forget their tasks, so only a list that reaches back to the restore shows that no start has followed it. */
async function askTasks({ node, vmid }: Guest, since: number, reader: Reader): Promise<GoneOn> {
  const readOn = async (name: string) => (await unlessFailed(() => reader.tasks(name, { since, vmid })))?.tasks;
  const own = await readOn(node);
  const lists = [own];
  const hasStayed = own?.some(hasDone('restore')) && !own.some(hasDone('migrate'));
  if (!hasStayed) {
    const others = (await reader.nodes()).filter(({ name }) => name !== node);
    lists.push(...(await mapWithLimit(others, async ({ name, online }) => (online ? readOn(name) : undefined))));
  }
  const tasks = lists.flatMap((list) => list ?? []).sort((a, b) => a.start - b.start);
  const restore = tasks.find(hasDone('restore'));
  // An earlier start was one from the old disks.
  if (tasks.filter(hasDone('start')).some(({ start }) => start >= (restore?.start ?? since))) return 'yes';
  return restore && !lists.includes(undefined) ? hasStartedGuest(restore, reader) : 'unknown';
}
