import { expect, test } from 'vitest';
import { judgeGuestlessDisks } from '../../../../src/core/old-disks/guestless.ts';

const volid = 'tank:subvol-103-disk-1';

test.each<[string, number[], number | undefined, boolean, string]>([
  ['a destroy after its last backup', [5], 9, false, 'leftover'],
  ['a destroy of a guest without backups', [], 9, false, 'leftover'],
  ['a backup after the destroy', [12], 9, false, 'maybe-newer'],
  ['no destroy', [5], undefined, false, 'maybe-newer'],
  ['a backup that leaves it out', [5], undefined, true, 'only-copy'],
  ['no backup', [], undefined, false, 'only-copy'],
])('a disk without a guest is judged by %s', async (_, times, destroyedAt, notBackedUp, kind) => {
  const reader = {
    backups: async () => ({ found: times.map((at) => ({ at, volid: 'b' })), unread: [] }) as never,
    backupGuest: async () => ({ setup: { volumes: [{ volid, notBackedUp }] } }) as never,
  };
  const [disk] = await judgeGuestlessDisks({ vmid: 103, node: 'ovh2' }, [volid], destroyedAt, reader);
  expect(disk?.holds.kind).toBe(kind);
});
