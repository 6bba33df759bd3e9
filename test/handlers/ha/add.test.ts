import { describe, expect, test } from 'vitest';
import type { HaPlacement } from '../../../src/core/cluster/cluster.ts';
import { goldenPlan, planOf, refusalOf } from '../../support/commands/call-command.ts';
import { anywhere, type FakeWorld } from '../../support/commands/fake-cluster-reader.ts';
import { fakeNodes } from '../../support/commands/fake-nodes.ts';
import { api, calls, says, started } from './managed-guests.ts';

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
