import type { CopiedDisk, DiskCopy } from '../../../../src/core/systems/zfs-copies.ts';
import { type FakeWorld, fourNodes } from '../../../support/commands/fake-cluster-reader.ts';
import { alertsWith, sentDisk } from '../../../support/commands/fake-copies.ts';
import { around } from '../../../support/commands/scenario.ts';

export function sent(copy: Partial<DiskCopy> = {}, more: Partial<CopiedDisk> = {}): CopiedDisk {
  const disk = sentDisk(103, 'vault');
  return { ...disk, copies: disk.copies.map((one) => ({ ...one, ...copy })), ...more };
}
export const unsent = (more: Partial<CopiedDisk> = {}) => sent({}, { key: 'mp0', copies: [], ...more });
export const seen = (...disks: CopiedDisk[]) =>
  around({ alerts: alertsWith({ 103: { node: 'ovh1', disks }, 110: { node: 'ovh1', disks: [] } }) });
export const unsearched = around({ alerts: undefined });

export const onZfs = (): FakeWorld => {
  const four = fourNodes();
  four.guests = four.guests.map((guest) => ({
    ...guest,
    volumes: [{ key: 'rootfs', storage: 'local-zfs', volid: `local-zfs:subvol-${guest.vmid}-disk-0`, replicate: true }],
  }));
  return four;
};
export const ha = (vmid: number) => ({ sid: `ct:${vmid}`, node: 'ovh2', state: 'started', requested: 'started' });
