import { describe, expect, test } from 'vitest';
import type { Simulator } from '../../../../adapters/simulator/index.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';
import { CREATE, creating, openCreation, REPLICATE, START } from '../creation.ts';
import { openRuns } from '../requests-by-id.ts';

const paths = [
  ['create', 'POST', /\/nodes\/ovh1\/lxc$/],
  ['start', 'POST', /\/100\/status\/start$/],
  ['replicate', 'POST', /^\/cluster\/replication$/],
] as const;

test.each(paths)(
  'the answer of %s is lost after it was done: it is found, not repeated',
  async (_step, method, path) => {
    const { world, itIsThereOnce, request } = await creating((sim) => sim.loseAnswer({ method, path }));
    expect(request).toMatchObject({ state: 'done', left: [] });
    expect(world.writes()).toEqual([CREATE, START, REPLICATE]);
    itIsThereOnce();
  },
);

test.each(paths)(
  'the call of %s is lost before it was done: it is repeated where Proxmox refuses a second',
  async (step, method, path) => {
    const { world, itIsThereOnce, request } = await creating((sim) =>
      sim.onRequest({ method, path }, { kind: 'drop' }),
    );
    expect(request).toMatchObject({ state: 'done', left: [] });
    itIsThereOnce();
    const rows = await world.store.steps(request.id);
    expect(rows.find(({ name }) => name === step)!.sent).toBe(2);
  },
);

test.each(paths)('%s hangs, but is done: it is found', async (_step, method, path) => {
  const { itIsThereOnce, request } = await creating((sim) => sim.hang({ method, path }, true), {
    timings: { write: 300 },
  });
  expect(request).toMatchObject({ state: 'done', left: [] });
  itIsThereOnce();
});

test.each(paths)('%s hangs and is never done: it is repeated and done once', async (_step, method, path) => {
  const { itIsThereOnce, request } = await creating((sim) => sim.hang({ method, path }), { timings: { write: 300 } });
  expect(request).toMatchObject({ state: 'done', left: [] });
  itIsThereOnce();
});

test('the answer of the destroy is lost while undoing', async () => {
  const { world, nothingOfOursIsLeft, request } = await creating((sim) => {
    sim.onTask({ type: 'vzstart' }, { stage: 'starting', fail: 'no' });
    sim.loseAnswer({ method: 'DELETE', path: /\/lxc\/100$/ });
  });
  expect(request).toMatchObject({ state: 'failed', left: [] });
  nothingOfOursIsLeft();
  expect(world.simulator.effects.count('destroy', 100)).toBe(1);
});

test('the node goes down in the middle of the create: the run stops in doubt and says what to look at', async () => {
  const { world, approveCreate, underWay } = await openCreation();
  world.tasks.hold();
  await approveCreate();
  await underWay(0);
  await world.simulator.unplug('ovh1');
  world.tasks.release();
  await world.slack.waitFor(async () => {
    world.clock.passes(30_000);
    return (await world.request()).state === 'in-doubt';
  });
  await world.oscar.reads(
    'Result UNKNOWN: create CT 100 fresh on ovh1',
    'It is unknown whether "create" took effect',
    'Not begun: Starting CT 100',
    'run cancel id:',
    'pct unlock 100',
  );
  expect(world.writes()).toEqual([CREATE]);
});

describe('in doubt', () => {
  const stopping = async (fault: (simulator: Simulator) => void) => {
    const world = await openTestWorld();
    fault(world.simulator);
    await world.oscar.says('ct stop 120');
    await world.alice.clicks('Approve');
    return world;
  };

  test('a stop whose call was lost is not repeated; the card says so, and closing it frees the guest', async () => {
    const world = await stopping((sim) => sim.onRequest({ method: 'POST', path: /stop$/ }, { kind: 'drop' }));
    const { oscar, alice } = world;
    await oscar.reads('Result UNKNOWN: stop CT 120 staging on ovh4', 'The step may still take effect');
    const { id } = await world.request();
    expect((await world.store.steps(id))[0]).toMatchObject({ state: 'in-doubt', sent: 1 });
    await oscar.says('ct reboot 120');
    await alice.clicks('Approve', 'reboot CT 120');
    await oscar.reads('reboot CT 120', `Waits for run ${id} on the same guest`);
    await oscar.says(`run cancel id:${id}`);
    await oscar.reads('Closed: stop CT 120 staging', 'Other changes no longer wait for it.');
    await oscar.reads('CT 120 staging was rebooted');
    await oscar.reads('Closed, result unknown: stop CT 120 staging on ovh4', 'oscar checked and closed it');
    expect(world.writes()).toHaveLength(2);
  });

  test('a stop whose answer was lost is found by its task', async () => {
    const world = await stopping((sim) => sim.loseAnswer({ method: 'POST', path: /stop$/ }));
    await world.oscar.reads('CT 120 staging is stopped on ovh4');
    await world.settled();
    expect(world.simulator.effects.count('stop', 120)).toBe(1);
  });

  test('only who may stop a run can close it', async () => {
    const world = await stopping((sim) => sim.onRequest({ method: 'POST', path: /stop$/ }, { kind: 'drop' }));
    await world.oscar.reads('Result UNKNOWN');
    const { id } = await world.request();
    await world.vera.says(`run cancel id:${id}`);
    await world.vera.seesRefusalOf('run cancel');
    expect((await world.request()).state).toBe('in-doubt');
  });
});

describe('a move is not sent again', () => {
  const MOVE = 'POST /nodes/ovh4/qemu/200/migrate';

  test.each(['at once', 'after a restart of the bot'])('whose task somebody killed, %s', async (when) => {
    const { world, begins, ends, sends, task } = await openRuns();
    world.tasks.hold();
    const id = await begins('vm migrate 200 target:ovh3');
    const upid = await task(id);
    const kill = () => world.simulator.killTask(upid);
    await (when === 'at once' ? kill() : world.restart(kill));
    const { state, card } = await ends(id);
    expect([state, sends(MOVE)]).toEqual(['failed', 1]);
    expect(card).toContain('Half a copy of its disks may be left on ovh3');
    expect(card).toMatch(/Next: [^\n]*\/pve storage space node:ovh3/);
    expect(card.match(/unexpected status|Half a copy|UPID/g)).toEqual(['unexpected status', 'Half a copy']);
    expect(card).not.toMatch(/nothing to clean up|vm start/);
  });

  test('whose answer was lost and whose task failed: its cause is shown', async () => {
    const { world, begins, ends, sends } = await openRuns();
    world.simulator.onRequest({ method: 'POST' }, { kind: 'lose-answer' });
    world.simulator.onTask({ type: 'qmigrate' }, { stage: 'copying', fail: 'interrupted by signal' });
    const { state, card } = await ends(await begins('vm migrate 200 target:ovh3'));
    expect([state, sends(MOVE)]).toEqual(['failed', 1]);
    expect(card).toContain('interrupted by signal');
  });

  test('after a cancel, although the call never arrived', async () => {
    const { world, approves, asks, beforeCallOf, ends, sends } = await openRuns();
    const id = await asks('vm migrate 200 target:ovh3');
    world.simulator.onRequest({ method: 'POST' }, { kind: 'drop' });
    beforeCallOf('migrate', () => void world.bot.requests.cancel(id, 'nina'));
    const { card } = await ends(await approves(id));
    expect(sends(MOVE)).toBe(1);
    expect(card).toContain('It was not sent again: the run was cancelled');
  });

  test('after a cancel, although it only met a replication', async () => {
    const { world, begins, ends, sends, task } = await openRuns();
    const fail = "can't lock file '/var/lock/pve-manager/pve-migrate-200' - got timeout";
    world.simulator.onTask({ type: 'qmigrate' }, { delayMs: 1, fail });
    world.tasks.hold();
    const id = await begins('vm migrate 200 target:ovh3');
    await task(id);
    await world.nina.says(`run cancel id:${id}`);
    await world.oscar.reads('Stopping', id);
    world.tasks.release();
    expect([(await ends(id)).state, sends(MOVE)]).toEqual(['failed', 1]);
  });
});

test('a call that never arrived is sent again, although the run before has just left a task of its kind', async () => {
  const { world, begins, ends } = await openRuns();
  await ends(await begins('ct start 115'));
  world.guest(115)!.running = false;
  world.simulator.onRequest({ method: 'POST' }, { kind: 'drop' });
  expect((await ends(await begins('ct start 115'))).state).toBe('done');
});
