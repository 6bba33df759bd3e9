import { chownSync, statSync } from 'node:fs';
import { expect, test } from 'vitest';
import {
  allowing,
  type Call,
  CT,
  CT_CONFIG,
  eachTestHasNode,
  expectRefusal,
  failing,
  type Given,
  give,
  instead,
  link,
  node,
  type Row,
  resultOf,
  STOPPED,
  withMode,
} from '../scenario.ts';

/** Bind mounts, which are folders of the node, and volumes that are not on ZFS. */

const [uid, gid] = [process.getuid!(), process.getgid!()];
const OWN_IDS = `lxc.idmap: u 0 ${uid} 1\nlxc.idmap: g 0 ${gid} 1\n`;
/** The node's folder may be below /dev/shm, and without the second slash that would name a device. */
const binding = (source = 'share', options = '', ids = OWN_IDS): Given => ({
  [CT]: `${CT_CONFIG}mp0: /$NODE/data/${source},mp=/srv${options}\n${ids}`,
});

/** The kernel's table of mounts, with the data set at the folder `data`. */
function mounted({ access = 'rw', root = '/', device = '', more = '' } = {}): Given {
  const path = 'machine/proc/self/mountinfo';
  return {
    [path]: () => {
      const { dev } = statSync(node.folder);
      const numbers = device || `${(dev >> 8) & 0xfff}:${(dev & 0xff) | ((dev >>> 12) & 0xfff00)}`;
      return give({ [path]: `90 25 ${numbers} ${root} $NODE/data ${access} - zfs tank/photos rw\n${more}` });
    },
  };
}

const PHOTOS = 'tank/photos\tfilesystem\t1\t1\tyes\t$NODE/data\t1000000000\n';
const SNAPSHOT = 'data/.zfs/snapshot/s1/share';

eachTestHasNode(
  {
    ...allowing({ binds: ['tank/photos'] }),
    ...binding(),
    ...mounted(),
    ...STOPPED,
    datasets: PHOTOS,
    snapshots: 'tank/photos@s1\t1795000000\t1\t1\t7\t0\n',
    'data/share/album/cat.jpg': 'now',
    [`${SNAPSHOT}/album/cat.jpg`]: 'old',
  },
  { weighEntries: 2 },
);

const [vmid, path] = [103, '/srv/album/cat.jpg'];
const SHOW: Call = ['file.show', { vmid, path, from: 'live' }];
const restore = (more = {}): Call => [
  'file.restore',
  { vmid, run: 'run-1', path, from: 's1', overwrite: true, stamp: '20261121T003152Z', ...more },
];

test('a file in a bind mount is shown, and would be restored, where root lists its data set', async () => {
  expect(await resultOf(...SHOW)).toMatchObject({ text: 'now' });
  expect((await resultOf('file.restore', restore()[1], 'dry-run')).would).not.toEqual([]);
});

// biome-ignore format: this is a table
test.each<Row>([
  ['no data set is read that root has not listed', allowing({}), SHOW, 'forbidden: does not allow its data set tank/photos'],
  ['the parent of a data set in the list does not open it', allowing({ binds: ['tank'] }), restore(), 'forbidden: does not allow its data set tank/photos'],
  ['a source that is a link is not followed', { ...binding('planted'), 'data/planted': link('share') }, SHOW, 'refused: goes through a symbolic link'],
  ['a source in .zfs is not read', binding('.zfs/snapshot/s1/share'), SHOW, 'refused: lies in .zfs'],
  ['a source that is gone is not taken for a missing file', binding('gone'), SHOW, 'unavailable: cannot be opened'],
  ['another file system in the place of the data set is not read', mounted({ device: '4095:1' }), SHOW, 'changed: tank/photos is not at'],
  ['a data set of which the node has only a part is not read', mounted({ root: '/part' }), SHOW, 'unavailable: is not mounted as a whole'],
  ['no bind mount is packed for another node', {}, ['file.pack', { vmid, path, from: 's1' }], 'refused: is in a bind mount'],
  ['a whole bind mount is not restored', {}, restore({ path: '/srv' }), 'refused: a whole bind mount'],
  ['nothing is restored into a bind mount that the container may only read', binding('share', ',ro=1'), restore(), 'refused: /srv of CT 103 is mounted read-only'],
  ['nothing is restored into a data set that the node may only read', mounted({ access: 'ro' }), restore(), 'refused: is mounted read-only on the node'],
  ['nothing is restored into a mount with an id map of its own', binding('share', ',idmap=passthrough'), restore(), 'refused: has an id map of its own'],
  ['nothing is restored into a folder in which the container may not write', binding('share', '', ''), restore(), 'refused: so root of CT 103 may not write in it'],
])('%s', (_name, given, call, refusal) => expectRefusal(call, refusal, given));

test('the folder beneath a data set that is not mounted is not read', () =>
  expectRefusal(SHOW, 'unavailable: tank/photos/album is not mounted on this node', {
    datasets: `${PHOTOS}tank/photos/album\tfilesystem\t1\t1\tno\t$NODE/data/share/album\t1\n`,
    ...instead('zfs', 'canmount', 'echo on'),
  }));

test('a data set below the source, which the container does not get, is not read', () =>
  expectRefusal(
    SHOW,
    'unavailable: does not bring into CT 103',
    mounted({ more: '91 90 0:99 / $NODE/data/share/album rw - zfs tank/album rw\n' }),
  ));

test('no file of the node becomes the container’s by a restore', () =>
  expectRefusal(restore(), 'refused: has an owner or group of the node', {
    ...binding('share', '', ''),
    'data/share/album': withMode(0o777, () => {}),
  }));

test('no folder is restored whose owners cannot all be checked', () =>
  expectRefusal(restore({ path: '/srv/album' }), 'refused: too large to check who owns all in it', {
    [`${SNAPSHOT}/album/dog.jpg`]: '',
    [`${SNAPSHOT}/album/eel.jpg`]: '',
  }));

const SUBVOLUME = 'btrfs/images/103/subvol-103-disk-0.subvol';
const ROOTFS = 'rootfs: fast:103/subvol-103-disk-0.subvol\n';
const ON_BTRFS: Given = {
  'machine/etc/pve/storage.cfg': 'btrfs: fast\n\tpath $NODE/btrfs\n',
  [CT]: `${ROOTFS}[s1]\n${ROOTFS}snaptime: 1795000000\n`,
  [`${SUBVOLUME}${path}`]: 'now',
  [`${SUBVOLUME}@s1${path}`]: 'old',
};

test.runIf(uid === 0)('no owner above 65535 is lost by a restore into a privileged container', async () => {
  await give(ON_BTRFS);
  chownSync(`${node.folder}/${SUBVOLUME}@s1${path}`, 65_536, 0);
  await expectRefusal(restore(), 'refused: has an owner or group above 65535');
});

const ON_CEPH: Given = {
  'machine/etc/pve/storage.cfg': 'rbd: ceph\n\tpool vms\n',
  [CT]: 'rootfs: ceph:vm-103-disk-0\n[s1]\nrootfs: ceph:vm-103-disk-0\nsnaptime: 1795000000\n',
};
const FROM_S1: Call = ['file.show', { vmid, path, from: 's1' }];

// biome-ignore format: this is a table
test.each<Row>([
  ['nothing is restored onto the device of a stopped container', ON_CEPH, restore(), 'conflict: CT 103 is stopped'],
  ['a Ceph that cannot be asked is not taken for a deleted snapshot', { ...ON_CEPH, 'tools/rbd': failing('timed out', 110) }, FROM_S1, 'unavailable: rbd said: timed out'],
  ['a snapshot that Ceph no longer has is told as deleted', { ...ON_CEPH, 'tools/rbd': failing('no such image', 2) }, FROM_S1, 'changed: the snapshot s1 was deleted meanwhile'],
])('%s', (_name, given, call, refusal) => expectRefusal(call, refusal, given));
