import { describe, expect, test } from 'vitest';
import type { Simulator } from '../../../../adapters/simulator/index.ts';
import type { WorldOptions } from '../../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';
import { CREATE, DESTROY, openCreation, REPLICATE, START, STOP, UNPROTECT } from '../creation.ts';

/** Oscar asks for CT 100 on ovh1, Alice approves; resolves once it has ended, well or badly. */
async function creating(fault: (simulator: Simulator) => void, options: WorldOptions = {}) {
  const creation = await openCreation(options);
  fault(creation.world.simulator);
  await creation.approveCreate();
  const request = await creation.over();
  await creation.world.settled();
  return { ...creation, request };
}

describe('a step fails: what was done is taken back in reverse', () => {
  const START_FAILED = 'startup for container 100 failed';
  const refuseReplication = (sim: Simulator) =>
    sim.failNext(
      { method: 'POST', path: '/cluster/replication' },
      { status: 500, reason: 'missing replicate feature' },
    );
  // biome-ignore format: this is a table
  test.each<[string, (simulator: Simulator) => void, string[], string]>([
    ['the create is refused at once', (sim) => sim.failNext({ method: 'POST', path: /\/lxc$/ }, { status: 500, reason: 'storage is on fire' }), [CREATE], 'storage is on fire'],
    ['the create fails inside its task', (sim) => sim.onTask({ type: 'vzcreate' }, { stage: 'unpacking', fail: 'no space left on device' }), [CREATE], 'no space left on device'],
    ['the start is refused at once', (sim) => sim.failNext({ method: 'POST', path: /start$/ }, { status: 500, reason: 'not today' }), [CREATE, START, UNPROTECT, DESTROY], 'not today'],
    ['the start fails inside its task', (sim) => sim.onTask({ type: 'vzstart' }, { stage: 'starting', fail: START_FAILED }), [CREATE, START, UNPROTECT, DESTROY], START_FAILED],
    ['the replication is refused', refuseReplication, [CREATE, START, REPLICATE, STOP, UNPROTECT, DESTROY], 'missing replicate feature'],
  ])('%s', async (_what, fault, calls, why) => {
const { world, nothingOfOursIsLeft, request } = await creating(fault);
    expect(request.state).toBe('failed');
    expect(request.left).toEqual([]);
    expect(world.writes()).toEqual(calls);
    nothingOfOursIsLeft();
    const result = calls.length > 1 ? 'FAILED, undone' : 'FAILED';
    await world.oscar.reads(`${result}: create CT 100 fresh on ovh1`, why);
    expect((await world.store.reserved('off')).size).toBe(0);
  });

  test('8.4: the right to replicate was taken away under way', async () => {
    const { nothingOfOursIsLeft, request } = await creating(
      (sim) =>
        sim.failNext(
          { method: 'POST', path: '/cluster/replication' },
          { status: 403, reason: 'Permission check failed (/storage, Datastore.Allocate)' },
        ),
      { pve: '8.4' },
    );
    expect(request).toMatchObject({ state: 'failed', left: [] });
    nothingOfOursIsLeft();
  });

  test('the audit holds every step, its undo and every UPID under one id', async () => {
    const { world, request } = await creating((sim) =>
      sim.onTask({ type: 'vzstart' }, { stage: 'starting', fail: 'no' }),
    );
    const audit = await world.store.auditOf(request.id);
    const steps = audit.filter(({ kind }) => kind === 'result').map(({ body }) => `${body['step']} ${body['state']}`);
    expect(steps).toEqual(['create done', 'start failed', 'undo:create:0 done', 'undo:create:1 done']);
    const upids = audit.find(({ kind, body }) => kind === 'outcome' && body['state'] === 'failed')!.body[
      'upids'
    ] as string[];
    expect(upids.map((upid) => upid.split(':')[5])).toEqual(
      expect.arrayContaining(['vzcreate', 'vzstart', 'vzdestroy']),
    );
    expect(await world.store.brokenLink()).toBeUndefined();
  });
});

describe('what cannot be taken back is named with the commands that clear it', () => {
  test('a create killed early leaves lock: create', async () => {
    const { world, request } = await creating((sim) =>
      sim.onTask({ type: 'vzcreate' }, { stage: 'locked', kill: true }),
    );
    expect(request.state).toBe('failed');
    expect(request.left.join('\n')).toContain('locked (create)');
    await world.oscar.reads('✗ Creating CT 100 fresh on ovh1');
    await world.oscar.reads(
      'FAILED, partly done: create CT 100 fresh on ovh1',
      'Still there:',
      'To check or clear it by hand:',
      'ssh root@ovh1 pct unlock 100',
      'ssh root@ovh1 pct destroy 100',
    );
    expect(world.guest(100)).toMatchObject({ lock: 'create' });
    expect(world.writes()).toEqual([CREATE]);
  });

  test('a create killed late carries our mark and no lock, so it is taken back', async () => {
    const { world, request } = await creating((sim) =>
      sim.onTask({ type: 'vzcreate' }, { stage: 'complete', kill: true }),
    );
    expect(request).toMatchObject({ state: 'failed', left: [] });
    expect(world.simulator.effects.count('create', 100)).toBe(1);
    expect(world.simulator.effects.count('destroy', 100)).toBe(1);
    expect(world.guest(100)).toBeUndefined();
    await world.oscar.reads('FAILED, undone: create CT 100 fresh', 'carries our mark');
  });

  test('the destroy is refused', async () => {
    const { world, request } = await creating((sim) => {
      sim.onTask({ type: 'vzstart' }, { stage: 'starting', fail: 'no' });
      sim.failNext({ method: 'DELETE', path: /\/lxc\/100$/ }, { status: 500, reason: 'dataset is busy' });
    });
    expect(request.state).toBe('failed');
    await world.oscar.reads('Still there:', 'Destroying CT 100 did not work: dataset is busy', 'pct destroy 100');
    expect(world.guest(100)).toBeDefined();
  });

  test('protection cannot be cleared, so nothing is destroyed', async () => {
    const { world } = await creating((sim) => {
      sim.onTask({ type: 'vzstart' }, { stage: 'starting', fail: 'no' });
      sim.failNext({ method: 'PUT', path: /config$/ }, { status: 500, reason: 'got lock timeout' });
    });
    await world.oscar.reads('Still there:', 'Clearing the protection of CT 100 did not work', 'pct destroy 100');
    expect(world.writes()).not.toContain(DESTROY);
    expect(world.guest(100)).toMatchObject({ config: { protection: 1 } });
  });
});

describe('lost answers', () => {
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
});

describe('what is not ours is never touched', () => {
  test('somebody destroyed our container and made another under the same number', async () => {
    const { world, approveCreate, holdAt, over, underWay } = await openCreation();
    world.simulator.onTask({ type: 'vzstart' }, { delayMs: 10, stage: 'starting', fail: 'no' });
    holdAt(START);
    await approveCreate();
    await underWay(1);
    const theirs = structuredClone(world.guest(120)!);
    world.simulator.world.state.guests.set(100, {
      ...theirs,
      vmid: 100,
      node: 'ovh1',
      running: false,
      config: { ...theirs.config, hostname: 'theirs' },
    });
    world.tasks.release();
    expect(await over()).toMatchObject({ state: 'failed' });
    await world.oscar.reads('FAILED, partly done', 'Still there:', 'another guest now has this number');
    expect(world.guest(100)).toMatchObject({ config: { hostname: 'theirs' } });
    expect(world.writes()).toEqual([CREATE, START]);
  });

  test('the number was taken just before the create: the other one stays as it is', async () => {
    const { world, over } = await openCreation();
    world.simulator.onRequest({ method: 'POST', path: /\/lxc$/ }, { kind: 'delay', ms: 10 });
    world.simulator.failNext(
      { method: 'POST', path: /\/lxc$/ },
      { status: 500, reason: "CT 100 already exists on node 'ovh1'" },
    );
    const { guests } = world.simulator.world.state;
    await world.oscar.says('ct create hostname:fresh node:ovh1');
    await world.oscar.seesRequest('create CT 100 fresh');
    const check = world.bot.recheck.check.bind(world.bot.recheck);
    world.bot.recheck.check = async (request) => {
      const answer = await check(request);
      guests.set(100, { ...structuredClone(guests.get(115)!), vmid: 100, node: 'ovh1' });
      return answer;
    };
    await world.alice.clicks('Approve');
    expect(await over()).toMatchObject({ state: 'failed', left: [] });
    await world.settled();
    expect(world.guest(100)).toMatchObject({ config: { hostname: 'matomo' } });
    expect(world.writes().filter((call) => call !== CREATE)).toEqual([]);
  });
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
