import { describe, expect, test } from 'vitest';
import type { HaPlacement } from '../../../src/core/cluster/cluster.ts';
import { isApiCall, type Plan } from '../../../src/core/plans/plan.ts';
import { goldenPlan, planOf, refusalOf } from '../../support/commands/call-command.ts';
import { anywhere, type FakeWorld, fourNodes } from '../../support/commands/fake-cluster-reader.ts';
import { fakeNodes } from '../../support/commands/fake-nodes.ts';

const api = (change: (world: FakeWorld) => void = () => {}): FakeWorld => {
  const world = fourNodes();
  world.permissions = { '/': ['Sys.Audit', 'Sys.Console', 'VM.Audit', 'Datastore.Audit'] };
  change(world);
  return world;
};
const started = (sid: string, node: string) => ({ sid, node, crmState: 'started', state: 'started' });
const home = (sid: string, rule: string): HaPlacement => ({
  ...anywhere(sid),
  rule,
  nodes: [
    { name: 'ovh1', priority: 2 },
    { name: 'ovh3', priority: 1 },
  ],
  strict: true,
});
/** 103 is under HA, alone in its rule or with 117. */
const managed = (...others: string[]) =>
  api((world) => {
    world.services = ['ct:103', ...others].map((sid) => started(sid, 'ovh1'));
    world.homes = world.services.map(({ sid }) => home(sid, 'web'));
  });
const calls = ({ steps }: Plan) =>
  steps.map(({ call }) => (isApiCall(call) ? [`${call.method} ${call.path}`, call.params] : call));
const says = ({ risks }: Plan) => risks.map((risk) => risk.says).join('\n');

describe('the plan to put a guest under HA', () => {
  test('binds it to the nodes that have its disks, and names what changes for its node', async () => {
    const plan = await planOf('ha add', { vmid: '103' }, api());
    expect(plan.intent).toMatchObject({ state: 'started', home: 'ovh1 or ovh3, nowhere else' });
    expect(says(plan)).toBe(
      'This is the first guest under HA on ovh1. From now on ovh1 resets itself, with all its guests, after 60 s without quorum.',
    );
    const { text, file } = goldenPlan('ha add', plan);
    await expect(text).toMatchFileSnapshot(file);
  });

  test.each([
    [{ failback: 'yes' }, 'ovh1:2,ovh3:1'],
    [{ nodes: 'ovh1,ovh3' }, 'ovh1:2,ovh3:1'],
    [{ nodes: 'ovh1+ovh3,ovh4' }, 'ovh1:2,ovh3:2,ovh4:1'],
  ])('ranks its nodes only where that is asked for: %o', async (options, nodes) => {
    const plan = await planOf('ha add', { vmid: '103', ...options }, api());
    expect(calls(plan)[1]).toMatchObject(['POST /cluster/ha/rules', { nodes }]);
  });

  test('keeps a stopped guest stopped', async () => {
    const world = api((it) => {
      it.guests[0] = { ...it.guests[0]!, status: 'stopped' };
    });
    expect(calls(await planOf('ha add', { vmid: '103' }, world))[0]).toMatchObject([
      'POST /cluster/ha/resources',
      { sid: 'ct:103', state: 'stopped' },
    ]);
  });

  test('warns of nodes without its disks, and of a move at once', async () => {
    const any = await planOf('ha add', { vmid: '103', nodes: 'any' }, api());
    expect(says(any)).toContain(
      'HA may move the guest to ovh2 when a node fails, and there it does not start: ovh2 has no copy',
    );
    expect(calls(any)).toHaveLength(1);
    const other = await planOf('ha add', { vmid: '103', nodes: 'ovh3,ovh1' }, api());
    expect(says(other)).toContain('HA moves the guest to ovh3 at once. The container is offline during the move.');
  });

  const disableJobs = (world: FakeWorld) => (world.jobs = world.jobs.map((job) => ({ ...job, disabled: true })));
  const SAVE_CHANGES_FIRST =
    /copy any lost changes that only ovh3 may still have, since this deletes them: .*replication enable job:103-0/;

  // biome-ignore format: this is a table
  const refused: readonly (readonly [string, (world: FakeWorld) => void, RegExp, RegExp, Record<string, string>?])[] = [
    ['whose first copy is under way', (world) => (world.states = world.states.map((state) => ({ ...state, lastSync: 0 }))), /103-0 to ovh3 has not finished a copy/, /^wait until 103-0/],
    ['whose disks are only on its node', (world) => (world.jobs = []), /The guest can run only on ovh1: ovh2 has no copy of rootfs/, /replication add vmid:103 target:ovh2/],
    ['whose copy is old, since its replication is disabled', disableJobs, /The guest can run only on ovh1: replication 103-0 to ovh3 is disabled/, SAVE_CHANGES_FIRST],
    ['with a folder of its node', (world) => (world.guests[0] = { ...world.guests[0]!, volumes: [{ key: 'mp0', volid: '/mnt/nas', replicate: true }] }), /mp0 is \/mnt\/nas of ovh1/, /shared=1/],
    ['of two nodes without a QDevice', (world) => (world.nodes = [world.nodes[0]!, world.nodes[2]!]), /Without ovh1 the others have 1 of 2 needed votes/, /pvecm qdevice setup/],
    ['that is there already', (world) => (world.services = [started('ct:103', 'ovh1')]), /The guest is under HA already/, /ha set vmid:103/],
    ['while groups become rules', (world) => (world.setup = { kind: 'migrating', rules: [] }), /turning the HA groups/, /update every node/],
    ['for a node that does not exist', () => {}, /There is no node ovh9/, /nodes:ovh1/, { nodes: 'ovh1,ovh9' }],
    ['without the right and without SSH access', (world) => (world.permissions = { '/': ['Sys.Audit'] }), /Sys\.Console on \//, /ha-manager add ct:103 --state started/],
  ];
  for (const [title, change, why, next, more = {}] of refused)
    test(`a guest ${title} is refused`, async () => {
      const refusal = await refusalOf('ha add', { vmid: '103', ...more }, api(change));
      expect(refusal.why).toMatch(why);
      expect(refusal.next).toMatch(next);
    });

  test('a node with a program of an earlier release is named, with the way to update it', async () => {
    const world = api((it) => {
      it.permissions = { '/': ['Sys.Audit'] };
    });
    const { Failed, failure } = await import('../../../src/core/failure.ts');
    const dryRun = async () => {
      throw new Failed(failure('bad-input', { what: 'w', why: 'there is no verb ha.add', next: 'n' }));
    };
    const refusal = await refusalOf('ha add', { vmid: '103' }, world, { nodes: fakeNodes(['ovh3'], { dryRun }) });
    expect(refusal.why).toBe('The program bascule-node on ovh3 is too old for this');
    expect(refusal.next).toContain('bascule node update');
  });
});

describe('the plan to change where HA runs a guest', () => {
  test('changes its own rule', async () => {
    const plan = await planOf('ha set', { vmid: '103', nodes: 'ovh1', strict: 'yes' }, managed());
    expect(calls(plan)).toEqual([
      ['PUT /cluster/ha/rules/web', { type: 'node-affinity', resources: 'ct:103', nodes: 'ovh1:1', strict: '1' }],
    ]);
    const { text, file } = goldenPlan('ha set', plan);
    await expect(text).toMatchFileSnapshot(file);
  });

  test('leaves a rule that others share to them', async () => {
    const plan = await planOf('ha set', { vmid: '103', nodes: 'ovh1', strict: 'yes' }, managed('ct:117'));
    expect(calls(plan)).toMatchObject([
      ['PUT /cluster/ha/rules/web', { resources: 'ct:117', nodes: 'ovh1:2,ovh3:1' }],
      ['POST /cluster/ha/rules', { rule: 'home-103', resources: 'ct:103', nodes: 'ovh1:1' }],
    ]);
    expect(plan.steps[0]?.undo).toMatchObject([{ call: { params: { resources: 'ct:103,ct:117' } } }]);
  });

  test('says what a state does to the guest', async () => {
    const plan = await planOf('ha set', { vmid: '103', state: 'stopped' }, managed());
    expect(calls(plan)).toEqual([['PUT /cluster/ha/resources/ct%3A103', { state: 'stopped' }]]);
    expect(says(plan)).toContain('HA shuts the guest down now.');
  });

  test('refuses what is so already, what is not under HA, and orders to a guest in error', async () => {
    const refusal = async (options: Record<string, string>, world = managed()) =>
      (await refusalOf('ha set', { vmid: '103', ...options }, world)).why;
    expect(await refusal({ nodes: 'ovh1,ovh3' })).toBe('HA has these settings already');
    expect(await refusal({})).toBe('The command names no setting');
    expect(await refusal({ nodes: 'any' }, api())).toBe('The guest is not under HA');
    const broken = managed();
    broken.services = [{ ...started('ct:103', 'ovh1'), state: 'error', crmState: 'error' }];
    expect(await refusal({ state: 'started' }, broken)).toContain('HA gave up on the guest');
  });
});

test('the plan to take a guest out of HA says that it goes on running, and what is lost', async () => {
  const plan = await planOf('ha remove', { vmid: '103' }, managed());
  expect(calls(plan)).toEqual([['DELETE /cluster/ha/resources/ct%3A103', {}]]);
  const { text, file } = goldenPlan('ha remove', plan);
  await expect(text).toMatchFileSnapshot(file);
});

describe('the plan for a guest that a rule keeps apart from others, or together with them', () => {
  const beside = (rule: Partial<HaPlacement>, other: Partial<HaPlacement> = {}) =>
    api((world) => {
      world.services = [started('ct:103', 'ovh1'), started('ct:117', 'ovh2')];
      world.homes = [
        { ...anywhere('ct:103'), ...rule },
        { ...anywhere('ct:117'), ...other },
      ];
    });
  const onOvh1 = { rule: 'its-own', nodes: [{ name: 'ovh1', priority: 1 }] };

  test('makes its nodes equal, since Proxmox refuses ranks, and says so', async () => {
    const plan = await planOf('ha set', { vmid: '103', nodes: 'ovh1,ovh3' }, beside({ apart: ['ct:117'] }));
    expect(calls(plan)).toMatchObject([['POST /cluster/ha/rules', { nodes: 'ovh1:1,ovh3:1' }]]);
    expect(plan.observations.map(({ label }) => label)).toContain('No node is preferred');
  });

  test('is refused where Proxmox would refuse the rule after the approval', async () => {
    const wish = { vmid: '103', nodes: 'ovh1' };
    expect((await refusalOf('ha set', wish, beside({ together: ['ct:117'] }, onOvh1))).why).toContain('only one rule');
    expect((await refusalOf('ha set', wish, beside({ apart: ['ct:117'] }, onOvh1))).why).toContain('has only ovh1');
  });
});

test.each([
  [{ state: 'disabled' }, { state: 'disabled' }],
  [{ failback: 'no' }, { failback: '0' }],
])('ha set %j gives a guest without a rule none', async (options, params) => {
  const world = { ...managed(), homes: [anywhere('ct:103')] };
  const plan = await planOf('ha set', { vmid: '103', ...options }, world);
  expect(calls(plan)).toEqual([[expect.stringContaining('PUT /cluster/ha/resources/'), params]]);
});
