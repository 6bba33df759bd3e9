// The kinds of alerts about what the guests depend on. The figures are the defaults of src/monitoring/systems.
import type { KindDescriptions } from './description.ts';

const HAS_ROOM = 'It is below 87 %.';
const WORKS = 'It works again.';
const CEPH_IS_OK = 'Ceph no longer reports it.';

export const STORAGE = {
  'storage-full': [
    [
      'A storage or pool is 90 % full (`watch.storageFull`). This is an error at 95 % and critical at 99 %.',
      ['warning', 'critical'],
      HAS_ROOM,
    ],
    [
      'It grows steadily and will be full within 3 h to 7 days, depending on how long it has grown.',
      ['warning', 'error'],
      'The growth stops.',
    ],
  ],
  'disk-full': [
    [
      'A guest’s disk or a node’s root disk is 90 % full (`watch.diskFull`). This is an error at 98 % and critical at 99.5 %.',
      ['warning', 'critical'],
      HAS_ROOM,
    ],
    [
      'It grows steadily and will be full within 3 h to 7 days, depending on how long it has grown.',
      ['warning', 'error'],
      'The growth stops.',
    ],
  ],
  'storage-offline': [
    ['A storage, a Backup Server or a datastore is not available.', ['warning', 'error'], WORKS],
    ['Thick LVM is not available under a running guest.', 'critical', WORKS],
    ['A datastore has been in maintenance mode for a day.', 'warning', WORKS],
  ],
  'storage-on-root-disk': [
    [
      'A folder for backups had a disk of its own, and now lies on the root disk, as when a USB disk is not mounted.',
      'warning',
      'It has its own disk again, or is disabled or removed.',
    ],
  ],
  'share-trouble': [
    [
      'An NFS or CIFS mount fails two checks, or is not mounted for 3 min (SSH). This is critical if running guests use it.',
      ['warning', 'critical'],
      WORKS,
    ],
    ['A running guest’s disk file on it refuses writes (SSH).', 'critical', WORKS],
  ],
  'zfs-degraded': [
    ['A pool is suspended or unusable, or data is damaged.', 'critical', 'The pool is healthy.'],
    ['A data disk has failed.', 'error', 'The pool is healthy.'],
    ['A disk is offline, a spare is in use, or a log, cache or spare disk failed.', 'warning', 'The pool is healthy.'],
  ],
  'drive-trouble': [
    ['A drive fails its SMART health check, which is read daily.', 'critical', 'It passes.'],
    ['SMART warns of its temperature.', 'warning', 'It has cooled down.'],
    ['It has pending sectors.', 'error', 'It has none.'],
    [
      'Its reallocated sectors or media errors increase, or number 10 or more at the first reading.',
      ['warning', 'error'],
      'After 30 days without new ones.',
    ],
    ['ZFS counts errors on it.', ['warning', 'error'], 'The errors are cleared.'],
    ['An SSD has 10 % (`watch.driveWorn`) or 60 days of its life left.', ['warning', 'error'], 'It is replaced.'],
    ['A ZFS pool has been writing one transaction group for 5 min (SSH).', 'critical', 'The write completes.'],
    [
      'A ZFS command [hangs](what-is-checked.md#reads-that-hang) for 10 min, or for 3 min with the node account.',
      ['warning', 'error'],
      'The hang is over.',
    ],
    [
      'IO pressure is 30 % (`watch.ioStall`) for 15 min, with no backup, restore, migration or scrub running.',
      'warning',
      'It is below half of that for 5 min.',
    ],
  ],
  'ceph-health': [
    ['Data is unavailable or may be lost, or Ceph does not answer for 1 min.', 'critical', CEPH_IS_OK],
    ['Ceph is nearly full or has damaged copies, or requests are slow for 2 min.', ['warning', 'error'], CEPH_IS_OK],
    ['An OSD, monitor or manager is down for 5 min (15 min if its node is down).', 'warning', 'It is up or removed.'],
    ['Another health check that is not muted in Ceph fails for 15 min.', ['warning', 'error'], CEPH_IS_OK],
    ['A flag such as `noout` is set for 25 h while no OSD is down.', 'warning', 'The flag is unset.'],
  ],
  'san-trouble': [
    ['A volume has no path left (SSH), or a thin pool has stopped.', 'critical', WORKS],
    ['A path, an iSCSI session or a volume is missing for 5 min (SSH).', 'warning', WORKS],
    ['A webhook of Proxmox VE 9.3 reports lost paths.', ['warning', 'critical'], WORKS],
    ['A volume group is missing a disk (SSH).', 'error', WORKS],
    [
      'A thin pool’s metadata is 80 % full (critical at 95 %). For data, this applies only to pools that are no storage.',
      ['warning', 'critical'],
      'It has room.',
    ],
    ['Containers ran on a storage that took no writes.', 'error', 'Each has restarted or stopped.'],
    ['A container’s disk is mounted read-only against its config (SSH).', 'error', 'It is writable.'],
    ['A shared volume group is 80 % full (SSH).', 'warning', 'It has room.'],
  ],
  'storage-ok': { ends: ['storage-full', 'storage-offline', 'storage-on-root-disk'] },
  'disk-ok': { ends: ['disk-full'] },
  'share-ok': { ends: ['share-trouble'] },
  'zfs-ok': { ends: ['zfs-degraded'] },
  'drive-ok': { ends: ['drive-trouble'] },
  'ceph-ok': { ends: ['ceph-health'] },
  'san-ok': { ends: ['san-trouble'] },
} satisfies KindDescriptions;

export const NETWORK = {
  'network-trouble': [
    ['A bond or the link between two `sites` is down for 1 min (SSH).', 'critical', WORKS],
    ['An address on a storage network (MTU above 1500) is unreachable for 2 min (SSH).', 'critical', WORKS],
    ['An address in `systems.mustAnswer` is unreachable for 2 min (SSH).', ['warning', 'error'], WORKS],
    ['A bond member is down or on standby, LACP fails, or jumbo frames are lost, for 5 min (SSH).', 'warning', WORKS],
    ['Corosync latency is above 10 ms for 10 min (SSH).', 'warning', 'It is lower.'],
  ],
  'vpn-trouble': [
    ['WireGuard or OpenVPN has cut nodes off from each other for 5 min (SSH).', 'critical', WORKS],
    ['One tunnel is down for 5 min while others still connect the nodes (SSH).', 'warning', WORKS],
    [
      'A tunnel has stopped, or a peer that a node dials or routes to is unreachable, for 5 min (SSH).',
      ['warning', 'error'],
      WORKS,
    ],
  ],
  'kubernetes-trouble': [
    ['etcd is down for 2 min, or a volume is stuck on a node that is not ready for 10 min.', 'critical', WORKS],
    ['The API is unreachable or not ready for 5 min.', 'error', WORKS],
    ['A node is not ready or lacks resources, or the token is refused, for 15 min.', 'warning', WORKS],
    ['Pods are pending, restarting or not ready for 15 min.', ['warning', 'error'], 'One is ready and none fails.'],
    ['The certificate of the API or its CA expires within 14 days.', ['warning', 'error'], 'It is renewed.'],
    ['There is no new etcd snapshot for 2 days.', 'warning', 'There is a new one.'],
  ],
  'network-ok': { ends: ['network-trouble'] },
  'vpn-ok': { ends: ['vpn-trouble'] },
  'kubernetes-ok': { ends: ['kubernetes-trouble'] },
} satisfies KindDescriptions;
