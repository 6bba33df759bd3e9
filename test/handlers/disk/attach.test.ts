import { describe, expect, test } from 'vitest';
import { parseGuestSetup } from '../../../src/core/pve/guest-config.ts';
import { planOf, refusalOf } from '../../support/commands/call-command.ts';
import { fourNodes } from '../../support/commands/fake-cluster-reader.ts';
import { changed } from '../../support/commands/normal-cases.ts';
import { worldWith } from './sample-disks.ts';

describe('disk attach', () => {
  test.each([
    [{}, {}, 'needs a mount point for it, or a disk whose place it takes'],
    [{ volume: 'mp0', path: '/mnt/old' }, {}, 'only unused disks are attached'],
    [{ path: '/srv' }, {}, 'the new disk would hide it'],
    [{ instead: 'mp1' }, {}, 'no disk mp1 in use on a storage'],
    [{ instead: 'mp0', path: '/mnt/old' }, {}, 'takes over the settings'],
    [{ instead: 'mp0' }, { mp0: 'local-zfs:subvol-110-disk-1,mp=/srv' }, 'would not keep it as an unused disk'],
    [{ instead: 'rootfs' }, { unused0: 'local-zfs:subvol-110-disk-0' }, 'only a guest’s own disks are attached'],
  ])('refuses %o with %o', async (options, disks, why) => {
    expect((await refusalOf('disk attach', { vmid: '103', ...options }, worldWith(disks))).why).toContain(why);
  });

  test.each(['efidisk0', 'tpmstate0'])('takes no disk of data as %s, but the old copy of it', async (instead) => {
    const world = fourNodes();
    const { volumes } = parseGuestSetup({
      [instead]: 'local-zfs:vm-200-disk-1,size=4M',
      unused0: 'local-zfs:vm-200-disk-2,size=32G',
      unused1: 'local-zfs:vm-200-disk-3,size=4M',
    });
    changed(200, { volumes })(world);
    const stored = { vmid: 200, content: 'images', at: 0, protected: false };
    world.contents = { 'ovh3/local-zfs': volumes.map(({ bytes = 0, volid }) => ({ ...stored, volid, size: bytes })) };
    const { why } = await refusalOf('disk attach', { vmid: '200', volume: 'unused0', instead }, world);
    expect(why).toContain(`is 32 GiB, so it may hold data, which the VM would overwrite as ${instead}`);
    const plan = await planOf('disk attach', { vmid: '200', volume: 'unused1', instead }, world);
    expect(plan.title).toContain(`in place of its ${instead}`);
  });

  function worldWithVm(status: 'running' | 'paused') {
    const world = fourNodes();
    const disks = { scsi0: 'local-zfs:vm-200-disk-0,size=32G', unused0: 'local-zfs:vm-200-disk-1,size=32G' };
    changed(200, { status, volumes: parseGuestSetup(disks).volumes })(world);
    return world;
  }

  test('gives a VM as long to shut down as vm shutdown does, and says that HA then forces it off', async () => {
    const options = { vmid: '200', instead: 'scsi0' };
    const world = worldWithVm('running');
    const lateDanger = async () =>
      (await planOf('disk attach', options, world)).risks.find(({ code }) => code === 'ha-shutdown-late')?.says;
    expect(await lateDanger()).toBeUndefined();
    world.services = [{ sid: 'vm:200', node: 'ovh3', state: 'started' }];
    expect(await lateDanger()).toMatch(/^HA waits 3 min .* stopped by force and loses unsaved data/);
  });

  test('refuses to exchange a disk of a paused VM, which cannot shut down', async () => {
    const { why } = await refusalOf('disk attach', { vmid: '200', instead: 'scsi0' }, worldWithVm('paused'));
    expect(why).toBe('The guest is paused, and cannot shut down by itself');
  });

  test('refuses a volume that is gone, which Proxmox would take as a root disk', async () => {
    const world = { ...worldWith(), contents: { 'ovh1/local-zfs': [] } };
    const { why } = await refusalOf('disk attach', { vmid: '103', instead: 'rootfs' }, world);
    expect(why).toBe('The entry unused0 names local-zfs:subvol-103-disk-2, which is not on ovh1');
  });
});
