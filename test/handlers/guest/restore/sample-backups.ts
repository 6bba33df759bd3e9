import type { Plan } from '../../../../src/core/plans/plan.ts';
import { planOf, refusalOf } from '../../../support/commands/call-command.ts';
import { backup, fourNodes, GIB } from '../../../support/commands/fake-cluster-reader.ts';

/** A container with a backup of last night, and one of the night before. */
export function backedUp() {
  const world = fourNodes();
  world.backups = [11, 35].map((hours) =>
    backup(103, hours, { volid: `backups:backup/vzdump-lxc-103-${hours}-hours-ago.tar.zst` }),
  );
  return world;
}
export const restoring = (more: Readonly<Record<string, string>> = {}, world = backedUp()) =>
  planOf('ct restore', { vmid: '103', ...more }, world);
export const refusal = (more: Readonly<Record<string, string>> = {}, world = backedUp()) =>
  refusalOf('ct restore', { vmid: '103', ...more }, world);
export const sent = ({ steps }: Plan) => (steps[0]!.call as { params: Record<string, unknown> }).params;
export const NEWEST = 'backups:backup/vzdump-lxc-103-11-hours-ago.tar.zst';

export const VOLID = 'backups:backup/vzdump-qemu-200-2026_11_15-02_30_00.vma.zst';

export function backedUpVm() {
  const world = fourNodes();
  world.backups = [backup(200, 11, { volid: VOLID })];
  const disk = { key: 'scsi0', storage: 'local-zfs', size: 80 * GIB, held: true, rest: '' };
  const cards = [{ key: 'net0', rest: 'virtio,bridge=vmbr0' }];
  world.archived = { [VOLID]: { cards, disks: [disk, { ...disk, key: 'scsi1', held: false }] } };
  return world;
}
