import { expect, test } from 'vitest';
import { GUEST_IN_CLUSTER } from '../guest-in-cluster.ts';
import {
  type Call,
  eachTestHasNode,
  everything,
  expectRefusal,
  failing,
  type Given,
  GONE,
  give,
  type Row,
  resultOf,
} from '../scenario.ts';

const DRIVE = 'ide2: local-zfs:vm-150-cloudinit,media=cdrom\n';
const CONFIG = 'nodes/ovh2/qemu-server/150.conf';
const listing = (...names: string[]): Given => ({
  datasets: names.map((name) => `rpool/${name}\tvolume\t1\t1\t-\t-\t1000\n`).join(''),
});
const zfs = ({ get = 'echo 4194304', destroy = 'echo "$@" >> $NODE/destroyed' }): Given => ({
  'tools/zfs': `case $1 in get) ${get} ;; destroy) ${destroy} ;; *) exec $NODE/zfs "$@" ;; esac`,
});
const [VERB, ARGS] = ['vm.cloudinit.remove', { vmid: 150, storage: 'local-zfs' }];
const REMOVE: Call = [VERB, ARGS];

const ON_THIN: Call = [VERB, { ...ARGS, storage: 'thin' }];
const THIN_DRIVE = 'thin:vm-150-cloudinit';
const onStorage = (section: string, volid = THIN_DRIVE, size = 4_194_304): Given => ({
  'machine/etc/pve/storage.cfg': `${section}\n`,
  [CONFIG]: `ide2: ${volid},media=cdrom\n`,
  listed: JSON.stringify([
    { volid: 'thin:vm-150-disk-0', size: 4_194_304 },
    { volid, size },
  ]),
  'tools/pvesh': 'case $1 in get) cat $NODE/listed ;; *) echo "$@" >> $NODE/destroyed ;; esac',
});

eachTestHasNode({
  ...GUEST_IN_CLUSTER,
  [CONFIG]: DRIVE,
  ...listing('backup/vm-150-cloudinit', 'data/vm-150-cloudinit', 'data/vm-150-disk-0'),
  ...zfs({}),
});

test('only the old drive is destroyed, and not by a dry run, a probe or a repeat', async () => {
  await resultOf(VERB, ARGS, 'dry-run');
  expect(await resultOf(VERB, ARGS, 'probe')).toMatchObject({ state: 'absent' });
  expect(await resultOf(...REMOVE)).toMatchObject({ changed: true });
  await give(listing('data/vm-150-disk-0'));
  expect(await resultOf(VERB, ARGS, 'probe')).toMatchObject({ state: 'already' });
  expect(await resultOf(...REMOVE)).toMatchObject({ changed: false });
  expect(everything()['destroyed']).toMatch(/^\d+ \d+ destroy -r rpool\/data\/vm-150-cloudinit\n$/);
});

test.each([
  ['lvmthin: thin', THIN_DRIVE],
  ['dir: thin', 'thin:150/vm-150-cloudinit.qcow2'],
])('on %s, Proxmox deletes the old drive', async (section, volid) => {
  await give(onStorage(section, volid));
  await resultOf(VERB, ON_THIN[1], 'dry-run');
  expect(await resultOf(...ON_THIN)).toMatchObject({ changed: true });
  expect(everything()['destroyed']).toMatch(
    new RegExp(`^\\d+ \\d+ delete /nodes/ovh1/storage/thin/content/${volid}\n$`),
  );
  await give({ listed: '[]' });
  expect(await resultOf(VERB, ON_THIN[1], 'probe')).toMatchObject({ state: 'already' });
});

test('the drive of a VM of this node is rehearsed, and goes once its config is set aside', async () => {
  const own = 'nodes/ovh1/qemu-server/150.conf';
  await give({ [CONFIG]: GONE, [own]: DRIVE });
  expect((await resultOf(VERB, ARGS, 'dry-run')).would).toHaveLength(1);
  await give({ [own]: GONE, [`${own}.kept-1`]: DRIVE });
  expect(await resultOf(...REMOVE)).toMatchObject({ changed: true });
});

// biome-ignore format: this is a table
test.each<Row>([
  ['a disk that only has the name stays', zfs({ get: 'echo 8589934592' }), REMOVE, 'forbidden: size of a cloud-init drive'],
  ['a file system of that name stays', zfs({ get: 'echo -' }), REMOVE, 'forbidden: size of a cloud-init drive'],
  ['a volume of unknown size stays', zfs({ get: failing('I/O error') }), REMOVE, 'unavailable: I/O error'],
  ['a volume that is attached as a disk stays', { [CONFIG]: 'scsi1: local-zfs:vm-150-cloudinit\n' }, REMOVE, 'forbidden: as its cloud-init drive'],
  ['a volume that only a snapshot names stays', { [CONFIG]: `cores: 1\n[old]\n${DRIVE}` }, REMOVE, 'forbidden: as its cloud-init drive'],
  ['the drive of a VM of this node stays', { [CONFIG]: GONE, 'nodes/ovh1/qemu-server/150.conf': DRIVE }, REMOVE, 'forbidden: no other node has VM 150'],
  ['so it does beside a kept config', { [CONFIG]: GONE, 'nodes/ovh1/qemu-server/150.conf': DRIVE, 'nodes/ovh1/qemu-server/150.conf.kept-1': DRIVE }, REMOVE, 'forbidden: no other node has VM 150'],
  ['the drive of a VM that still runs here stays', { 'vmpids/150.pid': '4711\n' }, REMOVE, 'conflict: it runs here'],
  ['a drive that a migration may have brought stays', { [CONFIG]: `${DRIVE}lock: migrate\n` }, REMOVE, 'conflict: locked (migrate)'],
  ['a drive that another guest uses stays', { 'nodes/ovh1/qemu-server/151.conf': DRIVE }, REMOVE, 'forbidden: guest 151 uses it'],
  ['nothing is deleted without quorum', { members: '{"nodename":"ovh1","cluster":{},"nodelist":{}}' }, REMOVE, 'conflict: no quorum'],
  ['nothing is deleted on a shared storage', onStorage('lvm: thin\n\tshared 1'), ON_THIN, 'forbidden: no local storage'],
  ['nor on one of a kind that is always shared', onStorage('nfs: thin\n\tserver a'), ON_THIN, 'forbidden: no local storage'],
  ['nor on one of another node', onStorage('lvmthin: thin\n\tnodes ovh2'), ON_THIN, 'forbidden: no local storage'],
  ['a disk on LVM that only has the name stays', onStorage('lvmthin: thin', THIN_DRIVE, 2 ** 33), ON_THIN, 'forbidden: size of a cloud-init drive'],
  ['a drive that ZFS keeps is not reported as deleted', zfs({ destroy: failing('dataset is busy') }), REMOVE, 'refused: dataset is busy'],
])('%s', (_name, given, call, refusal) => expectRefusal(call, refusal, given));

test('guest.lost reports the disks of finished snapshots, and not their cloud-init password', async () => {
  const disks = { scsi0: 'local-zfs:vm-150-disk-0,size=8G', vmstate: 'local-zfs:vm-150-state-v1' };
  const settings = `cipassword: secret\nscsi0: ${disks.scsi0}\nsnaptime: 1795000000\nvmstate: ${disks.vmstate}\n`;
  await give({ [CONFIG]: `${DRIVE}\n[PENDING]\n${DRIVE}\n[v1]\n${settings}\n[v2]\nsnapstate: prepare\n${settings}` });
  const { snapshots } = await resultOf('guest.lost', { vmid: 150, type: 'qemu', from: 'ovh2' });
  expect(snapshots).toEqual([{ name: 'v1', disks }]);
});
