import type { Simulator } from '../../../adapters/simulator/index.ts';

/** What the test and the bench of the five jobs need in a demo world that has a past and a Backup Server. */

export const PHOTOS = { name: 'photos', source: '/tank/photos', path: '/srv/photos', readOnly: false, shared: false };

export const FILE = '/etc/nginx/nginx.conf';

/** What `from:` takes for CT 103 on ovh2, once `addFileSources` has run. */
export const FILE_SOURCES = {
  snapshot: 'yesterdays',
  replica: 'ovh3:manual-by-admin',
  server: 'pbs:backup/ct/103/2026-01-11T01:00:00Z',
  vzdump: 'backups:backup/vzdump-lxc-103-2026_01_12-02_00_00.tar.zst',
} as const;

export function addFileSources({ disks, world }: Simulator): void {
  const guest = world.guest(103)!;
  if (!disks.on('ovh3', 103)[0]?.snapshot('manual-by-admin')) throw new Error('the replica lacks its snapshot');
  // Under its old name, only the replica has it now.
  guest.onDisk = guest.onDisk?.map((one) =>
    one.name === 'manual-by-admin' ? { ...one, name: FILE_SOURCES.snapshot } : one,
  );
  const backup = { vmid: 103, content: 'backup', size: 4096, used: 4096, ctime: 1_768_179_600 } as const;
  world.volumes.push(
    { ...backup, volid: FILE_SOURCES.server, storage: 'pbs', format: 'pbs-ct' },
    { ...backup, volid: FILE_SOURCES.vzdump, storage: 'backups', format: 'tar.zst' },
  );
}
