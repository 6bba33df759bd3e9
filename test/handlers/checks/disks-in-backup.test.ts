import { test } from 'vitest';
import { disksInBackupCheck } from '../../../handlers/checks/disks-in-backup.ts';
import type { ArchivedDisk } from '../../../src/core/backups/backups.ts';
import { GIB } from '../../support/commands/fake-cluster-reader.ts';
import { disks, storage } from '../../support/commands/scenario.ts';
import { holds } from './backup-scenarios.ts';
import { expectFindings, NOTHING, type Row, refused, risk } from './findings.ts';
import { replace, restore } from './sample-changes.ts';

const description = 'CT 110 metabase as of today, restored for Alice by Bascule';

const disk = (parts: Partial<ArchivedDisk>) =>
  holds({ disks: [{ key: 'mp0', storage: 'local-zfs', size: GIB, held: true, rest: '', ...parts }] });
const bindMount = disk({ storage: undefined, held: false, size: 0 });
const onTank = restore({ given: { storage: 'tank' } });
const unsized = disk({ size: 0 });
const tank = (type: string) => storage('tank', { type });

// biome-ignore format: this is a table
test.each<Row>([
  ['says nothing of a whole backup', replace(), NOTHING],
  ['names a disk whose data is not in it', restore(), [risk('not-in-backup', 150, 'empty', 'mp0')], disk({ held: false })],
  ['refuses a backup with a bind mount', restore(), refused('no-privilege', 'bind mounts (mp0)'), bindMount],
  ['refuses a VM with a disk of its node', restore({ type: 'qemu' }), refused('no-privilege', 'disks of its node (mp0)'), bindMount],
  ['refuses to replace a guest that has one now', replace(), refused('no-privilege', '(mp1 /a)'), disks(110, { mp1: '/tank,mp=/a' })],
  ['makes a copy without it', restore({ given: { description, storage: 'tank' } }), [risk('bind-mounts', 150, 'mp0')], bindMount],
  ['refuses a disk without a size on LVM', onTank, refused('conflict', 'no size for mp0', 'tank (lvmthin)'), unsized],
  ['takes one with a size there', onTank, NOTHING, disk({ size: 1 })],
  ['goes by the storage that the disk itself is given', restore({ given: { storage: 'tank', mp0: 'local-zfs:0' } }), NOTHING, unsized],
  ['leaves the sizes of a VM to its archive', restore({ type: 'qemu', given: { storage: 'tank' } }), NOTHING, unsized],
])('the check disks-in-backup %s', (_name, changes, finds, ...given) =>
  expectFindings(disksInBackupCheck, changes, finds, tank('lvmthin'), ...given),
);

test.each<Row>(
  ['zfspool', 'btrfs', 'dir', 'nfs', 'cifs', 'glusterfs'].map(
    (type): Row => [`takes a disk without a size on ${type}`, onTank, NOTHING, unsized, tank(type)],
  ),
)('the check disks-in-backup %s', (_name, changes, finds, ...given) =>
  expectFindings(disksInBackupCheck, changes, finds, tank('lvmthin'), ...given),
);

const thick = (id: string, free?: number) => storage(id, { type: 'lvm', free: free && free * GIB });
const twoDisks = holds({
  disks: ['rootfs', 'mp0'].map((key) => ({ key, storage: 'san', size: 150 * GIB, held: true, rest: '' })),
});
const onSan = { storage: 'local-zfs', rootfs: 'san:150', mp0: 'san:150,mp=/data' };

// biome-ignore format: this is a table
test.each<Row>([
  ['refuses disks that do not fit beside the old ones', replace({ given: onSan }), refused('conflict', '300 GiB before Proxmox deletes the old', 'san', '200 GiB free')],
  ['refuses a new container that does not fit', restore({ given: { storage: 'san' } }), refused('conflict', '300 GiB at once')],
  ['takes disks that just fit', replace({ given: onSan }), NOTHING, thick('san', 300)],
  ['counts each storage by itself', replace({ given: { ...onSan, mp0: 'vg:150' } }), NOTHING, thick('vg', 150)],
  ['refuses if only the second storage is too small', replace({ given: { ...onSan, mp0: 'vg:150' } }), refused('conflict', '150 GiB', 'vg'), thick('vg', 149)],
  ['does not take unknown space for none', replace({ given: onSan }), NOTHING, thick('san')],
  ['lets a thin pool promise more', replace({ given: onSan }), NOTHING, storage('san', { type: 'lvmthin' })],
  ['leaves a VM alone, whose old disks are deleted first', replace({ type: 'qemu', given: { storage: 'san' } }), NOTHING],
])('on thick LVM, the check disks-in-backup %s', (_name, changes, finds, ...given) =>
  expectFindings(disksInBackupCheck, changes, finds, thick('san', 200), twoDisks, ...given),
);

test('the check disks-in-backup refuses a disk without a size that is itself given to LVM', () =>
  expectFindings(
    disksInBackupCheck,
    restore({ given: { storage: 'local-zfs', mp0: 'tank:0' } }),
    refused('conflict', 'tank (lvm)'),
    storage('tank', { type: 'lvm' }),
    holds({ disks: [{ key: 'mp0', storage: 'local-zfs', size: 0, held: true, rest: '' }] }),
  ));

test.each<Row>([
  ['does not judge a disk without a size where no storage is given', restore(), NOTHING],
  ['leaves a storage that is not listed to another check', restore({ given: { storage: 'gone' } }), NOTHING],
])('the check disks-in-backup %s', (_name, changes, finds, ...given) =>
  expectFindings(disksInBackupCheck, changes, finds, unsized, ...given),
);
