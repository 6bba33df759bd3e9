import { expect, test } from 'vitest';
import { expectPlan, typed } from '../../../support/commands/command-cases.ts';
import { storage } from '../../../support/commands/scenario.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';

test('ct resize makes a disk on ZFS smaller, but not below what is in use', async () => {
  const world = await openTestWorld({ ssh: true });
  await world.oscar.says('ct resize 120 disk:700M');
  expect(await world.oscar.reads('CT 120 staging was not resized', 'so it needs at least')).toContain(
    'It uses 2048 MiB',
  );
  await world.oscar.says('ct resize 120 disk:4G');
  expect(await world.oscar.reads('resize CT 120 staging: rootfs 4 GiB')).toContain(
    'deletes nothing, and it can grow again',
  );
  await world.oscar.runsIt('resize CT 120');
  await world.becomes('done', 'ct resize');
  await world.oscar.reads('Resized: CT 120 staging has rootfs 4 GiB');
  expect(world.guest(120)!.config['rootfs']).toContain('size=4G');
  expect(world.writes()).toEqual([]);
  await world.oscar.says('ct resize 120 disk:6G');
  expect(await world.oscar.reads('resize CT 120 staging: rootfs 6 GiB')).not.toContain('cannot be undone');
});

test.each([
  ['ct resize', '103', 'lvmthin'],
  ['vm resize', '200', 'zfspool'],
])('%s %s cannot make a disk on %s smaller', (command, vmid, type) =>
  expectPlan(command, { why: /containers on ZFS/ }, typed({ vmid, disk: '4' }), storage('local-zfs', { type })),
);
