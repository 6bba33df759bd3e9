import { expect, test } from 'vitest';
import { openForbidding } from '../../checks/quiet-world.ts';

test('disk remove tells the copied disk after a move from the newer one after the way back', async () => {
  const { alice, nina, oscar } = await openForbidding();
  await oscar.says('disk move 110 tank');
  await nina.clicks('Approve', 'move rootfs of CT 110');
  await oscar.reads('Disk moved');
  await alice.says('disk remove 110');
  expect(await alice.reads('unused disk local-zfs:', 'Copied to tank')).not.toMatch(/only copy|no copy/);
  await oscar.says('disk attach 110 instead:rootfs');
  await nina.clicks('Approve', 'in place of its rootfs');
  await oscar.reads('Disk attached');
  await alice.says('disk remove 110');
  await alice.reads('unused disk tank:', 'was in use until', 'only copy');
});
