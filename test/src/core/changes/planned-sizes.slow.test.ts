import { test } from 'vitest';
import { expectForbidden, openForbidding } from '../../../handlers/checks/quiet-world.ts';

test('a cap is not passed with one disk after the other', async () => {
  const world = await openForbidding('context.diskGiB > 100');
  await world.oscar.says('disk add 120 disk:60 path:/srv/a');
  await world.oscar.runsIt('add a disk to CT 120');
  await world.oscar.reads('Disk added');
  await expectForbidden(world, 'disk add 120 disk:60 path:/srv/b', 'ct resize 120 volume:rootfs disk:60G');
});
