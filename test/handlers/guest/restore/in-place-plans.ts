import { planOf, refusalOf } from '../../../support/commands/call-command.ts';
import { backup, fourNodes } from '../../../support/commands/fake-cluster-reader.ts';

export const VOLID = 'backups:backup/vzdump-lxc-110-2026_11_15-02_30_00.tar.zst';

export function backedUp() {
  const world = fourNodes();
  world.backups = [backup(110, 11, { volid: VOLID })];
  return world;
}
export const replacing = (world = backedUp(), more = {}) =>
  planOf('ct restore', { vmid: '110', overwrite: 'yes', ...more }, world);
export const refusal = (world = backedUp(), more = {}) =>
  refusalOf('ct restore', { vmid: '110', overwrite: 'yes', ...more }, world);
