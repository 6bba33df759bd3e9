import { test } from 'vitest';
import { firstCopyCheck } from '../../../handlers/checks/first-copy.ts';
import { GIB } from '../../support/commands/fake-cluster-reader.ts';
import { all, disks, guest, storage, unanswered, world } from '../../support/commands/scenario.ts';
import { expectFindings, NOTHING, type Row, refused, risk } from './findings.ts';
import { create, replication } from './sample-changes.ts';

const addFor = (vmid: number) => replication({ how: 'add', vmid, job: `${vmid}-1`, target: 'ovh2' });
const add = addFor(103);
const free = (bytes?: number) => storage('local-zfs', { free: bytes }, 'ovh2');
const ROOT = 'local-zfs:subvol-103-disk-0';
const BASE = 'local-zfs:basevol-900-disk-0';
const clone = disks(103, { rootfs: `${BASE}/subvol-103-disk-0,size=8G` });
const withSecond = (mp0: string) => disks(103, { rootfs: `${ROOT},size=8G`, mp0 });
const mayNotFit = (size: string) => [risk('copy-may-not-fit', null, `hold ${size}`, 'local-zfs of ovh2')];

function listed(volid: string, ...nodes: string[]) {
  const volume = { volid, content: 'rootdir', size: GIB, at: 0, protected: false };
  return world({ contents: Object.fromEntries(nodes.map((node) => [`${node}/local-zfs`, [volume]])) });
}

// biome-ignore format: this is a table
test.each<Row>([
  ['takes a target with room for the whole disk', add, NOTHING],
  ['warns where the disk is larger than the room', add, mayNotFit('8 GiB'), free(8 * GIB - 1)],
  ['only warns while its data just fit', add, mayNotFit('8 GiB'), free(2 * GIB)],
  ['refuses where its data do not fit', add, refused('conflict', 'need 2 GiB', 'free space on ovh2'), free(2 * GIB - 1)],
  ['does not know the data of a stopped guest', add, mayNotFit('8 GiB'), free(1), guest(103, { status: 'stopped' })],
  ['adds up the disks of a guest', add, mayNotFit('9 GiB'), withSecond('local-zfs:subvol-103-disk-1,size=1G')],
  ['leaves out a disk that is not replicated', add, NOTHING, withSecond('local-zfs:subvol-103-disk-1,size=1G,replicate=0')],
  ['adds up the guests of a plan', [add, addFor(150)], mayNotFit('9 GiB'), disks(150, { rootfs: 'local-zfs:subvol-150-disk-0,size=1G' })],
  ['counts a guest that is yet to be made', [create({ given: { rootfs: 'local-zfs:9' } }), addFor(150)], mayNotFit('9 GiB')],
  ['needs no more room for a copy that is renewed', add, NOTHING, free(1), listed(ROOT, 'ovh2')],
  ['says when the room is unknown', add, [risk('room-unknown', null, 'ovh2')], free(undefined)],
  ['says when a size is unknown', add, [risk('size-unknown', null, 'mp0')], withSecond('local-zfs:subvol-103-disk-1,size=0')],
  ['takes a linked clone whose template is on the target', add, NOTHING, clone, listed(BASE, 'ovh1', 'ovh2')],
  ['refuses one whose template is not', add, refused('conflict', 'linked clone', 'basevol-900-disk-0', 'replication add', '900', 'ovh2'), clone, listed(BASE, 'ovh1')],
  ['warns where the token sees the template nowhere', add, [risk('linked-clone', null, 'not seen on ovh2')], clone],
  ['does not take an unread storage for an empty one', add, refused('unavailable', 'timeout'), unanswered('contents')],
])('the check first-copy %s', (_name, changes, finds, ...given) =>
  expectFindings(
    firstCopyCheck,
    changes,
    finds,
    all(disks(103, { rootfs: `${ROOT},size=8G` }), guest(103, { status: 'running', disk: 2 * GIB }), free(8 * GIB)),
    ...given,
  ),
);
