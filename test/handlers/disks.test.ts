import { describe, expect, test } from 'vitest';
import { parseGuestSetup } from '../../src/core/pve/guest-config.ts';
import { answerOf, refusalOf } from '../support/views/call-command.ts';
import { fourNodes } from '../support/views/fake-cluster-reader.ts';
import { changed } from '../support/views/normal-cases.ts';

const DISKS = {
  rootfs: 'local-zfs:subvol-103-disk-0,size=8G',
  mp0: 'local-zfs:subvol-103-disk-1,mp=/srv/cache,replicate=0,size=20G',
  mp1: '/tank/photos,mp=/photos',
  unused0: 'local-zfs:subvol-103-disk-2,size=4G',
};

function worldWith(more: Readonly<Record<string, string>> = {}) {
  const world = fourNodes();
  changed(103, { volumes: parseGuestSetup({ ...DISKS, ...more }).volumes })(world);
  return world;
}

describe('disk list', () => {
  test('says of each disk where it is, and whether backups and replication hold it', async () => {
    const card = await answerOf('disk list', { vmid: '103' }, worldWith());
    expect(card.title).toBe('3 disks, 1 unused: CT 103 robotoff on ovh1');
    expect(card.table?.rows).toEqual([
      ['rootfs', 'local-zfs:subvol-103-disk-0', '8 GiB', '/', 'by job nightly', 'to ovh3'],
      ['mp0', 'local-zfs:subvol-103-disk-1', '20 GiB', '/srv/cache', 'NOT in backups', 'NOT replicated'],
      ['mp1', '/tank/photos (bind mount)', '', '/photos', 'NOT in backups', 'NOT replicated: not on ZFS'],
      ['unused0', 'local-zfs:subvol-103-disk-2', '4 GiB', '', 'no', 'to ovh3'],
    ]);
    expect(card.lines?.[0]).toMatch(/disk remove vmid:103 volume:local-zfs:subvol-103-disk-2$/);
  });

  test('does not call a disk backed up whose guest has no job', async () => {
    const card = await answerOf('disk list', { vmid: '103' }, { ...worldWith(), backupJobs: [] });
    expect(card.table?.rows[0]).toContain('NO backup job');
  });
});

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

  test('refuses a volume that is gone, which Proxmox would take as a root disk', async () => {
    const world = { ...worldWith(), contents: { 'ovh1/local-zfs': [] } };
    const { why } = await refusalOf('disk attach', { vmid: '103', instead: 'rootfs' }, world);
    expect(why).toBe('Its unused0 names local-zfs:subvol-103-disk-2, which is not on ovh1');
  });
});
