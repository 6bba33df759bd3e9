import type { GuestSetup, GuestType, PassthroughDevice, RawLxcLine } from '../cluster/guests.ts';
import { isBindOption, parseLxcMountEntry } from '../pve/raw-lxc-lines.ts';
import { hasPrivilegeOnPath, type TokenPrivileges } from '../pve/token-privileges.ts';

/** What Proxmox restores only for root, and never for a token (pve-container 6.1, qemu-server 9.2, source). */

/** Rights that could not be read are empty, and then count as missing. */
export function whyProxmoxRefusesToken(
  type: GuestType,
  { devices = [], unprivileged }: GuestSetup,
  rights: TokenPrivileges,
  hardwareRandom = false,
): string | undefined {
  if (type === 'lxc') {
    if (unprivileged || hasPrivilegeOnPath(rights, '/', 'Sys.Modify')) return undefined;
    return 'The guest is a privileged container, and only an admin of Proxmox may restore one';
  }
  const all = hardwareRandom ? [...devices, { key: 'rng0', mapping: 'hwrng' }] : devices;
  return all.map((device) => whyDeviceNeedsRoot(device, rights)).find(Boolean);
}

/** The right to use a mapped device lies below these paths. Proxmox asks nothing about other devices, such as serial ports. */
const MAPPING_PATHS: Readonly<Record<string, string>> = {
  hostpci: '/mapping/pci',
  usb: '/mapping/usb',
  virtiofs: '/mapping/dir',
  rng: '/mapping',
};

function whyDeviceNeedsRoot({ key, mapping }: PassthroughDevice, rights: TokenPrivileges): string | undefined {
  const folder = MAPPING_PATHS[key.replace(/\d+$/, '')];
  if (folder === undefined) return undefined;
  if (mapping === undefined)
    return `The guest has a device of its node (${key}), and only root may restore or clone that`;
  const path = `${folder}/${mapping}`;
  if (hasPrivilegeOnPath(rights, path, 'Mapping.Use')) return undefined;
  return `The guest has a device of its node (${key}), and the bot's token lacks Mapping.Use on ${path}`;
}

/** Without its paths of the node the guest would run, find its data gone, and write to its own disk in their place. */
export function whyNodePathsNeedRoot(type: GuestType, labels: readonly string[]): string | undefined {
  if (labels.length === 0) return undefined;
  const kind = type === 'lxc' ? 'bind mounts' : 'disks of its node';
  return `The guest has ${kind} (${[...new Set(labels)].join(', ')}), and only root can restore them`;
}

/** Proxmox reads `lxc.environment.runtime` as the setting `env`, which it does restore. */
export const rawLinesNotRestored = (setup: GuestSetup | undefined): readonly RawLxcLine[] =>
  (setup?.rawLines ?? []).filter(({ key }) => key !== 'lxc.environment.runtime');

export function rawLinesAddedSince(current: GuestSetup | undefined, archived: GuestSetup): readonly RawLxcLine[] {
  const isInBackup = ({ key, value }: RawLxcLine) =>
    archived.rawLines?.some((line) => line.key === key && line.value === value);
  return rawLinesNotRestored(current).filter((line) => !isInBackup(line));
}

export const ID_MAP_LINE = /^lxc\.id_?map\b/;

const SYSTEM_PATH = /^\/(dev|sys|proc|run|(usr\/)?lib\/modules)(\/|$)/;
const FILE_SYSTEM = /^(ext\d|xfs|btrfs|zfs|nfs4?|cifs|smb3|ceph|vfat|ntfs3?)$/;

/**
 * Returns the target of a line that mounts a folder of data. Devices and single files do not count: they can be added
 * afterwards, and nothing is written in their place.
 */
function dataFolderOf(line: RawLxcLine): readonly string[] {
  const mount = parseLxcMountEntry(line);
  if (!mount || mount.options.includes('create=file')) return [];
  const isBindMount = mount.options.some(isBindOption);
  if (isBindMount && SYSTEM_PATH.test(mount.source)) return [];
  if (!isBindMount && !FILE_SYSTEM.test(mount.type)) return [];
  return [mount.target];
}

/** Files are unpacked with the owners of the map that holds then, so an id map cannot be added afterwards. */
export function harmOfDroppingRawLines(lines: readonly RawLxcLine[]): string | undefined {
  if (lines.some(({ key }) => ID_MAP_LINE.test(key)))
    return 'an id map of its own (lxc.idmap), which Proxmox restores only for root. Without it, its files would get other owners';
  const folders = lines.flatMap(dataFolderOf);
  if (folders.length === 0) return undefined;
  return `mounts in lxc.mount.entry (${folders.join(', ')}), which Proxmox restores only for root. Without them, it would run without that data`;
}

/** Gives a text such as `lxc.idmap (4 lines), lxc.mount.entry`. */
export function summarizeRawLineKeys(shown: readonly string[]): string {
  const byKey = Map.groupBy(shown, (line) => line.slice(0, line.indexOf(':')));
  return [...byKey].map(([key, { length }]) => (length > 1 ? `${key} (${length} lines)` : key)).join(', ');
}

export const diskLabel = ({ key, mountpoint }: { readonly key: string; readonly mountpoint?: string }): string =>
  mountpoint ? `${key} ${mountpoint}` : key;
