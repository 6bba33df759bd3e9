import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { migrateStep } from '../../../src/core/operations/guest/migrate.ts';
import type { RequestRecord, RunRecord } from '../../../src/core/plans/request.ts';
import { CANCEL_REQUEST } from '../../../src/core/text/common-words.ts';
import { noRecords, planOf, refusalOf } from '../../support/commands/call-command.ts';
import { anywhere, fourNodes, job } from '../../support/commands/fake-cluster-reader.ts';
import { fakeNodes } from '../../support/commands/fake-nodes.ts';
import { OPS, openWorld, type World } from '../../support/fakes/bot-world.ts';

describe('emptying a node and bringing everybody home', () => {
  let world: World;
  beforeAll(async () => {
    world = await openWorld({ ssh: true, simulator: { speed: 1000 } });
  });
  beforeEach(() => world.settled());
  afterAll(() => world.close());
  const where = (...vmids: number[]) => vmids.map((vmid) => world.guest(vmid)?.node);

  test('the guests that are interrupted are a danger, and the details say where each goes', async () => {
    await world.oscar.says('node drain ovh1');
    const plan = await world.oscar.seesRequest('empty node ovh1');
    expect(plan).toMatch(
      new RegExp(
        String.raw`⚠️ Offline.*102 off-query.*101 proxy.*117 wiki.*\[${CANCEL_REQUEST}\]\n.*102 off-query: .*\n101 proxy: `,
        's',
      ),
    );
    expect(plan).toMatch(/117 wiki: .*\n201 docker-prod: to ovh2, keeps running/);
    await world.oscar.cancels('empty node ovh1');
  });

  test('each guest goes where its disks are, and the card says that the node may go off', async () => {
    await world.oscar.says('node drain ovh2 for:4h');
    const plan = await world.oscar.seesRequest('empty node ovh2');
    expect(plan).toContain('to ovh1, down for about 20 s: its replica is there (104-0)');
    expect(plan).toContain('to ovh3, down for about 20 s: HA prefers it next, and takes it home when ovh2 returns');
    await world.nina.clicks('Approve', 'empty node ovh2');
    const card = await world.oscar.reads('Empty, safe to switch off: ovh2');
    expect(card).toContain('node return ovh2');
    expect(card).toContain('104 mongodb: now on ovh1');
    expect(card).toContain('103 nutrition: moved by HA');
    expect(where(103, 104)).toEqual(['ovh3', 'ovh1']);
    expect([world.guest(103)!.running, world.guest(104)!.running]).toEqual([true, true]);
    expect(world.simulator.world.state.ha.manager.nodeStatus['ovh2']).toBe('maintenance');
  });

  test('while it is away no other node is emptied', async () => {
    await world.oscar.says('node drain ovh1');
    expect(await world.oscar.reads('ovh1 was not emptied')).toContain('ovh2 is in maintenance');
  });

  test('when it returns, its guests come home and it takes new ones', async () => {
    // Hours later its button still holds.
    world.clock.passes(5 * 3_600_000);
    await world.oscar.clicks('Return ovh2', 'Empty, safe to switch off');
    expect(await world.oscar.seesRequest('return node ovh2')).toContain('comes home from ovh1');
    await world.nina.clicks('Approve', 'return node ovh2');
    await world.oscar.reads('Returned: ovh2 takes guests again', '1 guest moved home');
    const before = await world.oscar.reads('In use again: ovh2, which was emptied before');
    expect(before).toContain('before it goes off, /pve node drain ovh2');
    const [edited] = world.slack.messages(OPS).filter(({ text }) => text.includes('In use again'));
    expect(edited!.blocks!.length).toBeGreaterThan(0);
    expect(world.slack.visibleText(edited!)).not.toMatch(/^\[/m);
    await world.slack.waitFor(() => where(103, 104).every((node) => node === 'ovh2'), 'both to be home');
  });
});

describe('a plan to empty a node', () => {
  test('spreads its guests so that no node runs out of memory', async () => {
    const world = fourNodes();
    const big = { status: 'running', memoryTotal: 40 * 1024 ** 3, memoryUsed: 1024 ** 3, node: 'ovh1' } as const;
    world.guests = [1, 2, 3].map((n) => ({ vmid: 130 + n, name: `big${n}`, ...big }));
    const { intent } = await planOf('node drain', { node: 'ovh1' }, world);
    const moves = intent['moves'] as unknown as { to: string }[];
    expect(new Set(moves.map(({ to }) => to)).size).toBe(3);
  });

  test('sends guests that HA keeps together to one node, since it would move them twice', async () => {
    const world = fourNodes();
    const big = { status: 'running', memoryTotal: 40 * 1024 ** 3, memoryUsed: 1024 ** 3, node: 'ovh1' } as const;
    world.guests = [131, 132].map((vmid) => ({ vmid, name: `big${vmid}`, ...big }));
    world.services = ['ct:131', 'ct:132'].map((sid) => ({ sid, node: 'ovh1', state: 'started', requested: 'started' }));
    const beside = (sid: string, other: string) => ({ ...anywhere(sid), together: [other] });
    world.homes = [beside('ct:131', 'ct:132'), beside('ct:132', 'ct:131')];
    const nodes = fakeNodes(['ovh1'], { dryRun: async () => ({}) as never });
    const { intent } = await planOf('node drain', { node: 'ovh1' }, world, { nodes });
    const moves = intent['moves'] as unknown as { to: string }[];
    expect(moves.map(({ to }) => to)).toEqual([moves[0]!.to, moves[0]!.to]);
  });

  test('names the guests whose copies grow old meanwhile, and waits for whoever else empties a node', async () => {
    const { observations, locks } = await planOf('node drain', { node: 'ovh3', down: 'yes' }, fourNodes());
    expect(observations).toContainEqual({
      label: 'Not replicated meanwhile',
      value: '103 robotoff',
      stands: 'among-dangers',
    });
    expect(locks).toContain('nodes/off');
  });

  test('warns on two nodes without a QDevice, and is refused there with HA', async () => {
    const world = fourNodes();
    world.nodes = world.nodes.slice(0, 2);
    expect((await planOf('node drain', { node: 'ovh1' }, world)).risks.map(({ code }) => code)).toContain('quorum');
    world.services = [{ sid: 'ct:117', node: 'ovh2', state: 'started', requested: 'started' }];
    world.nodes[0] = { ...world.nodes[0]!, hastate: 'maintenance' };
    const refusal = await refusalOf('node drain', { node: 'ovh1' }, world);
    expect(refusal.why).toBe('Without ovh1 the cluster has no quorum: 1 of 2 needed votes');
    expect(refusal.next).toBe('add a node or a QDevice first');
    world.membership = { expected: 3, present: 3, needed: 2 };
    expect((await planOf('node drain', { node: 'ovh1' }, world)).title).toBe('Empty node ovh1');
  });

  test('keeps only its absence quiet, until the time that was named', async () => {
    const { intent, steps } = await planOf('node drain', { node: 'ovh1', until: '2026-12-31 18:00' }, fourNodes());
    expect(intent['quiet']).toBe('until Thu 31 Dec 18:00');
    const { call } = steps.find(({ name }) => name === 'quiet')!;
    expect(call).toMatchObject({ value: { node: 'ovh1', kind: 'node-lost', until: '20261231T170000Z' } });
    const both = { node: 'ovh1', until: '18:00', for: '4h' };
    expect((await refusalOf('node drain', both, fourNodes())).why).toBe('for: and until: both say when it ends');
    const past = await refusalOf('node drain', { node: 'ovh1', until: '2020-01-01 18:00' }, fourNodes());
    expect(past.why).toContain('2020-01-01 18:00');
  });

  test('is refused while another node is down', async () => {
    const world = fourNodes();
    world.nodes[3] = { ...world.nodes[3]!, online: false };
    expect((await refusalOf('node drain', { node: 'ovh1' }, world)).why).toBe('ovh4 is unreachable');
  });

  test('is refused while Ceph lacks copies, or needs its monitor', async () => {
    const world = fourNodes();
    world.ceph = { whole: false, agreeing: ['ovh1', 'ovh2', 'ovh3'], monitors: 3, disksOn: [], pools: [] };
    expect((await refusalOf('node drain', { node: 'ovh1' }, world)).why).toContain('Ceph is currently missing copies');
    world.ceph = { whole: true, agreeing: ['ovh1', 'ovh2'], monitors: 3, disksOn: [], pools: [] };
    expect((await refusalOf('node drain', { node: 'ovh1' }, world)).why).toContain('only 1 of 3 monitors');
    const whole = { whole: true, agreeing: ['ovh1', 'ovh2', 'ovh3'], monitors: 3, disksOn: ['ovh1', 'ovh2'] };
    world.ceph = { ...whole, pools: [{ name: 'vms', size: 2, needed: 2, spread: true }] };
    expect((await refusalOf('node drain', { node: 'ovh1' }, world)).why).toBe(
      'Without the disks of ovh1, Ceph pool vms stops: it needs 2 of 2 copies',
    );
    expect((await planOf('node drain', { node: 'ovh3' }, world)).title).toBe('Empty node ovh3');
  });

  test('names a guest that cannot move, and shuts it down only when asked', async () => {
    const world = fourNodes();
    const bind = { key: 'mp0', volid: '/mnt/nas', replicate: false, mountpoint: '/nas' };
    world.guests[0] = { ...world.guests[0]!, volumes: [bind] };
    world.jobs = [job('103-0', 'ovh1', 'ovh3')];
    const refusal = await refusalOf('node drain', { node: 'ovh1' }, world);
    expect(refusal.why).toContain('103 robotoff cannot move. ovh3: mp0 is /mnt/nas of ovh1');
    expect(refusal.next).toContain('down:yes');
    const plan = await planOf('node drain', { node: 'ovh1', down: 'yes' }, world);
    expect(plan.risks.map(({ says }) => says).join()).toContain(
      'These guests will be offline until the node returns: 103 robotoff (ovh3: mp0 is /mnt/nas',
    );
    expect(plan.steps.map(({ name }) => name)).toEqual(['move-110', 'shutdown-103', 'check']);
  });

  test('takes guests along that are off, and names those that stay', async () => {
    const world = fourNodes();
    const here = { ...world.guests[1]!, node: 'ovh1' };
    const large = { key: 'rootfs', volid: 'local-zfs:subvol-111-disk-0', storage: 'local-zfs', size: '90G' } as const;
    const bind = { key: 'mp0', volid: '/mnt/nas', replicate: false, mountpoint: '/nas' };
    world.guests.push(
      { ...here, vmid: 111, name: 'archive', volumes: [{ ...large, replicate: true }] },
      { ...here, vmid: 112, name: 'scans', volumes: [bind] },
    );
    const { observations, steps } = await planOf('node drain', { node: 'ovh1' }, world);
    const of = (guest: string) => observations.find(({ label }) => label === guest)?.value;
    expect(of('110 metabase')).toMatch(/^to ovh\d, stays off: /);
    expect(of('111 archive')).toMatch(/^is off, and stays there: copying its 90 GiB would take about 1\d min/);
    expect(of('112 scans')).toContain('is off, and stays there: ovh2: mp0 is /mnt/nas of ovh1');
    const check = steps.find(({ name }) => name === 'check');
    expect(steps.map(({ name }) => name)).toEqual(['move-103', 'move-110', 'check']);
    // It may go off, whatever becomes of a guest that is off.
    expect(check?.needs).toEqual(['move-103']);
  });

  test('of many guests names only the latest moves in each step', async () => {
    const world = fourNodes();
    world.jobs = [];
    const small = { ...world.guests[0]!, node: 'ovh1', volumes: [] };
    world.guests = Array.from({ length: 40 }, (_, index) => ({ ...small, vmid: 300 + index }));
    const moves = (await planOf('node drain', { node: 'ovh1' }, world)).steps.slice(0, 40);
    expect(moves.at(-1)?.needs).toEqual(moves.slice(14, 39).map(({ name }) => name));
  });

  test('counts the disks that others copy to the same storage', async () => {
    const world = fourNodes();
    const disk = (vmid: number) =>
      ({ key: 'rootfs', volid: `local-zfs:subvol-${vmid}-disk-0`, storage: 'local-zfs', replicate: true }) as const;
    world.jobs = [];
    world.guests = [131, 132, 133, 134].map((vmid) => ({
      ...{ ...world.guests[0]!, vmid, name: `big${vmid}`, node: 'ovh1', disk: 0 },
      volumes: [{ ...disk(vmid), size: '250G' }],
    }));
    const refusal = await refusalOf('node drain', { node: 'ovh1' }, world);
    expect(refusal.why).toMatch(/^134 big134 cannot move\. .*The disks need 250 GiB/);
  });
});

test.each(['node drain', 'node return', 'node reboot'])(
  'while the result of a run is unknown, %s says which one, and how that ends',
  async (command) => {
    const world = fourNodes();
    const plan = await planOf('node drain', { node: 'ovh1' }, world);
    const unclear = { id: 'r-7', state: 'in-doubt', cluster: 'off', plan } as unknown as RequestRecord;
    const records = { ...noRecords, requests: async () => [unclear] };
    const refusal = await refusalOf(command, { node: 'ovh2' }, world, { records });
    expect(refusal.why).toContain('The result of "Empty node ovh1" is unknown');
    expect(refusal.next).toContain('{root}run cancel id:r-7');
  },
);

test('a node that was emptied takes no guest until it returns', async () => {
  const world = fourNodes();
  world.nodes[2] = { ...world.nodes[2]!, hastate: 'maintenance' };
  const { next, why } = await refusalOf('ct migrate', { vmid: '103', target: 'ovh3' }, world);
  expect(why).toContain('ovh3 is in maintenance, and may be switched off at any time');
  expect(next).toContain('{root}node return node:ovh3');
  expect((await planOf('ct migrate', { vmid: '103' }, world)).intent['to']).not.toBe('ovh3');
});

test('what a first attempt moved comes home as well', async () => {
  const world = fourNodes();
  const plan = await planOf('node drain', { node: 'ovh1' }, world);
  const how = { running: true, managed: false, connections: false, seconds: 60 };
  const attempt = (id: string, startedAt: number, state: string, vmid: number, to: string) =>
    ({
      ...{ id, startedAt, state, cluster: 'off', command: 'node drain' },
      plan: {
        ...plan,
        steps: [
          {
            ...migrateStep({ vmid, type: 'lxc', node: 'ovh1', name: '' }, { ...how, target: to }),
            name: `move-${vmid}`,
          },
        ],
      },
    }) as unknown as RequestRecord;
  const attempts = [attempt('r-1', 1000, 'failed', 103, 'ovh3'), attempt('r-2', 2000, 'done', 117, 'ovh2')];
  const steps = [103, 117].map((vmid) => ({ name: `move-${vmid}`, state: 'done', sent: 1, ours: true }));
  const records = {
    ...noRecords,
    requests: async () => attempts,
    run: async () => ({ steps }) as unknown as RunRecord,
  };
  world.guests[0] = { ...world.guests[0]!, node: 'ovh3' };
  world.jobs = [];
  const home = await planOf('node return', { node: 'ovh1' }, world, { records });
  expect(home.steps.map(({ name }) => name).toSorted()).toEqual(['move-103', 'move-117']);
});

test('stopped half way, the card says who has moved and who has not', async () => {
  const world = await openWorld();
  try {
    world.simulator.world.state.ha.resources.clear();
    world.simulator.world.state.options.max_workers = 1;
    const moved = () => world.simulator.effects.count('migrate', 104) > 0;
    world.tasks.hold(moved);
    await world.oscar.says('node drain ovh2');
    await world.nina.clicks('Approve', 'empty node ovh2');
    await world.slack.waitFor(moved, '104 to have moved');
    await world.oscar.clicks('Stop here', 'empty node ovh2');
    world.tasks.release();
    const card = await world.oscar.reads('Stopped in part: empty node ovh2');
    expect(card).toContain('✓ Moving CT 104 mongodb to ovh1');
    expect(card).toContain('Not begun: Moving CT 103 nutrition to ovh3');
    expect(world.guest(103)).toMatchObject({ node: 'ovh2', running: true });
  } finally {
    await world.close();
  }
});

describe('a plan to return a node', () => {
  test('is refused while HA would move a guest home over data that somebody keeps there', async () => {
    const world = fourNodes();
    world.nodes[2] = { ...world.nodes[2]!, hastate: 'maintenance' };
    world.services = [{ sid: 'ct:103', node: 'ovh1', state: 'started', requested: 'started' }];
    const ranked = ['ovh3', 'ovh1'].map((name, at) => ({ name, priority: 2 - at }));
    world.homes = [{ ...anywhere('ct:103'), nodes: ranked, failback: true }];
    world.jobs = [job('103-0', 'ovh1', 'ovh3', { disabled: true })];
    const given = { nodes: fakeNodes(['ovh3'], { dryRun: async () => ({}) as never }) };
    expect((await planOf('node return', { node: 'ovh3' }, world, given)).title).toBe('Return node ovh3');
    // As after a failure of ovh3: the job has turned round, and has copied nothing since.
    world.states = [{ ...world.states[0]!, lastSync: 0 }];
    const { next, why } = await refusalOf('node return', { node: 'ovh3' }, world, given);
    expect(why).toContain('HA would then move 103 robotoff to it, and delete what only ovh3 has');
    expect(next).toContain('replication enable job:103-0');
    expect(next).toContain('ha set vmid:103 failback:no');
    world.homes = [{ ...world.homes[0]!, failback: false }];
    expect((await planOf('node return', { node: 'ovh3' }, world, given)).title).toBe('Return node ovh3');
    world.homes = [{ ...world.homes[0]!, balancing: { whileRunning: true } }];
    expect((await refusalOf('node return', { node: 'ovh3' }, world, given)).why).toContain('HA might then move 103');
  });
});
