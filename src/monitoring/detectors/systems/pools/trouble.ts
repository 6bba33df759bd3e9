import { count } from '../../../../core/text/format.ts';
import { diskName } from '../disk-mail.ts';
import type { Trouble } from '../system.ts';
import { type Labels, labelOf } from './labels.ts';
import type { Pool } from './memory.ts';
import { hasFailed, isResilvering, progressOf } from './status.ts';

/** What is wrong with a pool, to be shown: its alerts are posted by `../zfs.ts`, which reads ZED's mails too. */

export type PlacedPool = Pool & { readonly node: string; readonly at: number };

export function wordOf({ health, status }: Pool): string {
  if (health !== 'ONLINE' && health !== 'DEGRADED') return health;
  if (status?.damaged) return 'DAMAGED';
  if (health === 'DEGRADED') return health;
  if (isResilvering(status?.scan ?? '')) return 'resilvering';
  return status?.disks.length ? 'with ERRORS' : health;
}

function meaning(
  { name, node, status }: PlacedPool,
  word: string,
): Pick<Trouble, 'severity' | 'next'> & { says: string } {
  const look = `run zpool status -v ${name} on ${node}`;
  const wait = isResilvering(status?.scan ?? '') && 'wait for the resilver, and pull no other disk until it ends.';
  const check = status?.disks.length ? 'check cable and SMART values, and replace what is broken.' : `${look}.`;
  const weak = 'The pool works, but is less protected if another disk fails.';
  switch (word) {
    case 'DAMAGED':
      return {
        severity: 'critical',
        says: `${count(status!.damaged, 'error')} could not be repaired: files or disks of guests are broken.`,
        next: `${look}, and restore what it names from an older backup.`,
      };
    case 'DEGRADED':
      return { severity: 'error', says: weak, next: wait || check };
    case 'resilvering':
      return { severity: 'notice', says: 'The pool works, and may be slower than usual.', next: wait || check };
    case 'with ERRORS':
      return { severity: 'warning', says: 'The pool works, and no data is known to be lost.', next: check };
    default:
      return { severity: 'critical', says: 'Its data cannot be used.', next: `${look}.` };
  }
}

export function troubleOf(pool: PlacedPool, labels: Labels, now: number): Trouble {
  const { name, node, at, status } = pool;
  const word = wordOf(pool);
  const { says, ...advice } = meaning(pool, word);
  const disks = (status?.disks ?? []).map((disk) => {
    const label = labelOf(labels[node], disk, now) ?? 'serial number unknown';
    return `Disk ${diskName(disk.was ?? disk.path)} ${hasFailed(disk) ? `is ${disk.state}` : 'has errors'}: ${label}.`;
  });
  const more = disks.length > 6 ? `… and ${disks.length - 6} more.` : undefined;
  return {
    key: `storage/zfs/${node}/${name}`,
    title: `ZFS pool ${word}: ${name} on ${node}`,
    means: [says, ...disks.slice(0, 6), more, progressOf(status?.scan ?? '')].filter((line) => line !== undefined),
    ...advice,
    nodes: [node],
    seenAt: at,
    after: 'shown',
    subject: `ZFS pool ${name} on ${node}`,
    over: `ZFS pool ${name} on ${node} is ONLINE again`,
  };
}
