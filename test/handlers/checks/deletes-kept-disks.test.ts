import { test } from 'vitest';
import { deletesKeptDisksCheck } from '../../../handlers/checks/deletes-kept-disks.ts';
import { all, answering, around, disks, guest } from '../../support/commands/scenario.ts';
import { keeping, OLD_DISK, setAside } from '../../support/commands/set-aside.ts';
import { expectFindings, NOTHING, note, type Row, risk } from './findings.ts';
import { destroy, ROOT_DISK, removeDisk, replace, UNUSED_DISK } from './sample-changes.ts';

const kept = (parts = {}, unsaved: string[] = []) =>
  all(
    around({ kept: keeping([setAside(parts)], 0, { since: 5, unsaved }) }),
    answering({ disksOf: async () => [OLD_DISK, ROOT_DISK] }),
  );
const rescanned = disks(103, { rootfs: ROOT_DISK, unused0: UNUSED_DISK, unused1: OLD_DISK });
const DELETED = [risk('deletes-lost-changes', 103, 'This deletes', OLD_DISK)];

// biome-ignore format: this is a table
test.each<Row>([
  ['a destroy names the old disk that a rescan has taken in', destroy(), DELETED, kept(), rescanned],
  ['and calls one that no backup holds the only copy', destroy(), [risk('no-known-copy', 103, OLD_DISK, 'is the only copy')], kept({}, [OLD_DISK]), rescanned],
  ['so does the overwrite of a container', replace({ vmid: 103 }), DELETED, kept(), rescanned],
  ['the overwrite of a VM names it as staying', replace({ vmid: 103 }), [note(OLD_DISK, 'stays')], kept(), rescanned, guest(103, { type: 'qemu' })],
  ['the destroy of a VM deletes it', destroy(), DELETED, kept({ type: 'qemu' }), rescanned, guest(103, { type: 'qemu' })],
  ['the removal of that disk names it', removeDisk({ disk: 'unused1', volid: OLD_DISK }), DELETED, kept(), rescanned],
  ['the removal of another unused disk does not', removeDisk(), NOTHING, kept(), rescanned],
  ['a disk that the config does not name is not deleted', destroy(), NOTHING, kept()],
  ['a present disk that has the name of an old one is not the old one', destroy(), NOTHING, kept({ volumes: [ROOT_DISK] }), rescanned],
  ['the record of another cluster does not count', destroy(), NOTHING, kept({ cluster: 'other' }), rescanned],
  ['nor that of another guest', destroy(), NOTHING, kept({ vmid: 110 }), rescanned],
])('%s', (_, ...row) => expectFindings(deletesKeptDisksCheck, ...row));
