// Says what each kind of site can do. The manual prints this table, and test/integration/chat/five-jobs.slow.test.ts runs it.
import { markdownTable } from './markdown-table.ts';

export interface SiteKind {
  readonly name: string;
  /** The type of the guests' storage, as storage.cfg names it. */
  readonly storage: 'zfspool' | 'lvmthin' | 'btrfs' | 'dir' | 'rbd' | 'nfs' | 'lvm';
  readonly replication: 'yes' | 'no second node' | 'needs ZFS' | 'not needed';
  readonly hasContainerSnapshots: boolean;
}

export const SITE_KINDS: readonly SiteKind[] = [
  { name: 'one host, LVM-thin', storage: 'lvmthin', replication: 'no second node', hasContainerSnapshots: true },
  { name: 'one host, btrfs', storage: 'btrfs', replication: 'no second node', hasContainerSnapshots: true },
  { name: 'cluster, ZFS', storage: 'zfspool', replication: 'yes', hasContainerSnapshots: true },
  { name: 'cluster, directory', storage: 'dir', replication: 'needs ZFS', hasContainerSnapshots: false },
  { name: 'cluster, Ceph RBD', storage: 'rbd', replication: 'not needed', hasContainerSnapshots: true },
  { name: 'cluster, NFS', storage: 'nfs', replication: 'not needed', hasContainerSnapshots: false },
  { name: 'cluster, shared LVM', storage: 'lvm', replication: 'not needed', hasContainerSnapshots: false },
];

export const GUEST_KINDS = ['container', 'VM'] as const;
export type FileSource = 'snapshot' | 'vzdump file' | 'Backup Server';

export function listFileSources(site: SiteKind, guest: (typeof GUEST_KINDS)[number]): readonly FileSource[] {
  if (guest === 'VM') return ['Backup Server'];
  const backups = ['vzdump file', 'Backup Server'] as const;
  return site.hasContainerSnapshots ? ['snapshot', ...backups] : backups;
}

export function fiveJobsTable(): string {
  const rows = GUEST_KINDS.flatMap((guest) =>
    SITE_KINDS.map((site) => {
      const quorum = site.replication === 'no second node' ? 'not needed' : 'yes';
      return [guest, site.name, 'yes', 'yes', site.replication, quorum, listFileSources(site, guest).join(', ')];
    }),
  );
  return markdownTable(['Guest', 'Site', 'Create', 'SSH', 'Replication', 'Quorum', 'A file comes back from'], rows);
}
