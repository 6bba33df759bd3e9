import type { ClusterReader, Guest, VisibleCluster } from '../core/cluster/cluster.ts';
import { type ProxmoxTask, UNREAD_LINES, vmidOfTask, vmidsOfTask } from '../core/cluster/tasks.ts';
import { fail } from '../core/failure.ts';
import { type GuestVisibility, redactHiddenGuests } from '../core/people/guest-visibility.ts';
import { readUpid, taskSucceeded, taskWasKilled, type Upid } from '../core/pve/upid.ts';
import { asCode, cardText } from '../core/text/card-text.ts';

interface TaskViewer {
  readonly filterGuests: (all: readonly Guest[]) => Promise<readonly Guest[]>;
  readonly seesGuest: (guest: Guest) => boolean;
  readonly seesNode: (node: string) => boolean;
}

const WITHHELD = 'The rest of its log is not shown: it may be about guests that you may not see.';

/** The task of a guest is seen by those who see that guest, and any other task by those who see its node. */
export function visibleTaskReads(reader: ClusterReader, viewer: TaskViewer) {
  return {
    async tasks(node, filter) {
      const [sight, { tasks, ...gaps }] = await Promise.all([
        readSight(reader, viewer, node),
        reader.tasks(node, filter),
      ]);
      const visible = tasks.filter((task) => seesTask(task, sight, viewer));
      return { tasks: visible.map((task) => withVisibleExit(task, sight)), ...gaps };
    },
    async taskWithLog(upid) {
      const wanted = readUpid(upid);
      const sight = await readSight(reader, viewer, wanted?.node ?? '');
      if (!wanted || !seesTask(wanted, sight, viewer))
        return fail('not-found', {
          what: 'There is no such task',
          why: 'No task with that id was found',
          next: cardText`${asCode('{root}task list')} shows the latest ones`,
        });
      const task = withVisibleExit(await reader.taskWithLog(upid), sight);
      if (!sight.isLimited) return task;
      const redact = (lines: readonly string[]) => lines.map((line) => redactHiddenGuests(line, sight));
      if (vmidOfTask(task) !== undefined) return { ...task, lines: redact(task.lines) };
      const lines = task.type === 'vzdump' ? linesOfVisibleBackups(task.lines, sight) : [];
      return { ...task, lines: redact(lines), gap: WITHHELD };
    },
  } satisfies Partial<VisibleCluster>;
}

/** Nobody knows the pool or tags of a destroyed guest, so its tasks are for those who would see any guest. */
async function readSight(reader: ClusterReader, viewer: TaskViewer, node: string): Promise<GuestVisibility> {
  const lists = await Promise.all([reader.guests(), reader.guestTemplates()]);
  const visibleLists = await Promise.all(lists.map((guests) => viewer.filterGuests(guests)));
  const visible = new Set(visibleLists.flat().map(({ vmid }) => vmid));
  const hiddenGuests = lists.flat().filter(({ vmid }) => !visible.has(vmid));
  const anyGuest: Guest = { vmid: 0, type: 'lxc', name: '', node, status: 'unknown', tags: [], template: false };
  const isLimited = hiddenGuests.length > 0 || !viewer.seesGuest(anyGuest);
  const hidden = new Map(hiddenGuests.map(({ vmid, name }) => [vmid, name]));
  return { isLimited, hidden, hides: (vmid) => isLimited && !visible.has(vmid) };
}

function seesTask(task: Upid, sight: GuestVisibility, { seesNode }: TaskViewer): boolean {
  const vmids = vmidsOfTask(task);
  return vmids.length === 0 ? seesNode(task.node) : !vmids.some((vmid) => sight.hides(vmid));
}

/** The error of a task of no single guest may name any guest, also by its name alone. */
function withVisibleExit<T extends ProxmoxTask>(task: T, sight: GuestVisibility): T {
  const { exit } = task;
  if (!sight.isLimited || exit === undefined || taskSucceeded(exit) || taskWasKilled(exit)) return task;
  if (vmidOfTask(task) !== undefined) return { ...task, exit: redactHiddenGuests(exit, sight) };
  return { ...task, exit: 'an error that may be about other guests' };
}

/** vzdump backs up one guest after the other, and marks where each begins and ends. */
function linesOfVisibleBackups(lines: readonly string[], sight: GuestVisibility): readonly string[] {
  let isVisible = false;
  return lines.filter((line) => {
    const vmid = /^(?:INFO: Starting|ERROR:) Backup of VM (\d+) /.exec(line)?.[1];
    if (vmid !== undefined) isVisible = !sight.hides(Number(vmid));
    const isShown = isVisible;
    if (line === UNREAD_LINES || /^(?:INFO: Finished|ERROR:) Backup of VM /.test(line)) isVisible = false;
    return isShown;
  });
}
