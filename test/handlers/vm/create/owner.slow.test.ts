import { expect, test } from 'vitest';
import { endOfRun } from '../../guest/end-of-run.ts';
import { approve, openWithVmSources } from './vm-world.ts';

test('a new VM gives no access without an end where the site has not allowed that', async () => {
  const world = await openWithVmSources({ vm: { keysWithoutEnd: false } });
  await world.oscar.says('vm create builder');
  await world.oscar.reads('house.ssh.longest', 'keysWithoutEnd: true');
});

test.each([
  ['', 'oscar-hub'],
  ['person:@alice', 'alice-hub'],
])('with "%s" the keys of %s get root access', async (option, ciuser) => {
  const world = await openWithVmSources();
  expect(await approve(world, `vm create builder ${option}`)).toContain(`${ciuser} gets permanent root access`);
  await endOfRun(world);
  expect(world.guest(202)?.config).toMatchObject({ ciuser, sshkeys: expect.stringContaining('ssh-ed25519') });
});
