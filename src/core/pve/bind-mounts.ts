import { posix } from 'node:path';
import type { GuestDetail, RawLine } from '../guests.ts';
import { isBind, mountOf } from './raw-lines.ts';

/** A folder of the node in a container. Proxmox leaves it out of snapshots, replicas, backups, moves and sizes. */
export interface BindMount {
  /** `mp0`, or `lxc.mount.entry`. */
  readonly key: string;
  /** Where the node has it. */
  readonly source: string;
  /** Where the container has it. */
  readonly mountpoint: string;
}

type Mounting = Pick<GuestDetail, 'type' | 'volumes' | 'rawLines'>;

/** Devices and what the kernel shows hold nobody's data. */
const NO_DATA = /^\/(?:dev|proc|sys|run|lib\/modules)(?:\/|$)/;

/** Those that hold data. */
export function bindMounts(guest: Mounting): readonly BindMount[] {
  if (guest.type !== 'lxc') return [];
  const points = guest.volumes.flatMap(({ key, volid, mountpoint }) =>
    volid.startsWith('/') && mountpoint ? [{ key, source: volid, mountpoint: insidePath(mountpoint) }] : [],
  );
  return [...points, ...(guest.rawLines ?? []).flatMap(rawBindMount)].filter(({ source }) => !NO_DATA.test(source));
}

export function rawBindMount(line: RawLine): readonly BindMount[] {
  const entry = mountOf(line);
  if (!entry?.options.some(isBind) || !entry.source.startsWith('/')) return [];
  // LXC also takes the target as the node sees it, below the container's root.
  const target = entry.target.replace(/^\/var\/lib\/lxc\/\d+\/rootfs(?=\/)/, '');
  return [{ key: line.key, source: withBlanks(entry.source), mountpoint: insidePath(withBlanks(target)) }];
}

const withBlanks = (field: string): string => field.replaceAll('\\040', ' ');

/** Proxmox also takes `srv/data` and `/srv//data/`. */
export const insidePath = (written: string): string => posix.resolve('/', written);
