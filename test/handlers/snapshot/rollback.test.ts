import { describe, expect, test } from 'vitest';
import type { ChangeCommand } from '../../../src/core/commands/command.ts';
import { fail } from '../../../src/core/failure.ts';
import type { NodeReader, ZfsSnapshot } from '../../../src/core/node-program/nodes.ts';
import { planFingerprint } from '../../../src/core/plans/plan.ts';
import { commandNamed, planOf, refusalOf } from '../../support/commands/call-command.ts';
import { fourNodes, snapshot } from '../../support/commands/fake-cluster-reader.ts';
import { fakeNodes, zfsOf, zfsSnapshot } from '../../support/commands/fake-nodes.ts';

describe('snapshot rollback with access to the node', () => {
  const seen = (...newer: readonly ZfsSnapshot[]) =>
    fakeNodes(['ovh1'], { zfsSnapshots: async () => zfsOf([zfsSnapshot('before-upgrade', 5), ...newer]) });
  const back = (nodes: NodeReader) =>
    planOf('snapshot rollback', { vmid: '103', snapshot: 'before-upgrade' }, fourNodes(), { nodes });

  test('newer ones that Proxmox hides are named before anybody approves, with the disk they are on', async () => {
    const nodes = seen(
      zfsSnapshot('by-zfs', 2, { hidden: true }),
      zfsSnapshot('vzdump', 1, { hidden: true, class: 'vzdump' }),
    );
    await expect(back(nodes)).rejects.toThrow(
      'newer ones that Proxmox does not know of: by-zfs on rootfs; vzdump on rootfs',
    );
  });

  test('a newer one on a disk that is not attached is not in the way', async () => {
    const nodes = seen(zfsSnapshot('by-zfs', 2, { hidden: true, dataset: 'rpool/data/subvol-103-disk-9', role: '' }));
    expect((await back(nodes)).observations).toContainEqual({ label: 'Newer on the node', value: 'nothing' });
  });

  test("replication's own are removed without a word, so the plan says which", async () => {
    const name = '__replicate_103-0_1794747600__';
    const plan = await back(seen(zfsSnapshot(name, 0.05, { hidden: true })));
    expect(plan.observations).toContainEqual({
      label: 'Newer on the node',
      value: `${name} on rootfs: deleted with it`,
    });
    expect(plan.risks.map(({ code }) => code)).toContain('replication-restarts');
    const card = (commandNamed('snapshot rollback') as ChangeCommand).preview(plan);
    expect(card.lines).toEqual(['Last successful backup: none found.']);
    expect((await back(seen())).risks.map(({ code }) => code)).not.toContain('replication-restarts');
  });

  test('says nothing of zfs for a guest on btrfs', async () => {
    const world = fourNodes();
    world.storages['ovh1']![0] = { ...world.storages['ovh1']![0]!, type: 'btrfs' };
    const plan = await planOf('snapshot rollback', { vmid: '103', snapshot: 'before-upgrade' }, world);
    expect(plan.observations.map(({ label }) => label).join()).not.toContain('zfs');
  });

  test('a node that does not tell leaves the plan as it is without one', async () => {
    const failing = fakeNodes(['ovh1'], {
      zfsSnapshots: async () => fail('unavailable', { what: 'nothing', why: 'its helper is missing', next: 'look' }),
    });
    const plan = await back(failing);
    expect(plan.observations).toContainEqual({
      label: 'Newer on the node',
      value: 'unknown, ovh1 did not answer: its helper is missing',
    });
    expect(planFingerprint(plan)).toBe(planFingerprint(await back(fakeNodes([]))));
  });
});

describe('snapshot rollback past scheduled snapshots', () => {
  const names = [5, 6, 7, 8].map((hour) => `bascule-hourly-20261115T0${hour}07`);
  const wanted = { vmid: '103', snapshot: 'before-upgrade' };
  const description = 'scheduled hourly\nbascule:abcdefgh';
  const scheduled = () => {
    const world = fourNodes();
    world.snapshots[103]!.push(...names.map((name, at) => snapshot(name, 4 - at, { description })));
    return world;
  };

  test('says how many go, which, and that a failure afterwards does not bring them back', async () => {
    const plan = await planOf('snapshot rollback', wanted, scheduled());
    const says = plan.risks.map((risk) => risk.says);
    expect(says).toContain(`4 newer scheduled snapshots are deleted first: ${names.join(', ')}.`);
    expect(plan.observations).toContainEqual({
      label: 'If somebody made newer snapshots with zfs',
      value: 'the rollback fails, and only the scheduled ones are gone',
    });
  });

  test('is refused while a replication that never ran needs them', async () => {
    const world = scheduled();
    world.states = [{ ...world.states[0]!, lastSync: 0 }];
    expect((await refusalOf('snapshot rollback', wanted, world)).next).toContain('replication run job:103-0');
  });
});

test('after a rollback the snapshot that replication goes on from is not deleted, as the node shows', async () => {
  const without = fakeNodes(['ovh1'], { zfsSnapshots: async () => zfsOf([zfsSnapshot('before-upgrade', 5)]) });
  const wanted = { vmid: '103', snapshot: 'before-upgrade' };
  const refusal = await refusalOf('snapshot delete', wanted, fourNodes(), { nodes: without });
  expect(refusal.why).toBe('Replication 103-0 has not run since the last rollback and may need it');
  const base = zfsSnapshot('__replicate_103-0_1794747600__', 0.05, { hidden: true });
  const synced = fakeNodes(['ovh1'], { zfsSnapshots: async () => zfsOf([zfsSnapshot('before-upgrade', 5), base]) });
  expect((await planOf('snapshot delete', wanted, fourNodes(), { nodes: synced })).steps).toHaveLength(1);
});
