import type { GuestType } from '../guests.ts';

/** Disks and drives as configurations of guests have them. */

/** What a storage must take to hold the disks of such a guest. */
export const diskContent = (type: GuestType): 'rootdir' | 'images' => (type === 'lxc' ? 'rootdir' : 'images');

/** A CD drive, with or without a medium, or a cloud-init drive: neither is copied to another node. */
export const isMedium = (volid: string): boolean => /^(none|cdrom)$|:iso\/|[-:/]cloudinit/.test(volid);

/** What a path of the node is called where a guest has it in place of a volume. */
export function nodePathKind(type: GuestType, path: string): string {
  if (type === 'qemu') return 'disk of the node';
  return path.startsWith('/dev/') ? 'device of the node' : 'bind mount';
}

const UNITS: Readonly<Record<string, number>> = { '': 1, K: 1024, M: 1024 ** 2, G: 1024 ** 3, T: 1024 ** 4 };

/** Bytes of `8G` and the like; undefined where that is no size. */
export function bytesOf(size = ''): number | undefined {
  const [, number, unit = ''] = /^(\d+(?:\.\d+)?)([KMGT]?)$/.exec(size) ?? [];
  return number === undefined ? undefined : Number(number) * UNITS[unit]!;
}
