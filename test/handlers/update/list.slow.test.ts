import { expect, test } from 'vitest';
import { openNodes, packages } from '../node/maintenance-world.ts';

test('a node that is not reached, or whose repository is down, is not up to date', async () => {
  const world = await openNodes();
  for (const node of ['ovh1', 'ovh2', 'ovh3']) packages(world, node).offered.install = [];
  packages(world, 'ovh2').repositoryFault = 'down';
  packages(world, 'ovh3').lacksSecurityRepository = true;
  await world.simulator.unplug('ovh4');
  await world.oscar.says('update list');
  const card = await world.oscar.reads('Updates UNKNOWN on ovh2, ovh4; Debian repository NOT found on ovh3');
  expect(card).toMatch(/ovh2: repository \S+ \S+ is DOWN/);
  expect(card).toContain('ovh4: not checked, it is unreachable');
});
