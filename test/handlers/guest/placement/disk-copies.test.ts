import { expect, test } from 'vitest';
import { judgeDiskCopies } from '../../../../handlers/guest/placement/disk-copies.ts';
import { planOf, refusalOf } from '../../../support/commands/call-command.ts';
import { GIB } from '../../../support/commands/fake-cluster-reader.ts';
import { changeGuest } from '../../checks/danger.ts';
import { CT, having, says } from './configured-guests.ts';

test('a disk without a limit counts with what it holds', async () => {
  const world = having(103, { rootfs: 'local-zfs:subvol-103-disk-0,size=0T' });
  changeGuest(world, 103, { disk: 600 * GIB });
  expect((await refusalOf('ct migrate', CT, world)).why).toContain('The disks need 600 GiB');
});

test('a disk without a size counts with what its storage lists, or nothing is promised', async () => {
  const volid = 'local-zfs:subvol-103-disk-1';
  const world = having(103, { mp0: `${volid},mp=/data` });
  const unknown = await planOf('ct migrate', CT, world);
  expect(unknown.observations[0]?.value).toContain('The time for that cannot be estimated');
  expect(says(unknown)).toContain('The size of mp0 is unknown');
  world.contents = { 'ovh1/local-zfs': [{ volid, content: 'rootdir', size: 92 * GIB, at: 0, protected: false }] };
  expect((await planOf('ct migrate', CT, world)).observations[0]?.value).toContain('up to 100 GiB');
});

test.each([
  ['a move to a thin pool', 'lvmthin', true, /^free space on ovh2\. A thin disk .* move it in Proxmox$/],
  ['a move to thick LVM', 'lvm', true, /^free space on ovh2$/],
  ['a replica, which counts by what it holds', 'zfspool', undefined, /^free space on ovh2$/],
] as const)('a disk that does not fit for %s gets the advice that helps there', (_name, type, isMove, next) => {
  const disk = {
    key: 'scsi0',
    storage: 'pool',
    volid: 'pool:vm-200-disk-0',
    replicate: true,
    needs: 5,
    needsAtLeast: 5,
  };
  const storages = [{ id: 'pool', type, active: true, shared: false, content: ['images'], free: 4 }];
  expect(judgeDiskCopies([disk], { node: 'ovh2', storages, isMove }).against).toMatchObject([
    { next: expect.stringMatching(next) },
  ]);
});
