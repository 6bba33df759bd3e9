import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import type { RequestRecord, RunRecord } from '../../../../src/core/plans/request.ts';
import { type Around, noRecords, planOf, refusalOf } from '../../../support/commands/call-command.ts';
import { fourNodes, GIB, job } from '../../../support/commands/fake-cluster-reader.ts';
import { openWorld, type World } from '../../../support/fakes/bot-world.ts';

describe('moving guests in a whole world', () => {
  let world: World;
  beforeAll(async () => {
    world = await openWorld();
  });
  beforeEach(() => world.settled());
  afterAll(() => world.close());
  const disks = (vmid: number) => [
    ...new Set(world.simulator.world.volumes.filter((disk) => disk.vmid === vmid && disk.node).map(({ node }) => node)),
  ];
  const moves = (vmid: number) => world.simulator.effects.count('migrate', vmid);

  test('a running container is shut down, copied and started, and its card says for how long it was down', async () => {
    await world.oscar.says('pct migrate 102 ovh3');
    const plan = await world.oscar.seesRequest('move CT 102 off-query from ovh1 to ovh3');
    expect(plan).toMatch(
      /off-query will be offline for about \d+ s while its disks are copied \(\d+ MiB\), if the nodes are linked/,
    );
    await world.nina.clicks('Approve', 'CT 102');
    expect(await world.oscar.reads('Moved: 102 off-query runs on ovh3')).toMatch(
      /The container was offline for \d s\./,
    );
    expect(world.guest(102)).toMatchObject({ node: 'ovh3', running: true });
    expect(disks(102)).toEqual(['ovh3']);
  });

  test('without a target it goes to its replica, and its replication turns round', async () => {
    await world.oscar.says('ct migrate 104');
    const plan = await world.oscar.seesRequest('move CT 104 mongodb from ovh2 to ovh1');
    expect(plan).toContain('Why ovh1: its replica is there (104-0)');
    await world.nina.clicks('Approve', 'CT 104');
    expect(await world.oscar.reads('Moved: 104 mongodb runs on ovh1')).toContain(
      'Replication changed direction: 104-0 now copies from ovh1 to ovh2.',
    );
    expect(world.simulator.world.state.jobs.get('104-0')).toMatchObject({ source: 'ovh1', target: 'ovh2' });
  });

  test('a VM under HA is moved by HA, and is done only when it runs there', async () => {
    await world.oscar.says('qm migrate 201 ovh4 --online');
    expect(await world.oscar.reads('move VM 201 docker-prod from ovh1 to ovh4')).toContain(
      'HA: moves it, and begins within about 20 s',
    );
    await world.nina.clicks('Approve', 'VM 201');
    await world.oscar.reads('Moved: 201 docker-prod runs on ovh4', 'The VM kept running');
    expect(world.guest(201)).toMatchObject({ node: 'ovh4', running: true });
  });

  test('when the answer is lost it is moved once', async () => {
    world.simulator.loseAnswer({ method: 'POST', path: '/nodes/ovh4/lxc/120/migrate' });
    await world.oscar.says('ct migrate 120 ovh2');
    await world.nina.clicks('Approve', 'CT 120');
    await world.oscar.reads('Moved: 120 staging runs on ovh2');
    expect(moves(120)).toBe(1);
  });

  test('when the bot is stopped in the middle, the next one sees it to its end', async () => {
    world.tasks.hold();
    await world.oscar.says('ct migrate 117');
    await world.nina.clicks('Approve', 'CT 117');
    await world.slack.waitFor(async () => (await world.store.steps((await world.request()).id))[0]?.upid);
    await world.restart();
    world.tasks.release();
    await world.oscar.reads('Moved: 117 wiki runs on ovh4');
    expect(moves(117)).toBe(1);
  });

  test('a copy that fails leaves it running where it was', async () => {
    world.simulator.onTask({ type: 'vzmigrate' }, { fail: 'out of space', stage: 'copying' });
    await world.oscar.says('ct migrate 110 ovh4');
    await world.nina.clicks('Approve', 'CT 110');
    const card = await world.oscar.reads('FAILED: move CT 110 metabase from ovh3 to ovh4');
    expect(card).toContain('out of space');
    expect(card).toContain('There is nothing to clean up.');
    expect(world.guest(110)).toMatchObject({ node: 'ovh3', running: true });
  });

  test('one that does not start there is said to be down, and where', async () => {
    Object.assign(world.guest(101)!, { startFails: 'no bridge vmbr7' });
    await world.oscar.says('ct migrate 101 ovh3');
    await world.nina.clicks('Approve', 'CT 101');
    const card = await world.oscar.reads('FAILED, partly done: move CT 101 proxy');
    expect(card).toContain('CT 101 is stopped on ovh3');
    expect(card).toContain('Next: /pve ct start vmid:101');
    expect(world.guest(101)).toMatchObject({ node: 'ovh3', running: false });
  });
});

describe('a plan to move', () => {
  test('keeps the node that was approved while that can still take it', async () => {
    const world = fourNodes();
    const previous = await planOf('ct migrate', { vmid: '110' }, world);
    expect(previous.intent).toMatchObject({ to: 'ovh2' });
    world.nodes[1] = { ...world.nodes[1]!, memoryUsed: 60 * GIB };
    expect((await planOf('ct migrate', { vmid: '110' }, world)).intent).toMatchObject({ to: 'ovh3' });
    expect((await planOf('ct migrate', { vmid: '110' }, world, { previous })).intent).toMatchObject({ to: 'ovh2' });
  });

  test('tells the time by the last copy between the two nodes, once there was one', async () => {
    const away = async (around: Around = {}) => {
      const world = fourNodes();
      world.guests[0] = { ...world.guests[0]!, disk: 6 * GIB };
      const plan = await planOf('ct migrate', { vmid: '103', target: 'ovh2' }, world, around);
      return { plan, text: plan.observations[0]!.value };
    };
    const { plan, text } = await away();
    expect(text).toBe(
      'robotoff will be offline for about 2 min while its disks are copied (6 GiB), if the nodes are linked with 1 Gbit/s.',
    );
    expect(plan.observations).toContainEqual({
      label: 'Shorter',
      stands: 'in-summary',
      value: 'replicate it first, and it is down for seconds: {root}replication add vmid:103 target:ovh2',
    });
    const copied = { bytes: 10 * GIB, seconds: 1000 };
    const records = {
      ...noRecords,
      requests: async () => [{ id: 'r-1', cluster: 'off', plan } as RequestRecord],
      run: async () => ({ steps: [{ result: { away: 1010, copied } }] }) as unknown as RunRecord,
    };
    expect((await away({ records })).text).toBe(
      'robotoff will be offline for about 11 min while its disks are copied (6 GiB), as fast as last time.',
    );
  });

  test('says what becomes of a replication that goes elsewhere', async () => {
    const plan = await planOf('ct migrate', { vmid: '103', target: 'ovh4' }, fourNodes());
    expect(plan.observations).toContainEqual({ label: 'Replication', value: '103-0 keeps copying to ovh3' });
  });
});

describe('moving is refused', () => {
  const refusal = (
    options: Record<string, string>,
    change: (world: ReturnType<typeof fourNodes>) => void = () => {},
  ) => {
    const world = fourNodes();
    change(world);
    return refusalOf(options['vmid'] === '200' ? 'vm migrate' : 'ct migrate', options, world);
  };

  test('to the node where it is, and to one that is not there', async () => {
    expect(await refusal({ vmid: '103', target: 'OVH1' })).toMatchObject({
      // As bad input, this would leave the button that moves the guest home on its alert.
      kind: 'conflict',
      what: 'CT 103 robotoff was not moved',
      why: 'The guest is on ovh1 already',
      next: 'choose target:ovh3 or target:ovh2 or target:ovh4',
    });
    expect((await refusal({ vmid: '103', target: 'ovh9' })).why).toBe('There is no node ovh9 here');
  });

  test('to a node that cannot take it, with those that can', async () => {
    const { why, next } = await refusal({ vmid: '103', target: 'ovh2' }, (world) => {
      world.nodes[1] = { ...world.nodes[1]!, online: false };
    });
    expect(why).toBe('ovh2 is offline');
    expect(next).toBe('choose target:ovh3 or target:ovh4, or wait until it is back');
  });

  test('when no node can take it, with the reason of each', async () => {
    const { why } = await refusal({ vmid: '110' }, (world) => {
      for (const name of ['ovh2', 'ovh3', 'ovh4']) world.storages[name] = [];
    });
    expect(why).toBe(
      'No node can take the guest:\novh2 has no storage local-zfs, where its rootfs is; the same on ovh3, ovh4',
    );
  });

  test('while it is locked, or copied for the first time', async () => {
    expect((await refusal({ vmid: '103' }, (world) => Object.assign(world.guests[0]!, { lock: 'backup' }))).why).toBe(
      'The guest is locked (backup)',
    );
    const copying =
      (lastSync: number, ranFor = 0) =>
      (world: ReturnType<typeof fourNodes>) => {
        world.states = [{ ...world.states[0]!, running: true, lastSync, lastTry: world.states[0]!.lastTry - ranFor }];
      };
    expect((await refusal({ vmid: '103' }, copying(0))).why).toContain(
      'The guest is being replicated to ovh3 right now',
    );
    expect((await refusal({ vmid: '103' }, copying(1, 3600))).why).toContain('being replicated');
    await expect(refusal({ vmid: '103' }, copying(1))).rejects.toThrow('should have been refused');
  });

  test('of a running VM that is replicated elsewhere, with both ways out', async () => {
    const { next } = await refusal({ vmid: '200', target: 'ovh1' }, (world) => {
      world.jobs.push(job('200-0', 'ovh3', 'ovh4'));
      world.states.push({ ...world.states[0]!, id: '200-0', guest: 200, source: 'ovh3', target: 'ovh4' });
    });
    expect(next).toBe('choose target:ovh4, or replicate it first: {root}replication add vmid:200 target:ovh1');
  });
});
