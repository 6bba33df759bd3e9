import type { ChangeOf } from '../../src/core/changes/change.ts';
import { type CheckContext, type CheckFindings, defineCheck } from '../../src/core/changes/check.ts';
import type { ClusterReader, Guest } from '../../src/core/cluster/cluster.ts';
import { UNREAD_LINES } from '../../src/core/cluster/tasks.ts';
import { unlessFailed } from '../../src/core/failure.ts';
import type { PlanDanger } from '../../src/core/plans/plan.ts';
import { backupJobIncludes } from '../../src/core/pve/backup-jobs.ts';
import { readUpid } from '../../src/core/pve/upid.ts';
import { readVzdumpLog } from '../../src/core/pve/vzdump-log.ts';
import { visibleGuestNamer } from '../cards/guest-names.ts';

/** One task backs up all of a job's guests on a node, so stopping it also decides for those that are still waiting. */
export const stoppedBackupCheck = defineCheck({
  name: 'stopped-backup',
  kinds: ['stop-backup'],
  async inspect(changes, context) {
    const found = await Promise.all(changes.map((change) => inspectRun(change, context)));
    return { risks: found.flatMap(({ risks = [] }) => risks), actions: found.flatMap(({ actions = [] }) => actions) };
  },
});

/** A card names this many, and counts the rest. */
const MOST_NAMED = 40;

async function inspectRun(
  { upid, current }: ChangeOf<'stop-backup'>,
  { everything, sees }: CheckContext,
): Promise<CheckFindings> {
  const listed = (await Promise.all([everything.guests(), everything.guestTemplates()])).flat();
  const { guests, doubt } = await readWaitingGuests(upid, listed, everything);
  const others = guests.filter(({ vmid }) => vmid !== current).sort((a, b) => a.vmid - b.vmid);
  const losing = [...listed.filter(({ vmid }) => vmid === current), ...others];
  const nameGuests = await visibleGuestNamer({ guests: async () => losing.filter(({ vmid }) => sees(vmid)) });
  const names = nameGuests(losing, MOST_NAMED);
  const says = doubt
    ? `It is unknown which guests lose their backup, because ${doubt}. It may be ${names}.`
    : `This run will make no backup of ${names}.`;
  return {
    risks: losing.map(({ vmid }): PlanDanger => ({ code: 'misses-backup', vmid, says })),
    actions: others.map((guest) => ({ guest, action: 'task.stop', risk: 'disruptive', needsPermit: true })),
  };
}

interface WaitingGuests {
  readonly guests: readonly Guest[];
  /** Why some of them may not be in the run. */
  readonly doubt?: string;
}

/** The command line in the log decides, since a run need not have a job, and a job may have been edited since. */
async function readWaitingGuests(
  upid: string,
  listed: readonly Guest[],
  reader: ClusterReader,
): Promise<WaitingGuests> {
  const task = readUpid(upid);
  // Proxmox gives the task an id only if it has a single guest.
  if (task?.id !== '') return { guests: [] };
  const { node } = task;
  const onNode = listed.filter((guest) => guest.node === node);
  const lines = (await unlessFailed(() => reader.taskWithLog(upid)))?.lines ?? [];
  const { command, guests: logged } = readVzdumpLog(lines);
  if (!command) return { guests: onNode, doubt: 'the task’s log cannot be read or does not list them yet' };

  const ended = logged.filter(({ result }) => result === 'ok' || result === 'failed').map(({ vmid }) => vmid);
  // vzdump goes by ascending vmid, which tells who was done in the unread middle of a long log.
  const doneUpTo = lines.includes(UNREAD_LINES) ? Math.max(0, ...ended) : 0;
  const isOpen = ({ vmid }: Pick<Guest, 'vmid'>) => vmid > doneUpTo && !ended.includes(vmid);
  const open = onNode.filter(isOpen);
  const { pool, exclude = [] } = command;
  if (pool !== undefined && !(await unlessFailed(() => reader.pools()))?.includes(pool))
    return { guests: open.filter((guest) => (guest.pool ?? pool) === pool), doubt: 'the job’s pool cannot be read' };

  const unlisted = logged.filter((one) => isOpen(one) && !listed.some(({ vmid }) => vmid === one.vmid));
  const unseen = await Promise.all(unlisted.map(({ vmid }) => findGuestHiddenFromToken(vmid, node, reader)));
  return { guests: [...open.filter((guest) => backupJobIncludes({ ...command, exclude }, guest)), ...unseen.flat()] };
}

/** A job may also list a vmid that no longer exists. Of a hidden guest, policies get only the vmid and the node. */
async function findGuestHiddenFromToken(vmid: number, node: string, reader: ClusterReader): Promise<readonly Guest[]> {
  if (await unlessFailed(() => reader.vmidFree(vmid))) return [];
  return [{ vmid, type: 'qemu', name: 'hidden guest', node, status: 'unknown', tags: [], template: false }];
}
