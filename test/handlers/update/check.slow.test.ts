import { expect, test } from 'vitest';
import { openTestWorld } from '../../support/fakes/test-world.ts';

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
