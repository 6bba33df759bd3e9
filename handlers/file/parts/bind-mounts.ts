import { posix } from 'node:path';
import type { Guest, GuestDetail } from '../../../src/core/cluster.ts';
import { fail } from '../../../src/core/failure.ts';
import type { FilePath } from '../../../src/core/nodes.ts';
import { guestLabel } from '../../../src/core/pve/operations.ts';
import { attempt } from '../../parts/guests.ts';
import { mountOf, shownPath } from '../../parts/paths.ts';
import type { Reader } from './find-versions.ts';

/**
 * A bind mount is a folder of the node, so no snapshot, replica or backup of the container holds its files. Whatever
 * `look` finds or misses there says nothing about them. Both are asked side by side.
 */
export async function outsideBindMounts<T>(
  guest: Guest,
  path: FilePath,
  what: string,
  { reader }: Pick<Reader, 'reader'>,
  look: () => Promise<T>,
): Promise<T> {
  const looking = look();
  const [detail] = await Promise.all([attempt(() => reader.guestDetail(guest)), Promise.allSettled([looking])]);
  const mount = 'value' in detail ? bindMountOf(detail.value, path) : undefined;
  if (!mount) return looking;
  return fail('unavailable', {
    what,
    why: `The bot cannot look into bind mounts, so ${shownPath(path)} may well exist. ${mount.point ?? mount.key} in ${guestLabel(guest)} is ${mount.source} of ${guest.node} (${mount.key}), which Proxmox leaves out of snapshots, replicas and backups`,
    next: `check on ${guest.node} whether ${mount.source} has snapshots or backups of its own`,
  });
}

function bindMountOf({ volumes, rawLines = [] }: GuestDetail, path: FilePath) {
  const raw = rawLines.filter(({ key }) => key === 'lxc.mount.entry').map(({ key, value }) => mountEntry(key, value));
  const volume = mountOf([...volumes, ...raw], path)?.volume;
  if (!volume?.volid.startsWith('/')) return undefined;
  return { key: volume.key, source: volume.volid, point: volume.mountpoint };
}

/** It is written as a line of fstab, whose target counts from the container's root. */
function mountEntry(key: string, line: string) {
  const [volid = '', target = ''] = line.split(/\s+/).map((field) => field.replaceAll('\\040', ' '));
  return { key, volid, mountpoint: posix.join('/', target) };
}
