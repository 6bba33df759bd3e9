import type { ChangeOf } from '../../../src/core/changes/change.ts';

/** Lines to type as root on a node, for what Proxmox lets no token do. */

const word = (text: string): string => (/^[\w@:./-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`);

/** The restore that this change stands for. A copy gets other MAC addresses, and nothing else of its safeguards. */
export function restoreLine(change: ChangeOf<'create' | 'replace'>, backup: string, isCopy: boolean): string {
  const { given, kind, type, vmid } = change;
  return [
    type === 'lxc' ? `pct restore ${vmid} ${word(backup)}` : `qmrestore ${word(backup)} ${vmid}`,
    ...(given['storage'] ? [`--storage ${given['storage']}`] : []),
    ...(kind === 'replace' ? ['--force 1'] : []),
    ...(isCopy ? ['--unique 1'] : []),
  ].join(' ');
}

/** Appends the raw lines of a backup to a container's configuration. They never pass through the chat. */
export function putBackLine(vmid: number, backup: string, { butIdMap = false } = {}): string {
  const filter = butIdMap ? " | grep -v '^lxc.id_*map'" : '';
  return `pvesm extractconfig ${word(backup)} | grep '^lxc\\.'${filter} >> /etc/pve/lxc/${vmid}.conf`;
}
