import type { DetectorWorld, News } from '../../../core/news.ts';
import { succeeded } from '../../../core/pve/upid.ts';
import { duration } from '../../../core/text/format.ts';
import { guestName } from '../guest-names.ts';
import { lockCause } from './advice.ts';
import { type BackupTask, linesOf, type TaskMemory } from './tasks.ts';
import { readVzdumpLog } from './vzdump-log.ts';

/**
 * A backup that does not end, mostly since its storage went away: vzdump runs once at a time on a node, so that nothing
 * else is backed up there, and the guest keeps its lock (PVE 9.2).
 */

/** Seconds it may run without a new line in its log, and in any case. A container writes none while it is copied. */
const WITHOUT_WORD = 12 * 3600;
const QUIET = 4 * 3600;
const AT_MOST = 24 * 3600;
/** What was said longer ago proves nothing about now. */
const RUNS = 3600;

type Untold = Omit<News, 'cluster'>;

export function stillRunning({ tasks }: TaskMemory, at: number, world: DetectorWorld): Untold[] {
  return Object.values(tasks).flatMap((task): Untold[] => {
    const ran = at - task.start;
    const isQuiet = ran >= WITHOUT_WORD && at - (task.grewAt ?? task.start) >= QUIET;
    if (
      task.exit !== undefined ||
      task.long ||
      at - (task.runsAt ?? 0) > RUNS ||
      task.node in world.trouble ||
      !(isQuiet || ran >= AT_MOST)
    )
      return [];
    task.long = true;
    const { command, guests } = readVzdumpLog(linesOf(task));
    const guest = guests.find(({ result }) => result === 'open');
    const name = guest && (guest.name ?? world.guests[guest.vmid]?.name);
    const one = guest && { vmid: guest.vmid, ...(name ? { name } : {}), ...(guest.type ? { type: guest.type } : {}) };
    const storage = command?.storage;
    return [
      {
        kind: 'backup-hangs',
        severity: 'error',
        phase: 'opens',
        cause: lockCause(task.node),
        ...about(task),
        ...(one ? { guest: one } : {}),
        startedAt: task.start,
        at,
        text: [
          `Backup still RUNNING after ${duration(ran)}: ${one ? `${guestName(one)} on ` : ''}${task.node}`,
          `Until it ends, nothing else is backed up on ${task.node}.`,
          `Next: check ${storage ? `storage ${storage}` : 'its storage'}. If it does not answer, stop this backup in Proxmox.`,
        ].join('\n'),
        facts: { upid: task.upid, ...(storage ? { storage } : {}) },
      },
    ];
  });
}

export function ranLong(task: BackupTask, at: number): Untold[] {
  if (!task.long) return [];
  const end = { kind: 'backup-recent', severity: 'info', phase: 'ends', ...about(task), at: task.end ?? at } as const;
  if (!succeeded(task.exit ?? ''))
    return [{ ...end, unseen: true, text: `the backup that hung on ${task.node}\nIt did not end well.` }];
  const text = `The backup on ${task.node} that ran for ${duration(Math.max(0, (task.end ?? at) - task.start))} has ended`;
  return [{ ...end, text }];
}

const about = ({ node, start }: BackupTask) => ({ incident: `backup/${node}/running/${start}`, node });
