import type { AlertReader } from '../../../src/core/alerts/incident.ts';
import type { CopiedDisk, DiskCopy, ZfsCopyReport } from '../../../src/core/systems/zfs-copies.ts';
import { noAlerts } from './call-command.ts';
import { NOW } from './fake-cluster-reader.ts';

/** A root disk of which syncoid has sent a copy an hour ago. */
export const sentDisk = (vmid: number, host: string): CopiedDisk => ({
  key: 'rootfs',
  source: `local-zfs:subvol-${vmid}-disk-0`,
  dataset: `rpool/data/subvol-${vmid}-disk-0`,
  copies: [{ host, dataset: `rpool/copies/ct ${vmid}`, at: NOW / 1000 - 3600, until: NOW / 1000 + 7200 }],
});

/** Monitoring has read every node, and the machine `vault` outside the cluster. */
export function alertsWith(guests: ZfsCopyReport['guests']): AlertReader {
  const copies = { guests, only: {}, unread: [], outside: { vault: '192.0.2.9' } };
  const report = { system: 'copies', title: 'Copies', state: 'OK', seenAt: NOW / 1000, troubles: [], copies } as const;
  return { ...noAlerts, systems: async () => [report] };
}

/** The host virt1 sends the root disk of this guest to `host`, where a config of the same number names the copy. */
export function standbyReport(vmid: number, host: string, more: Partial<DiskCopy> = {}): ZfsCopyReport {
  const disk = sentDisk(vmid, host);
  const usedBy = [{ vmid, key: disk.key, source: disk.source }];
  const copies = disk.copies.map((copy) => ({ ...copy, dataset: `rpool/data/subvol-${vmid}-disk-0`, usedBy, ...more }));
  return {
    guests: { [vmid]: { node: 'virt1', disks: [{ ...disk, copies }] } },
    only: {},
    unread: [],
    outside: { [host]: '192.0.2.9' },
  };
}
