import { expect, test } from 'vitest';
import { assertBackupIsOfGuest } from '../../../../handlers/guest/restore/archive.ts';
import { backup, GIB } from '../../../support/commands/fake-cluster-reader.ts';
import { orRefusal } from '../../../support/commands/outcomes.ts';
import { backedUp, NEWEST, refusal } from './sample-backups.ts';

test('ct restore refuses a backup that is gone, of a VM, of another container, encrypted, or too large', async () => {
  const gone = await refusal({ from: 'backups:backup/vzdump-lxc-103-gone.tar.zst' });
  expect(gone.why).toContain('ovh1 has no backup backups:backup/vzdump-lxc-103-gone.tar.zst');

  const none = backedUp();
  none.backups = [];
  expect((await refusal({}, none)).why).toContain('has no backup of CT 103 robotoff');

  const machine = backedUp();
  machine.backups = [backup(103, 5, { volid: 'backups:backup/vzdump-qemu-103-x.vma.zst' })];
  expect((await refusal({ from: 'backups:backup/vzdump-qemu-103-x.vma.zst' }, machine)).why).toContain('of a VM');

  const other = backedUp();
  other.archived = { [NEWEST]: { name: 'payroll', mac: 'BC:24:11:99:99:99' } };
  expect((await refusal({}, other)).why).toContain('is of another guest, payroll');

  const locked = backedUp();
  locked.broken = { backupGuest: 'missing key - manifest was created with key 64:d3' };
  expect((await refusal({}, locked)).why).toBe('The backup is encrypted, and storage backups does not have its key');
  locked.broken = { backupGuest: "wrong key - unable to verify signature since manifest's key 1e:f5 does not match" };
  expect((await refusal({}, locked)).next).toContain('Save a key that is there first');

  const large = backedUp();
  large.backups = [backup(103, 11, { volid: NEWEST, size: 400 * GIB })];
  expect((await refusal({}, large)).why).toContain(
    'The restore needs at least 400 GiB, and local-zfs of ovh1 has 412 GiB free',
  );
});

const LAST = 'last-backup bascule:r-1';

test.each([
  ['is not restored for a successor with the same name', LAST, 'b', /last backup of a destroyed guest/],
  ['is the guest’s own if that has its MAC address', LAST, 'a', /^taken$/],
  ['brings its guest back under a free number', LAST, undefined, /^taken$/],
  ['is stricter in that than another backup', 'nightly', 'b', /^taken$/],
])('the last backup before a destroy %s', async (_, notes, macNow, expected) => {
  const guest = { vmid: 103, type: 'lxc', name: 'wiki', mac: macNow } as never;
  const archived = { name: 'wiki', mac: 'a', setup: {} } as never;
  const check = () => assertBackupIsOfGuest(guest, macNow ? guest : undefined, archived, backup(103, 1, { notes }));
  expect((await orRefusal(check, ({ why }) => why)) ?? 'taken').toMatch(expected);
});
