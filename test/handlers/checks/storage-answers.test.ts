import { test } from 'vitest';
import { storageAnswersCheck } from '../../../handlers/checks/storage-answers.ts';
import { all, disks, off, storage, unanswered, world } from '../../support/commands/scenario.ts';
import { expectFindings, NOTHING, type Row, refused } from './findings.ts';
import { addDisk, create, move, moveDisk, ROOT_DISK, replace, resizeDisk, restore } from './sample-changes.ts';

const inactive = (node: string) => storage('tank', { active: false }, node);
const onTank = { storage: 'tank' };
const add = addDisk(onTank);

const silent = (id: string, node = 'ovh1') => refused('unavailable', `Storage ${id} does not answer on ${node}`);
const KEYS = ['storage', 'ostemplate', 'rootfs', 'mp12', 'scsi0', 'sata1', 'virtio0', 'ide2', 'efidisk0', 'tpmstate0'];

// biome-ignore format: this is a table
test.each<Row>([
  ['lets a storage be used that answers', addDisk(), NOTHING, world({ haveStoragesJustFailed: false })],
  ...KEYS.map((key): Row => [`asks the storage of ${key} of a new guest`, create({ given: { [key]: 'tank:8' } }), silent('tank')]),
  ['asks none that another setting seems to name', create({ given: { hostname: 'tank', 'x-rootfs': 'tank', 'storage-x': 'tank' } }), NOTHING],
  ['asks the storage of the backup, on the node of the restore', restore({ node: 'ovh2' }), silent('backups', 'ovh2')],
  ['asks it for a restore in place too', replace({ node: 'ovh2' }), silent('backups', 'ovh2')],
  ['asks on the target of a move', move(), silent('local-zfs', 'ovh2')],
  ['asks nobody where HA chooses the target', move({ target: undefined }), NOTHING],
  ['asks the storage of a new disk', add, silent('tank')],
  ['asks the storage that a disk moves to', moveDisk({ volid: 'gone:disk' }), silent('tank')],
  ['asks the storage that a disk leaves', moveDisk({ storage: 'gone' }), silent('local-zfs')],
  ['asks the storage of the disk that grows', resizeDisk(), silent('tank'), disks(103, { mp0: ROOT_DISK, rootfs: 'tank:subvol-103-disk-0' })],
  ['leaves a storage that is known to be away to others', add, NOTHING, inactive('ovh1')],
  ['leaves a node that is off to others', add, NOTHING, off('ovh1')],
  ['does not ask a node that the plan does not use', create({ node: 'ovh2' }), NOTHING, unanswered('storages', 'ovh1')],
  ['refuses where the node does not answer', add, refused('unavailable', /^Not done: timeout/), unanswered('storages')],
])('the check storage-answers %s', (_name, changes, finds, ...given) =>
  expectFindings(
    storageAnswersCheck,
    changes,
    finds,
    all(storage('tank'), world({ haveStoragesJustFailed: true })),
    ...given,
  ),
);

test.each<Row>([
  ['asks nobody about a disk that the guest has yet to get', resizeDisk({ disk: 'mp5' }), NOTHING],
  ['asks nobody about a guest that is not listed', [resizeDisk({ vmid: 999 }), move({ vmid: 999 })], NOTHING],
])('the check storage-answers %s', (_name, changes, finds, ...given) =>
  expectFindings(storageAnswersCheck, changes, finds, world({ haveStoragesJustFailed: true }), ...given),
);
