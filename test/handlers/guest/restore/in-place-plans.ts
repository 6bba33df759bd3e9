import { planOf, refusalOf } from '../../../support/commands/call-command.ts';
import { backup, fourNodes } from '../../../support/commands/fake-cluster-reader.ts';
import { inContext } from '../../../support/commands/scenario.ts';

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

/** Every number that no guest has is that of a destroyed container of ovh1. */
export const withDestroyedGuests = inContext(({ reader }) => {
  const findDestroyedGuest = async (vmid: string) => ({
    ...(await reader.findGuest('110')),
    vmid: Number(vmid),
    name: `gone-${vmid}`,
  });
  return { reader: { ...reader, findDestroyedGuest } };
});
