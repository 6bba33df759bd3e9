import { describe, expect, test } from 'vitest';
import { openStore } from '../../../adapters/store/index.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';
import { CREATE, DESTROY, openCreation, REPLICATE, START, UNPROTECT } from './creation.ts';

test('withdrawn in the very moment its run takes the guest: the guest is not held for ever', async () => {
  const world = await openTestWorld();
  const { oscar, alice } = world;
  await oscar.says('ct reboot 120');
  await oscar.seesRequest('reboot CT 120');
  const { store } = world;
  const lock = store.lock.bind(store);
  let withdrawn = false;
  store.lock = async (request, locks) => {
    if (!withdrawn) {
      withdrawn = true;
      await world.bot.requests.cancel(request, 'oscar');
    }
    return lock(request, locks);
  };
  await alice.clicks('Approve', 'reboot CT 120');
  await oscar.reads('reboot CT 120', 'Cancelled by oscar');
  await world.settled();
  await oscar.says('ct stop 120');
  await alice.clicks('Approve', 'stop CT 120');
  await oscar.reads('CT 120 staging is stopped on ovh4');
  expect(world.writes()).toEqual(['POST /nodes/ovh4/lxc/120/status/stop']);
});

test('a run that had begun nothing when the bot died is looked at again, not done days later', async () => {
  const world = await openTestWorld();
  const { alice, oscar } = world;
  await alice.says('ct destroy 115');
  await alice.confirms('115');
  world.bot.runner.wake = async () => undefined;
  await oscar.clicks('Approve');
  await world.becomes('approved');
  const { id } = await world.request();
  await world.restart(async () => {
    const store = await openStore(world.config.store);
    await store.lead(() => undefined);
    await store.changeRequestState(id, ['approved'], 'running', { startedAt: world.clock.now() }, []);
    await store.close();
    world.clock.passes(48 * 3_600_000);
  });
  await world.becomes('expired');
  await world.settled();
  expect(world.writes()).toEqual([]);
});

describe('a restart in the middle', () => {
  test.each([
    [0, CREATE],
    [1, START],
  ])(
    'while the task of step %i is under way: the next process goes on, and nothing is done twice',
    async (step, call) => {
      const { world, approveCreate, holdAt, itIsThereOnce, over, underWay } = await openCreation();
      holdAt(call);
      await approveCreate();
      await underWay(step);
      await world.restart();
      world.tasks.release();
      expect(await over()).toMatchObject({ state: 'done', left: [] });
      await world.settled();
      itIsThereOnce();
      expect(world.writes()).toEqual([CREATE, START, REPLICATE]);
      await world.oscar.reads('CT 100 fresh runs on ovh1', 'approved by alice');
      expect([...world.slack.postCounts().values()].every((count) => count === 1)).toBe(true);
    },
  );

  test('while undoing: the next process takes back the rest', async () => {
    const { world, approveCreate, arrived, holdAt, nothingOfOursIsLeft, over } = await openCreation();
    world.simulator.onTask({ type: 'vzstart' }, { stage: 'starting', fail: 'no' });
    holdAt(DESTROY);
    await approveCreate();
    await arrived(DESTROY);
    await world.restart();
    world.tasks.release();
    expect(await over()).toMatchObject({ state: 'failed', left: [] });
    nothingOfOursIsLeft();
    expect(world.writes()).toEqual([CREATE, START, UNPROTECT, DESTROY]);
  });
});

test('a cluster that left the config while a run was under way stops that run in doubt, not the bot', async () => {
  const world = await openTestWorld();
  const { oscar, alice } = world;
  await oscar.says('ct reboot 120');
  await oscar.seesRequest('reboot CT 120');
  world.tasks.hold();
  await alice.clicks('Approve');
  await world.slack.waitFor(async () => {
    const request = await world.request();
    return (await world.store.steps(request.id))[0]?.upid;
  }, 'the reboot under way');
  const { off } = world.config.clusters;
  delete world.config.clusters['off'];
  world.config.clusters['other'] = off!;
  await world.restart();
  const request = await world.becomes('in-doubt');
  expect(request.note).toContain('cluster off');
  expect(request.left.join('\n')).toContain('Rebooting CT 120');
  expect(world.logged.join('')).not.toContain('BROKEN');
  world.tasks.release();
});

test('a request that is over by the time it would start is left alone', async () => {
  const world = await openTestWorld();
  const { oscar, alice } = world;
  await oscar.says('ct stop 120');
  await oscar.seesRequest('stop CT 120');
  const { store } = world;
  const requests = store.requests.bind(store);
  await alice.clicks('Approve');
  await oscar.reads('CT 120 staging is stopped');
  await world.settled();
  const audit = await store.auditOf((await world.request()).id);
  // A list that was read a moment too early.
  store.requests = async (filter) =>
    (await requests({ ...filter, states: ['done'] })).map((one) => ({ ...one, state: 'approved' as const }));
  await world.bot.runner.wake();
  store.requests = requests;
  await world.settled();
  expect(await store.auditOf((await world.request()).id)).toEqual(audit);
  expect((await world.request()).votes).toHaveLength(1);
});

test('a bug in a command fails the request before anything runs, not the bot', async () => {
  const world = await openTestWorld();
  const { oscar, alice } = world;
  await oscar.says('ct stop 120');
  await oscar.seesRequest('stop CT 120');
  const { store } = world;
  store.reserved = async () => {
    throw new TypeError('cannot read properties of undefined');
  };
  await alice.clicks('Approve');
  await oscar.reads('FAILED, nothing changed: stop CT 120 staging on ovh4');
  expect(world.logged.join('')).not.toContain('BROKEN');
  expect(world.writes()).toEqual([]);
});
