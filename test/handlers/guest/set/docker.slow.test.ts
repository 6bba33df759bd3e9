import { expect, test } from 'vitest';
import { openTestWorld } from '../../../support/fakes/test-world.ts';

test('a running container may run Docker after an approval and a reboot, and keeps its other features', async () => {
  const world = await openTestWorld({ ssh: true });
  const { config } = world.simulator.world.guest(110)!;
  config.features = 'fuse=1';
  await world.oscar.says('set 110 docker:yes');
  await world.nina.clicks('Approve', 'may run Docker');
  await world.becomes('done');
  await world.oscar.reads('Restart needed');
  expect(config.features).toBe('fuse=1');

  await world.oscar.says('set 110 docker:no');
  await world.oscar.reads('waits for its next start');
  await world.oscar.clicks('Restart 110');
  await world.nina.clicks('Approve', 'reboot');
  await world.becomes('done', 'ct reboot');
  expect(config.features).toBe('fuse=1,keyctl=1,nesting=1');

  delete world.simulator.world.guest(120)!.config.unprivileged;
  await world.oscar.says('set 120 docker:yes');
  await world.oscar.reads('It is a privileged container');
});

test('without SSH, the refusal has the line for root', async () => {
  const world = await openTestWorld();
  world.simulator.world.guest(110)!.config.features = 'mount=nfs;cifs';
  await world.oscar.says('set 110 docker:yes');
  await world.oscar.reads("pct set 110 --features 'keyctl=1,mount=nfs;cifs,nesting=1'");
});

test('lines from the wikis lead to the right command', async () => {
  const world = await openTestWorld({ ssh: true });
  for (const [line, answer] of Object.entries({
    'pct set 120 --features keyctl=1,nesting=1': 'set GUEST docker:yes',
    'node drain ovh1 target:ovh4': 'migrate GUEST NODE',
    'ssh grant @alice 110 user:charles': 'person add person:… github:… name:…',
    'vgs ovh1': 'system show system:san',
    failback: 'node return node:…',
  })) {
    await world.oscar.says(line);
    await world.oscar.reads(answer);
  }
});
