import { test } from 'vitest';
import { openWithVmSources } from './vm-world.ts';

test('a new VM gives no access without an end where the site has not allowed that', async () => {
  const world = await openWithVmSources({ vm: { keysWithoutEnd: false } });
  await world.oscar.says('vm create builder');
  await world.oscar.reads('house.ssh.longest', 'keysWithoutEnd: true');
});
