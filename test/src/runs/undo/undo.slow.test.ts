import { describe, expect, test } from 'vitest';
import type { Simulator } from '../../../../adapters/simulator/index.ts';
import { PVE_WITH_AND_WITHOUT_UIDS } from '../../../support/setup/extent.ts';
import { CREATE, creating, DESTROY, openCreation, REPLICATE, START, STOP, UNPROTECT } from '../creation.ts';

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

describe('what is not ours is never touched', () => {
  test.each(PVE_WITH_AND_WITHOUT_UIDS)(
    'somebody destroyed our container and made another under the same number (PVE %s)',
    async (pve) => {
      const { world, approveCreate, holdAt, over, underWay } = await openCreation({ pve });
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
    },
  );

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
