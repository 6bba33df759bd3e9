import { expect, test } from 'vitest';
import { StorageDriver } from '../../../../src/monitoring/systems/storage-driver.ts';
import { mounted, nodeWith } from '../storage-node.ts';

/** Inputs made from multipath-tools' print.c, lvs(8), pvesm(1), udev's database and the kernel's iSCSI and enclosure classes. */

const prints = (data: object) => `echo '${JSON.stringify(data)}'`;
const titles = (question: string, { facts }: { facts: unknown }) =>
  new StorageDriver('', {}).titles(6, { [`ssh:ovh1/${question}`]: facts });

test('the paths of all groups of a map are counted, not what multipathd calls its paths', async () => {
  const path_groups = [
    { paths: [{ dev: 'sdb', dm_st: 'active', chk_st: 'ready' }] },
    { paths: [{ dev: 'sdc', dm_st: 'failed', chk_st: 'i/o timeout' }] },
  ];
  const maps = [{ name: 'données 1', uuid: '36', paths: 1, queueing: '12 chk', path_groups }];
  const answer = await nodeWith({ multipathd: prints({ major_version: 0, maps }) })('multipath');
  expect(answer.facts.maps[0].name).toBe('données 1');
  expect(titles('multipath', answer)).toEqual(['warning: SAN paths DOWN: 1 of 2 on ovh1']);
});

test('a session is read without its password', async () => {
  const answer = await nodeWith({
    '/sys/class/iscsi_session/session3/targetname': 'iqn.san\n',
    '/sys/class/iscsi_session/session3/state': 'FAILED\n',
    '/sys/class/iscsi_session/session3/password': 'hunter2\n',
    '/sys/class/iscsi_connection/connection3:0/persistent_address': '10.20.1.9\n',
  })('iscsi');
  expect(answer.facts).toEqual({ sessions: [{ target: 'iqn.san', state: 'FAILED', portal: '10.20.1.9' }] });
});

test('of the volumes only thin pools are read, and an empty figure is not zero', async () => {
  const lv = [
    ['data', 'twi-aotz--', '96.20'],
    ['idle', 'twi---tz--', ''],
    ['full', 'twi-aotzM-', '100.00'],
    ['vm-100-disk-0', 'Vwi-aotz--', '99.00'],
  ].map(([lv_name, lv_attr, metadata_percent]) => ({
    vg_name: 'pve',
    lv_name,
    lv_attr,
    lv_size: '9',
    metadata_percent,
  }));
  const answer = await nodeWith({ vgs: prints({ report: [{ vg: [] }] }), lvs: prints({ report: [{ lv }] }) })('lvm');
  expect(answer.facts.thin[1]).toEqual({ group: 'pve', name: 'idle', size: 9, health: '-' });
  expect(titles('lvm', answer)).toEqual([
    'critical: Thin pool metadata nearly FULL: pve/data on ovh1',
    'critical: Thin pool STOPPED: pve/full on ovh1',
  ]);
});

test.each(['multipath', 'iscsi', 'lvm', 'shares', 'disks'])('%s is absent from a node without it', async (question) => {
  expect((await nodeWith({ '/proc/self/mountinfo': mounted('/', 'ext4') })(question)).state).toBe('absent');
});

test.each([
  ['exec sleep 30', 'hangs'],
  ['true', 'failed'],
  ['echo timeout; exit 1', 'failed'],
  [`echo '{"maps":[{"name":'`, 'failed'],
  [prints({ maps: [{ name: 'x' }], report: [{ groups: [] }] }), 'failed'],
])('a program that does "%s" gives no facts: %s', async (script, state) => {
  const ask = nodeWith({ multipathd: script, vgs: script, lvs: script }, state === 'hangs' ? { questionWait: 1 } : {});
  expect(await Promise.all(['multipath', 'lvm'].map(ask))).toMatchObject([{ state }, { state }]);
});

test('each mount has its state, its storages and the guests that use it now', async () => {
  const answer = await nodeWith({
    stat: `case "$5" in *nas) why='Stale file handle';; *win) why='Host is down';; '/srv/à la carte') exit 0;; esac
      echo "stat: cannot read file system information for '$5': $why" >&2; exit 1`,
    '/proc/self/mountinfo':
      mounted('/mnt/pve/nas', 'nfs', 'nas:/a', 'rw,soft') +
      mounted('/mnt/pve/win', 'cifs', '//files/a', 'rw,soft,username=hunter2') +
      mounted('/srv/à la carte'),
    '/etc/pve/storage.cfg': [
      'nfs: nas\n\tserver nas\n\texport /a\n',
      'nfs: away\n\tserver nas\n\texport /b\n\tnodes ovh2,ovh1\n',
      'nfs: off\n\tdisable\n\tserver nas\n',
      'nfs: theirs\n\tnodes ovh10\n',
      'dir: dumps\n\tpath /srv/à la carte/dumps\n',
      'dir: local\n\tpath /var/lib/vz\n',
    ].join('\n'),
    '/etc/pve/lxc/101.conf': 'rootfs: local:101/a.raw\nmp0: /srv/à la carte/x,mp=/x\n\n[old]\nrootfs: nas:101/a.raw\n',
    '/etc/pve/qemu-server/200.conf': 'scsi0: nas:200/a.qcow2\nide2: dumps:iso/a.iso,media=cdrom\nunused0: away:b\n',
  })('shares');
  expect(answer.facts.mounts).toMatchObject([
    { path: '/mnt/pve/away', state: 'unmounted', source: 'nas:/b', guests: [] },
    { path: '/mnt/pve/nas', state: 'stale', soft: true, storages: ['nas'], guests: [200] },
    { path: '/mnt/pve/win', state: 'failed', why: 'Host is down', soft: false },
    { path: '/srv/à la carte', state: 'ok', unguarded: ['dumps'], guests: [101] },
  ]);
  expect(JSON.stringify(answer)).not.toContain('hunter2');
  expect(titles('shares', answer)).toHaveLength(3);
});

test('a disk has the serial number of its label, and the bay of its enclosure or PCI slot', async () => {
  const answer = await nodeWith({
    '/sys/block/sdb/dev': '8:16\n',
    '/sys/block/sdb/sdb1/dev': '8:17\n',
    '/sys/block/sdb/device/enclosure_device:Slot 04': '',
    '/run/udev/data/b8:16':
      'S:disk/by-id/wwn-0x5000b\nS:disk/by-vdev/A4\nE:ID_SERIAL_SHORT=5000b\nE:ID_SCSI_SERIAL=ZC11\n',
    '/run/udev/data/b8:17': 'S:disk/by-partuuid/77-aa\n',
    '/sys/block/nvme0n1/device/address': '0000:5e:00.0\n',
    '/sys/bus/pci/slots/7/address': '0000:5e:00\n',
    '/sys/block/zd0/dev': '230:0\n',
  })('disks');
  expect(answer.facts.disks).toEqual([
    { ids: [], places: ['nvme0n1'], bay: 'PCI slot 7' },
    { ids: ['wwn-0x5000b', '77-aa'], places: ['sdb', 'A4'], serial: 'ZC11', bay: 'Slot 04' },
  ]);
});

test('a disk is asleep if smartctl leaves it alone, and an SSD is not asked', async () => {
  const answer = await nodeWith({
    '/sys/block/sda/queue/rotational': '1\n',
    '/sys/block/sdb/queue/rotational': '1\n',
    '/sys/block/sdc/queue/rotational': '0\n',
    smartctl: '[ "$*" = "-n standby,3 -i /dev/sda" ] || exit 3',
  })('asleep');
  expect(answer.facts).toEqual({ asleep: ['/dev/sdb'] });
});

test('the transaction group that a pool is writing out is read from the kernel', async () => {
  const txgs = (state: string) =>
    `txg      birth            state ndirty\n41       4728326234       C     24\n42       4728426234       ${state}     0\n43       4728526234       O     0\n`;
  const answer = await nodeWith({
    '/proc/spl/kstat/zfs/arcstats': 'hits 4 1\n',
    '/proc/spl/kstat/zfs/rpool/state': 'ONLINE\n',
    '/proc/spl/kstat/zfs/rpool/txgs': txgs('C'),
    '/proc/spl/kstat/zfs/tank/state': 'SUSPENDED\n',
    '/proc/spl/kstat/zfs/tank/txgs': txgs('S'),
  })('txgs');
  expect(answer.facts.pools).toEqual([
    { name: 'rpool', health: 'ONLINE' },
    { name: 'tank', health: 'SUSPENDED', syncing: 42 },
  ]);
});
