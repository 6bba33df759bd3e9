import { describe, expect, test } from 'vitest';
import type { ChangeCommand } from '../../../../src/core/commands/command.ts';
import { fail } from '../../../../src/core/failure.ts';
import type { NodeReader, ZfsSnapshot } from '../../../../src/core/node-program/nodes.ts';
import { planFingerprint } from '../../../../src/core/plans/plan.ts';
import { parseGuestSetup } from '../../../../src/core/pve/guest-config.ts';
import { commandNamed, planOf } from '../../../support/commands/call-command.ts';
import { fourNodes } from '../../../support/commands/fake-cluster-reader.ts';
import { fakeNodes, zfsOf, zfsSnapshot } from '../../../support/commands/fake-nodes.ts';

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

  test('a newer one on an unused disk is in the way if the snapshot has that disk', async () => {
    const disk = {
      dataset: 'rpool/data/subvol-103-disk-9',
      storage: 'local-zfs',
      volume: 'subvol-103-disk-9',
      role: '',
      used: 0,
    };
    const listed = zfsOf([zfsSnapshot('before-upgrade', 5, disk), zfsSnapshot('by-zfs', 2, disk)]);
    const nodes = fakeNodes(['ovh1'], { zfsSnapshots: async () => ({ ...listed, volumes: [disk] }) });
    const { volumes } = parseGuestSetup({ mp0: 'local-zfs:subvol-103-disk-9,mp=/srv' });
    const world = { ...fourNodes(), snapshotSetups: { 103: { volumes } } };
    const planned = planOf('snapshot rollback', { vmid: '103', snapshot: 'before-upgrade' }, world, { nodes });
    await expect(planned).rejects.toThrow('Proxmox does not know of: by-zfs on mp0');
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
    expect(card.lines).toEqual(['The guest is started afterwards.', 'Last successful backup: none found.']);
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
