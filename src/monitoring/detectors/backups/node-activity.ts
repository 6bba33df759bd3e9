import type { BackupActivity, DetectorWorld } from '../../../core/alerts/news.ts';
import { readVzdumpLog } from '../../../core/pve/vzdump-log.ts';
import { stillSince } from '../../conditions/guest-downtime/progress.ts';
import type { BackupTasksMemory } from './tasks.ts';

/** A node makes one backup at a time. So its oldest task is the one that works, and all others wait for it. */
export function backupActivityOn({ tasks }: BackupTasksMemory, node: string, world: DetectorWorld): BackupActivity {
  const { running = {}, backedUp } = world.power;
  const endedAt = backedUp?.[node];
  const [oldest] = Object.values(running)
    .filter((task) => task.node === node && task.type === 'vzdump')
    .sort((a, b) => a.start - b.start);
  if (!oldest) return { endedAt };
  const { upid, start } = oldest;
  const { logAt, exit, lines = {} } = tasks[upid] ?? {};
  const movedAt = Math.max(stillSince(upid, world) ?? logAt ?? start, endedAt ?? 0);
  if (exit !== undefined || logAt === undefined) return { movedAt };
  const vmid = readVzdumpLog(Object.values(lines)).guests.find(({ result }) => result === 'open')?.vmid;
  return { movedAt, longTask: { start, vmid } };
}
