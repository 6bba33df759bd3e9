import { expect, test } from 'vitest';
import { offerPackage } from '../../../adapters/simulator/systems/packages.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';
import { openNodes, packages } from '../node/maintenance-world.ts';

test('a program that would mount stopped containers is not asked to check, and all else goes on', async () => {
  const world = await openTestWorld({ ssh: true });
  const checked = () =>
    world.simulator.sshCalls.filter(({ request }) => request?.verb === 'update.check').map(({ node }) => node);
  world.simulator.nodeProgram('ovh1').version = '1.7.0';
  world.simulator.nodeProgram('ovh3').version = 'unknown';

  await world.alice.says('update check ovh1');
  await world.alice.reads('ovh1 was not checked', 'mounts stopped containers', 'bascule node update ovh1');
  await world.alice.says('update check ovh3');
  await world.alice.reads('ovh3 was not checked', 'bascule node update ovh3');
  await world.alice.says('update check ovh2');
  await world.alice.reads('checker', 'ovh2');
  await world.alice.says('update list ovh1');
  await world.alice.reads('5 updates', 'for ovh1');
  expect(checked()).toEqual(['ovh2']);

  world.simulator.nodeProgram('ovh1').version = '1.8.0';
  await world.alice.says('update check ovh1');
  await expect.poll(checked).toEqual(['ovh2', 'ovh1']);
});

test('the refusal of a major version has a button for update check, which runs pve8to9', async () => {
  const world = await openNodes({ pve: '8.4' });
  offerPackage(packages(world, 'ovh4'), { name: 'pve-manager', from: '8.4.21', to: '9.2.11', security: false });
  packages(world, 'ovh4').checker.failures = ['systemd-boot meta-package installed'];
  await world.oscar.says('node update all');
  await world.oscar.reads('No node was updated', 'that upgrade is done by hand');
  expect((await world.store.searchAudit({ limit: 100 })).map(({ kind }) => kind)).toContain('not-planned');
  await world.oscar.clicks('Run the checker on ovh4');
  await world.oscar.reads('NOT ready for the next major version: ovh4, 1 failure', 'FAIL: systemd-boot', 'pve8to9');
});
