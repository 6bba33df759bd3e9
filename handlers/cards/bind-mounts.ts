import { readGuestsWithDetail } from '../../src/core/changes/changed-guests.ts';
import type { ClusterReader, Guest, GuestDetail } from '../../src/core/cluster/cluster.ts';
import { listFirstNames } from '../../src/core/text/format.ts';
import { asOptional } from '../../src/core/waiting/bystanders.ts';
import { dataBindMountsOf } from '../guest/bind-mounts.ts';

/** Snapshots, backups, replicas and sizes all leave out bind mounts and virtiofs shares. These lines say so. */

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

/** What a folder of the node is called in each type of guest. */
const NOUN = { lxc: 'bind mount', qemu: 'virtiofs share' } as const;
const TYPES = ['lxc', 'qemu'] as const;

function foldersOf(guest: GuestDetail): readonly string[] {
  if (guest.type === 'lxc') return dataBindMountsOf(guest).map(({ key, mountpoint }) => `${key} ${mountpoint}`);
  const shares = guest.devices?.filter(({ key }) => key.startsWith('virtiofs')) ?? [];
  return shares.map(({ key, mapping }) => (mapping ? `${key} ${mapping}` : key));
}

export function bindMountWarning(guest: GuestDetail, topic: BindMountTopic): readonly string[] {
  const folders = foldersOf(guest);
  if (folders.length === 0) return [];
  const kind = folders.length === 1 ? `a ${NOUN[guest.type]}` : `${NOUN[guest.type]}s`;
  return [`${WARNINGS[topic]}: ${shortList(folders)} (${kind}).`];
}

export function bindMountWarningOfAll(guests: readonly GuestDetail[], topic: BindMountTopic): readonly string[] {
  return TYPES.flatMap((type) => {
    const concerned = guests.filter((guest) => guest.type === type && foldersOf(guest).length > 0);
    const names = concerned.map(({ vmid, name }) => `${vmid} ${name}`);
    return names.length > 0 ? `${WARNINGS[topic]}: the ${NOUN[type]}s of ${shortList(names)}.` : [];
  });
}

/** Each configuration costs one call of the API. The limit is for each type, so that many VMs hide no container. */
const MAX_CONFIGS_READ = 200;

/** Gives the lines for several guests whose configurations have not been read yet. */
export async function readBindMountWarning(
  guests: readonly Guest[],
  topic: BindMountTopic,
  reader: ClusterReader,
): Promise<readonly string[]> {
  const lines = TYPES.map(async (type) => {
    const vmids = new Set(guests.filter((guest) => guest.type === type).map(({ vmid }) => vmid));
    if (vmids.size > MAX_CONFIGS_READ) return [`${WARNINGS[topic]}: ${NOUN[type]}s, where a guest has any.`];
    const read = await asOptional(() => readGuestsWithDetail(vmids, reader));
    const details = [...read.values()].flatMap(({ detail }) => detail ?? []);
    return bindMountWarningOfAll(details, topic);
  });
  return (await Promise.all(lines)).flat();
}

const MAX_NAMED = 4;

const shortList = (names: readonly string[]): string => listFirstNames(names, MAX_NAMED);
