import { readGuestsWithDetail } from '../../src/core/changes/changed-guests.ts';
import type { ClusterReader, Guest, GuestDetail } from '../../src/core/cluster/cluster.ts';
import { listFirstNames } from '../../src/core/text/format.ts';
import { asOptional } from '../../src/core/waiting/bystanders.ts';
import { dataBindMountsOf } from '../guest/bind-mounts.ts';

/** Snapshots, backups, replicas and sizes all leave bind mounts out, and their cards say so with these lines. */

const WARNINGS = {
  snapshot: 'Not included in Proxmox snapshots',
  rollback: 'Not rolled back',
  backup: 'Not backed up',
  replication: 'Not replicated',
  move: 'Not moved along',
  size: 'Not included in these sizes',
  destroy: 'Not deleted, and not in any Proxmox backup',
  all: 'Not included in sizes, snapshots, replicas or Proxmox backups',
  recovery: 'Not included in replicas or Proxmox backups',
} as const;

export type BindMountTopic = keyof typeof WARNINGS;

export function bindMountWarning(guest: GuestDetail, topic: BindMountTopic): readonly string[] {
  const mounts = dataBindMountsOf(guest).map(({ key, mountpoint }) => `${key} ${mountpoint}`);
  if (mounts.length === 0) return [];
  const kind = mounts.length === 1 ? 'a bind mount' : 'bind mounts';
  return [`${WARNINGS[topic]}: ${shortList(mounts)} (${kind}).`];
}

export function bindMountWarningOfAll(guests: readonly GuestDetail[], topic: BindMountTopic): readonly string[] {
  const names = guests.filter((guest) => dataBindMountsOf(guest).length > 0).map(({ vmid, name }) => `${vmid} ${name}`);
  if (names.length === 0) return [];
  return [`${WARNINGS[topic]}: the bind mounts of ${shortList(names)}.`];
}

/** Each configuration costs one call of the API. */
const MAX_CONFIGS_READ = 200;

/** Gives the line for several guests whose configurations have not been read yet. */
export async function readBindMountWarning(
  guests: readonly Guest[],
  topic: BindMountTopic,
  reader: ClusterReader,
): Promise<readonly string[]> {
  const vmids = new Set(guests.filter(({ type }) => type === 'lxc').map(({ vmid }) => vmid));
  if (vmids.size > MAX_CONFIGS_READ) return [`${WARNINGS[topic]}: bind mounts, where a container has any.`];
  const read = await asOptional(() => readGuestsWithDetail(vmids, reader));
  const details = [...read.values()].flatMap(({ detail }) => detail ?? []);
  return bindMountWarningOfAll(details, topic);
}

const MAX_NAMED = 4;

const shortList = (names: readonly string[]): string => listFirstNames(names, MAX_NAMED);
