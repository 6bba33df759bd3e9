import type { ChangeOf } from '../../../src/core/changes/change.ts';
import type { GuestSetup, GuestType } from '../../../src/core/cluster/guests.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { unlessFailed } from '../../../src/core/failure.ts';
import { whyProxmoxRefusesToken } from '../../../src/core/recovery/needs-root.ts';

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
  setup: GuestSetup,
  { everything }: PlanContext,
  hardwareRandom = false,
): Promise<string | undefined> {
  const rights = await unlessFailed(() => everything.permissions());
  return whyProxmoxRefusesToken(type, setup, rights ?? new Map(), hardwareRandom);
}
