import type { BackupActivity } from '../../../core/alerts/news.ts';
import { readVzdumpLog } from '../../../core/pve/vzdump-log.ts';
import type { BackupTasksMemory } from './tasks.ts';

/** A node makes one backup at a time. So its oldest task is the one that works, and all others wait for it. */
export function backupActivityOn({ tasks, endedAt }: BackupTasksMemory, node: string): BackupActivity {
  const [task] = Object.values(tasks)
    .filter((candidate) => candidate.node === node)
    .sort((a, b) => a.start - b.start);
  if (!task) return { endedAt: endedAt?.[node] };
  const { start, grewAt = start, logAt, exit, lines } = task;
  const movedAt = Math.max(grewAt, endedAt?.[node] ?? 0);
  if (exit !== undefined || logAt === undefined) return { movedAt };
  const vmid = readVzdumpLog(Object.values(lines)).guests.find(({ result }) => result === 'open')?.vmid;
  return { movedAt, longTask: { start, vmid } };
}
