import { readGuests } from '../../src/core/changes/changed-guests.ts';
import type { ClusterReader, Guest, GuestDetail } from '../../src/core/cluster.ts';
import { bindMounts } from '../../src/core/pve/bind-mounts.ts';

/** What cards about snapshots, backups, copies and sizes say of bind mounts, which none of these hold. */

const OUTSIDE = {
  snapshot: 'NOT in snapshots of Proxmox',
  rollback: 'NOT rolled back',
  backup: 'NOT backed up',
  replication: 'NOT replicated',
  move: 'NOT moved along',
  size: 'NOT in these sizes',
  destroy: 'NOT deleted, and in no backup of Proxmox',
  all: 'NOT in its sizes, snapshots, replicas or backups of Proxmox',
  recovery: 'NOT in replicas or backups of Proxmox',
} as const;

export type Subject = keyof typeof OUTSIDE;

/** On a card about this one guest. */
export function outsideOf(guest: GuestDetail, subject: Subject): readonly string[] {
  const mounts = bindMounts(guest).map(({ key, mountpoint }) => `${key} ${mountpoint}`);
  if (mounts.length === 0) return [];
  return [`${OUTSIDE[subject]}: ${someOf(mounts)} (${mounts.length === 1 ? 'a bind mount' : 'bind mounts'}).`];
}

/** On a card about several. */
export function outsideOfAll(guests: readonly GuestDetail[], subject: Subject): readonly string[] {
  const names = guests.filter((guest) => bindMounts(guest).length > 0).map(({ vmid, name }) => `${vmid} ${name}`);
  return names.length > 0 ? [`${OUTSIDE[subject]}: the bind mounts of ${someOf(names)}.`] : [];
}

/** Each configuration takes a question. */
const MOST_READ = 200;

/** The same where their configurations are not read yet. */
export async function readOutside(
  guests: readonly Guest[],
  subject: Subject,
  reader: ClusterReader,
): Promise<readonly string[]> {
  const vmids = new Set(guests.filter(({ type }) => type === 'lxc').map(({ vmid }) => vmid));
  if (vmids.size > MOST_READ) return [`${OUTSIDE[subject]}: bind mounts, where a container has any.`];
  const details = [...(await readGuests(vmids, reader)).values()].flatMap(({ detail }) => detail ?? []);
  return outsideOfAll(details, subject);
}

const NAMED = 4;

function someOf(names: readonly string[]): string {
  if (names.length <= NAMED + 1) return names.join(', ');
  return `${names.slice(0, NAMED).join(', ')} and ${names.length - NAMED} more`;
}
