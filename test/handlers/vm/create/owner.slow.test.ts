import { expect, test } from 'vitest';
import { endOfRun } from '../../guest/end-of-run.ts';
import { approve, openWithVmSources } from './vm-world.ts';

test('vm create gives the owner no permanent root access without keysWithoutEnd', async () => {
  const world = await openWithVmSources({ vm: { keysWithoutEnd: false } });
  await world.oscar.says('vm create builder');
  await world.oscar.reads('house.ssh.longest', 'keysWithoutEnd: true');
});

test.each([
  ['', 'oscar-hub'],
  ['person:@alice', 'alice-hub'],
])('vm create with "%s" makes %s the owner, whose GitHub keys get root access', async (option, ciuser) => {
  const world = await openWithVmSources();
  expect(await approve(world, `vm create builder ${option}`)).toContain(`${ciuser} gets permanent root access`);
  await endOfRun(world);
  expect(world.guest(202)?.config).toMatchObject({ ciuser, sshkeys: expect.stringContaining('ssh-ed25519') });
});
