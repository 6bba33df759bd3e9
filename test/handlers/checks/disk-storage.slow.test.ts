import { expect, test } from 'vitest';
import { openForbidding } from './quiet-world.ts';

test('one operator cannot end a failover with a disk, and still adds such a disk where there is no failover', async () => {
  const world = await openForbidding();
  await world.oscar.says('disk add 103 disk:5 path:/srv/cache replicate:no');
  await world.oscar.seesRequest('add a disk to CT 103', 'not replicated');
  expect(world.writes()).toEqual([]);
  await world.oscar.says('disk add 120 disk:5 path:/srv/cache replicate:no');
  await world.oscar.runsIt('add a disk to CT 120');
  await world.oscar.reads('Disk added: CT 120');
});
