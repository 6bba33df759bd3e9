import type { ClusterReader, Guest } from '../cluster/cluster.ts';
import type { ProxmoxTask } from '../cluster/tasks.ts';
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

const hasDone = (work: 'start' | 'restore' | 'migrate') => (task: ProxmoxTask) =>
  [`qm${work}`, `vz${work}`].includes(task.type) && taskSucceeded(task.exit ?? '');

/**
 * Whether a restore has made the disks that a guest had on that node until then, and the guest has never run on them. Any
 * later task but a backup leaves a doubt, and so does a list that does not reach back to the restore.
 */
export async function wasNeverUsed(
  { node, until, vmid }: Pick<SetAside, 'node' | 'until' | 'vmid'>,
  reader: Pick<ClusterReader, 'tasks' | 'taskWithLog'>,
): Promise<boolean> {
  const listed = (await unlessFailed(() => reader.tasks(node, { since: 0, vmid })))?.tasks ?? [];
  const tasks = listed.filter(({ type }) => type !== 'vzdump').toSorted((a, b) => a.start - b.start);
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
