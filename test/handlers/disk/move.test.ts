import { describe, expect, test } from 'vitest';
import { parseGuestSetup } from '../../../src/core/pve/guest-config.ts';
import { planOf } from '../../support/commands/call-command.ts';
import { fourNodes } from '../../support/commands/fake-cluster-reader.ts';
import { changed } from '../../support/commands/normal-cases.ts';

describe('a disk of a running VM on another storage', () => {
  const VM_DISKS = {
    scsi0: 'local-zfs:vm-200-disk-0,discard=on,size=8G',
    tpmstate0: 'local-zfs:vm-200-disk-1,size=4M',
  };

  async function planned(command: string, options: Record<string, string>, kind: object, major = 9) {
    const world = fourNodes();
    world.version.major = major;
    changed(200, { status: 'running', volumes: parseGuestSetup(VM_DISKS).volumes })(world);
    const nas = { id: 'nas', type: 'nfs', content: ['images'], shared: true, active: true, free: 1e12, ...kind };
    for (const [node, storages] of Object.entries(world.storages)) world.storages[node] = [...storages, nas];
    const { risks, steps } = await planOf(command, { vmid: '200', storage: 'nas', ...options }, world);
    return {
      names: steps.map(({ name }) => name),
      sent: JSON.stringify(steps.map(({ call }) => call)),
      warns: risks.some(({ code }) => code === 'ends-snapshots'),
    };
  }

  test.each([
    [{ type: 'nfs' }, true, false],
    [{ type: 'lvm', hasVolumeChains: true }, true, false],
    [{ type: 'lvm' }, false, true],
    [{ type: 'btrfs' }, false, false],
  ])('on %o is qcow2 (%s), or is said to end its snapshots (%s)', async (kind, isQcow2, warns) => {
    const added = await planned('disk add', { disk: '5' }, kind);
    const moved = await planned('disk move', { volume: 'scsi0' }, kind);
    for (const plan of [added, moved]) expect([plan.sent.includes('qcow2'), plan.warns]).toEqual([isQcow2, warns]);
    expect(added.sent).toContain('discard=on');
    expect(moved.names).toEqual(['move']);
  });

  test.each([8, 9])('takes a shutdown if it is the TPM state, which stays raw on 8 (Proxmox %i)', async (major) => {
    expect(await planned('disk move', { volume: 'tpmstate0' }, {}, major)).toMatchObject({
      names: ['shutdown', 'move', 'start'],
      warns: major === 8,
    });
  });
});

test.each([
  [103, 'running', true, ['shutdown', 'unprotect', 'move', 'protect', 'start']],
  [103, 'stopped', true, ['unprotect', 'move', 'protect']],
  [103, 'stopped', false, ['move']],
  [200, 'running', true, ['move']],
] as const)('the disk of %i, which is %s (protected: %s), moves by %j', async (vmid, status, protection, names) => {
  const world = fourNodes();
  const disks: Record<string, string> =
    vmid === 200 ? { scsi0: 'local-zfs:vm-200-disk-0,size=8G' } : { rootfs: 'local-zfs:subvol-103-disk-0,size=8G' };
  changed(vmid, { status, protection, volumes: parseGuestSetup(disks).volumes })(world);
  const nas = { id: 'nas', type: 'nfs', content: ['images', 'rootdir'], shared: true, active: true, free: 1e12 };
  for (const [node, storages] of Object.entries(world.storages)) world.storages[node] = [...storages, nas];
  const { steps } = await planOf('disk move', { vmid: String(vmid), storage: 'nas' }, world);
  expect(steps.map(({ name }) => name)).toEqual(names);
});
