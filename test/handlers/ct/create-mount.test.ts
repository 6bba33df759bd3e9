import { afterEach, expect, test } from 'vitest';
import { openWorld, type World } from '../../support/fakes/bot-world.ts';
import { withRounds } from '../../support/fakes/replication-rounds.ts';

/** A new container gets a folder of its node. */

const PHOTOS = { name: 'photos', source: '/tank/photos', path: '/srv/photos', readOnly: false, shared: false };
const SETTING = '/tank/photos,mp=/srv/photos,replicate=0';

let world: World;
afterEach(() => world.close());

async function ask(options: string, mount = PHOTOS) {
  world = await openWorld({ ssh: true });
  world.simulator.allowMount(mount);
  await world.oscar.says(`ct create gallery ovh1 mount:photos ${options}`);
  await world.oscar.seesRequest('create CT 100 gallery', 'in no snapshot, replica or backup');
}

async function endOfRun() {
  const end = world.slack.waitFor(async () => {
    const { state } = await world.request();
    return ['done', 'failed', 'in-doubt'].includes(state) ? state : undefined;
  }, 'the end of the run');
  const state = await withRounds(world.simulator, end);
  await world.settled();
  return state;
}

test('it is protected and replicated like any other, and the plan is right about moves and snapshots', async () => {
  await ask('protection:yes replicate:ovh3 docker:yes');
  await world.alice.clicks('Approve');
  expect(await endOfRun()).toBe('done');
  await world.oscar.reads('CT 100 gallery runs on ovh1', '/srv/photos is /tank/photos of ovh1');
  expect(world.guest(100)).toMatchObject({ running: true, config: { mp0: SETTING, protection: 1 } });
  expect(world.simulator.world.state.jobs.get('100-0')).toMatchObject({ target: 'ovh3' });
  await world.oscar.says('migrate 100 ovh3');
  await world.oscar.reads('mp0', 'shared=1');
  await world.oscar.says('snapshot create 100 before');
  await world.oscar.reads('is a bind or device mount');
});

test.for([true, false])(
  'a bot that ends during the mount sets it once (the node got the call: %s)',
  async (execute) => {
    await ask('replicate:no', { ...PHOTOS, shared: true });
    world.simulator.onSsh({ verb: 'ct.mount', mode: 'run' }, { kind: 'hang', execute });
    await world.alice.clicks('Approve');
    await expect
      .poll(() =>
        world.simulator.sshCalls.some(({ request }) => request?.verb === 'ct.mount' && request.mode === 'run'),
      )
      .toBe(true);
    await world.restart();
    expect(await endOfRun()).toBe('done');
    expect(world.guest(100)!.config['mp0']).toBe(`${SETTING},shared=1`);
    expect(world.guest(100)!.config).not.toHaveProperty('mp1');
  },
);

test('it is removed again if it does not start, although the mount has protected it', async () => {
  await ask('protection:yes replicate:no');
  world.simulator.onTask({ type: 'vzstart' }, { fail: 'startup failed' });
  await world.alice.clicks('Approve');
  expect(await endOfRun()).toBe('failed');
  expect(world.guest(100)).toBeUndefined();
});

test('an approval does not hold for another folder of that name, and no keys go into a shared home', async () => {
  await ask('replicate:no');
  world.simulator.nodeProgram('ovh1').config!.mounts = [{ ...PHOTOS, path: '/home' }];
  await world.alice.clicks('Approve');
  await world.oscar.reads('/tank/photos at /home instead of /tank/photos at /srv/photos');
  expect(world.guest(100)).toBeUndefined();
  await world.oscar.says('ct create desk ovh1 mount:photos person:@alice');
  await world.oscar.reads('desk was not created', 'other containers share');
  await world.oscar.says('ct create desk mount:fotos');
  await world.oscar.reads('lists no mount fotos, only mount:photos');
});
