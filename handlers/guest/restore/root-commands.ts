import type { ChangeOf } from '../../../src/core/changes/change.ts';
import type { GuestSetup, GuestType, PassthroughDevice } from '../../../src/core/cluster/guests.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { tokenHasPrivilege } from '../../operations/token-rights.ts';

/** People type these lines as root on a node, for what Proxmox lets no token do. */

function quote(text: string): string {
  if (/^[\w@:./-]+$/.test(text)) return text;
  return `'${text.replaceAll("'", "'\\''")}'`;
}

/** Writes the shell command for this restore. Of Bascule's safeguards for a copy, it has only the new MAC addresses. */
export function restoreAsRootLine(change: ChangeOf<'create' | 'replace'>, backup: string, isCopy: boolean): string {
  const { given, kind, type, vmid } = change;
  const words = type === 'lxc' ? ['pct restore', vmid, quote(backup)] : ['qmrestore', quote(backup), vmid];
  if (given['storage']) words.push(`--storage ${given['storage']}`);
  if (kind === 'replace') words.push('--force 1');
  if (isCopy) words.push('--unique 1');
  return words.join(' ');
}

/** Appends the raw lines of a backup to a container's configuration. They never pass through the chat. */
export function putBackRawLinesCommand(vmid: number, backup: string, { withoutIdMap = false } = {}): string {
  const filter = withoutIdMap ? " | grep -v '^lxc.id_*map'" : '';
  return `pvesm extractconfig ${quote(backup)} | grep '^lxc\\.'${filter} >> /etc/pve/lxc/${vmid}.conf`;
}

export async function whyTokenCannotRestore(
  type: GuestType,
  { devices = [], unprivileged }: GuestSetup,
  context: PlanContext,
  hardwareRandom = false,
): Promise<string | undefined> {
  if (type === 'lxc') {
    if (unprivileged || (await tokenHasPrivilege(context, 'Sys.Modify', '/'))) return undefined;
    return 'The guest is a privileged container, and only an admin of Proxmox may restore one';
  }
  const allDevices = [...devices];
  if (hardwareRandom) allDevices.push({ key: 'rng0', mapping: 'hwrng' });
  for (const device of allDevices) {
    const why = await whyDeviceNeedsRoot(device, context);
    if (why) return why;
  }
  return undefined;
}

/** The right to use a mapped device lies below these paths. Proxmox asks nothing about other devices, such as serial ports. */
const MAPPING_PATHS: Readonly<Record<string, string>> = {
  hostpci: '/mapping/pci',
  usb: '/mapping/usb',
  virtiofs: '/mapping/dir',
  rng: '/mapping',
};

async function whyDeviceNeedsRoot(
  { key, mapping }: PassthroughDevice,
  context: PlanContext,
): Promise<string | undefined> {
  const folder = MAPPING_PATHS[key.replace(/\d+$/, '')];
  if (folder === undefined) return undefined;
  if (mapping === undefined)
    return `The guest has a device of its node (${key}), and only root may restore or clone that`;
  const path = `${folder}/${mapping}`;
  if (await tokenHasPrivilege(context, 'Mapping.Use', path)) return undefined;
  return `The guest has a device of its node (${key}), and the bot's token lacks Mapping.Use on ${path}`;
}
