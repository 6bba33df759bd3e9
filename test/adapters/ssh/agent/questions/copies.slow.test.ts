import { expect, test } from 'vitest';
import { diskCopyStatusOf } from '../../../../../src/core/systems/zfs-copies.ts';
import { StorageDriver } from '../../../../src/monitoring/systems/storage-driver.ts';
import { T0 } from '../../../../src/monitoring/timeline.ts';
import { mounted, nodeWith } from '../storage-node.ts';

/** Inputs made from zfs-list(8), the names that sanoid and syncoid give, and the configs of Proxmox. */

/** Name, guid and time, the oldest first. */
type Snapshots = readonly (readonly [string, number, number])[];

const hourly = (first: number, many: number, newest = T0): Snapshots =>
  Array.from({ length: many }, (_, n) => {
    const at = newest - (many - 1 - n) * 3600;
    const name = new Date(at * 1000).toISOString().slice(0, 19).replace('T', '_');
    return [`autosnap_${name}_hourly`, first * 1e10 + at, at];
  });

/** Prints the columns that are asked for, of the snapshots that are named or of all. */
const ZFS = `cd "$(dirname "$0")/../machine"
case "$*" in
  *filesystem*) cat datasets ;;
  *name,guid*) cut -f 1,2 snapshots ;;
  *) shift 6; printf '%s\\n' "$@" | awk -F '\\t' 'NR == FNR { named[$0]; next } $1 in named { print $1 "\\t" $3 }' - snapshots ;;
esac`;

function nodeOf(datasets: Record<string, Snapshots>, files: Record<string, string> = {}) {
  const all = Object.entries(datasets);
  return nodeWith(
    {
      zfs: ZFS,
      zpool: "printf 'rpool\\tONLINE\\ntank\\tDEGRADED\\n'",
      '/datasets': all.map(([name], n) => `${name}\t${n + 1}\t4096\n`).join(''),
      '/snapshots': all.flatMap(([name, own]) => own.map((one) => `${name}@${one.join('\t')}\n`)).join(''),
      '/etc/pve/storage.cfg':
        'zfspool: local-zfs\n\tpool rpool/data\n\nzfspool: tank\n\tpool tank\n\nrbd: ceph\n\tpool vms\n',
      ...files,
    },
    { programs: {} },
  )('copies');
}

const namesOf = ({ facts }: { facts: { datasets: { name: string }[] } }) => facts.datasets.map(({ name }) => name);

test('a guest is copied only if each of its data sets is, under whatever name, its bind mounts too', async () => {
  const source = await nodeOf(
    {
      'rpool/data/subvol-101-disk-0': hourly(1, 36),
      'tank/subvol-101-disk-0': hourly(2, 36),
      'tank/my images': hourly(3, 36),
    },
    {
      '/etc/pve/lxc/101.conf': `rootfs: local-zfs:subvol-101-disk-0,size=8G
mp0: tank:subvol-101-disk-0,mp=/srv
mp1: /tank/my images/products,mp=/images
mp2: /mnt/nas/a,mp=/nas
mp3: ceph:vm-101-disk-0,mp=/ceph
unused0: tank:subvol-101-disk-9

[before]
mp4: tank:subvol-101-disk-4,mp=/old
`,
      '/proc/self/mountinfo':
        mounted('/', 'zfs', 'rpool/ROOT/pve-1') +
        mounted('/tank/my images', 'zfs', 'tank/my\\040images') +
        mounted('/mnt/nas'),
    },
  );
  const lagging = { 'tank/a': hourly(1, 9, T0 - 20 * 3600), 'tank/subvol-101-disk-0': hourly(7, 9) };
  const says = async (more: Record<string, Snapshots>) => {
    const target = await nodeOf({ ...lagging, ...more });
    const driver = new StorageDriver('Copies', { 'ssh:ovh1/copies': source.facts, 'ssh:ovh3/copies': target.facts });
    return diskCopyStatusOf(driver.report?.copies?.guests[101]?.disks ?? [], T0)?.says;
  };
  expect(await says({})).toBe('no copy of mp0, mp1 (tank/my images); the rest: copy on ovh3 is 20 h old');
  expect(await says({ 'tank/b': hourly(2, 1), 'tank/c d': hourly(3, 5) })).toBe('copy on ovh3 is 20 h old');
});

test('only a cloud-init drive needs no copy, and not a disk whose storage or folder has that word in its name', async () => {
  const { facts } = await nodeOf(
    { 'tank/subvol-101-disk-0': hourly(1, 4), 'tank/cloudinit': hourly(2, 4), 'tank/vm-102-disk-0': hourly(3, 4) },
    {
      '/etc/pve/storage.cfg': 'zfspool: zfs-cloudinit\n\tpool tank\n',
      '/etc/pve/lxc/101.conf': 'rootfs: zfs-cloudinit:subvol-101-disk-0\nmp0: /tank/cloudinit,mp=/seed\n',
      '/etc/pve/qemu-server/102.conf': 'ide2: zfs-cloudinit:vm-102-cloudinit\nscsi0: zfs-cloudinit:vm-102-disk-0\n',
      '/proc/self/mountinfo': mounted('/tank/cloudinit', 'zfs', 'tank/cloudinit'),
    },
  );
  expect(facts.guests).toMatchObject([
    { vmid: 101, disks: [{ key: 'mp0' }, { key: 'rootfs' }] },
    { vmid: 102, disks: [{ key: 'scsi0' }] },
  ]);
});

test('the replicas of Proxmox are left out, and so is all of a guest that the node does not allow', async () => {
  const replicated: Snapshots = [...hourly(1, 4), ['__replicate_103-0_1798224000__', 5, T0]];
  const answer = await nodeOf(
    {
      'rpool/data/subvol-103-disk-0': replicated,
      'rpool/backup/subvol-103-disk-0': replicated,
      'rpool/data/subvol-300-disk-0': hourly(2, 4),
      'rpool/backup/vm-301-disk-0': hourly(3, 4),
      'tank/secret': hourly(4, 4),
    },
    {
      '/etc/pve/replication.cfg': 'local: 103-0\n\ttarget ovh1\n\tsource ovh2\n',
      '/etc/pve/lxc/300.conf': 'rootfs: local-zfs:subvol-300-disk-0\nmp0: /tank/secret,mp=/a\n',
      '/proc/self/mountinfo': mounted('/tank/secret', 'zfs', 'tank/secret'),
    },
  );
  expect(namesOf(answer)).toEqual(['rpool/backup/subvol-103-disk-0']);
  expect(answer.facts).toMatchObject({ guests: [], vmids: [[100, 199]] });
});

test('a suspended pool is named, a node without ZFS has nothing, and a list that fails is no empty one', async () => {
  expect((await nodeOf({}, { zpool: "printf 'pl\\tSUSPENDED\\nrpool\\tONLINE\\n'" })).facts.suspended).toEqual(['pl']);
  const exported = { zpool: "printf 'rpool\\tONLINE\\n'", '/etc/pve/lxc/103.conf': 'rootfs: tank:subvol-103-disk-0\n' };
  expect((await nodeOf({}, exported)).facts.suspended).toEqual(['tank']);
  expect((await nodeOf({}, { zpool: 'true' })).state).toBe('absent');
  expect((await nodeOf({}, { zfs: 'echo I/O error >&2; exit 1' })).state).toBe('failed');
});

test('100,000 snapshots give a small answer', async () => {
  const vmids = Array.from({ length: 100 }, (_, n) => 100 + n);
  const answer = await nodeOf(
    Object.fromEntries(vmids.map((vmid) => [`tank/vm-${vmid}-disk-0`, hourly(vmid, 1000)])),
    Object.fromEntries(vmids.map((vmid) => [`/etc/pve/qemu-server/${vmid}.conf`, `scsi0: tank:vm-${vmid}-disk-0\n`])),
  );
  expect(namesOf(answer)).toHaveLength(100);
  expect(JSON.stringify(answer).length).toBeLessThan(150_000);
});
