import type { Storage, Volume } from '../../src/core/cluster.ts';
import type { ApiCall, PlannedStep } from '../../src/core/plan.ts';
import { apiPath } from '../../src/core/pve/api-path.ts';
import { newDiskFormat } from '../../src/core/pve/disk-formats.ts';
import { type GuestRef, guestLabel } from '../../src/core/pve/guest-label.ts';

/** These steps add, attach, move and delete disks. A second call could hit another disk, so none is ever repeated. */

export interface NewDisk {
  /** The key in the configuration: `mp0`, `scsi1`. */
  readonly key: string;
  readonly storage: string;
  readonly gib: number;
  /** Where a container sees it. */
  readonly path?: string | undefined;
  readonly backup: boolean;
  readonly replicate: boolean;
  readonly format?: 'qcow2';
  /** Space that a VM frees goes back to the storage. */
  readonly discard?: boolean;
}

/** A container's disk is left out of backups unless it says `backup=1` (pve-container 6.1, source). */
export function writeDiskSettings({
  backup,
  path,
  replicate,
}: Pick<NewDisk, 'backup' | 'path' | 'replicate'>): string[] {
  const parts: string[] = [];
  if (path !== undefined) parts.push(`mp=${path}`);
  parts.push(`backup=${backup ? 1 : 0}`);
  if (!replicate) parts.push('replicate=0');
  return parts;
}

export function newDiskLine(disk: Omit<NewDisk, 'key'>): string {
  const parts = [`${disk.storage}:${disk.gib}`, ...writeDiskSettings(disk)];
  if (disk.format) parts.push(`format=${disk.format}`);
  if (disk.discard) parts.push('discard=on');
  return parts.join(',');
}

/** For a VM, POST makes a task of it, which may take longer than a call. A container has only PUT. */
function configCall({ node, type, vmid }: GuestRef, params: ApiCall['params']): ApiCall {
  return { method: type === 'qemu' ? 'POST' : 'PUT', path: apiPath('nodes', node, type, vmid, 'config'), params };
}

export function addDiskStep(guest: GuestRef, disk: NewDisk): PlannedStep<ApiCall> {
  const { node, type, vmid } = guest;
  const { key, storage } = disk;
  const probe = { kind: 'disk-added', node, type, vmid, key, storage } as const;
  return {
    name: 'add',
    says: `Adding ${key} to ${guestLabel(guest)}`,
    call: configCall(guest, { [key]: newDiskLine(disk) }),
    probe,
    repeat: 'never',
    settle: { probe, seconds: 20 },
    stays: `The new disk ${key} stays, since data may be on it already.`,
  };
}

export interface AttachedDisk {
  readonly unused: Pick<Volume, 'key' | 'volid'>;
  readonly key: string;
  /** The rest of its line in the configuration: `mp=/srv/data`, `backup=1`. */
  readonly settings: readonly string[];
  /** The volume that has the key now. */
  readonly replaces?: string | undefined;
}

export function attachDiskStep(
  guest: GuestRef,
  { key, replaces, settings, unused }: AttachedDisk,
): PlannedStep<ApiCall> {
  const { node, type, vmid } = guest;
  const { key: from, volid } = unused;
  const params = { [key]: [volid, ...settings].join(',') };
  // Proxmox keeps every replaced disk as an unused one, but forgets a root disk (pve-container 6.1, tried).
  if (key === 'rootfs' && replaces !== undefined) params[from] = replaces;
  const probe = { kind: 'disk-attached', node, type, vmid, key, volid, from, replaces } as const;
  let stays = `${volid} stays attached as ${key}.`;
  if (replaces !== undefined)
    stays += ` To change back: {root}disk attach vmid:${vmid} volume:${replaces} instead:${key}`;
  return {
    name: 'attach',
    says: `Attaching ${volid} to ${guestLabel(guest)} as ${key}`,
    call: configCall(guest, params),
    probe,
    repeat: 'never',
    settle: { probe, seconds: 20 },
    stays,
  };
}

/** Without `delete`, Proxmox keeps the old disk as an unused one. */
export function moveDiskStep(guest: GuestRef, { key, volid }: Volume, target: Storage): PlannedStep<ApiCall> {
  const storage = target.id;
  const { node, type, vmid } = guest;
  const [route, parameter] = type === 'lxc' ? ['move_volume', 'volume'] : ['move_disk', 'disk'];
  return {
    name: 'move',
    says: `Copying ${key} of ${guestLabel(guest)} to ${storage}`,
    call: {
      method: 'POST',
      path: apiPath('nodes', node, type, vmid, route),
      params: { [parameter]: key, storage, ...newDiskFormat(type, target) },
    },
    probe: { kind: 'disk-moved', node, type, vmid, key, volid, storage },
    repeat: 'never',
    stays: `${key} stays on ${storage}. The old disk ${volid} is kept as an unused one.`,
  };
}

export function removeDiskStep(guest: GuestRef, { key, volid }: Volume): PlannedStep<ApiCall> {
  const { node, type, vmid } = guest;
  const probe = { kind: 'disk-removed', node, type, vmid, key, volid } as const;
  return {
    name: 'remove',
    says: `Deleting ${volid} of ${guestLabel(guest)}`,
    call: configCall(guest, { delete: key }),
    probe,
    repeat: 'never',
    settle: { probe, seconds: 20 },
    stays: `${volid} is deleted, which cannot be undone.`,
  };
}
