import { describe, expect, test } from 'vitest';
import { answerOf } from '../../support/commands/call-command.ts';
import { DISKS, worldWith } from './sample-disks.ts';

describe('disk list', () => {
  test('disk list says where each disk is, and whether it is backed up and replicated', async () => {
    const card = await answerOf('disk list', { vmid: '103' }, worldWith({ mp1: `${DISKS.mp1},replicate=0` }));
    expect(card.title).toBe('3 disks, 1 unused: CT 103 robotoff on ovh1');
    expect(card.table).toBeUndefined();
    expect(card.facts?.map(({ label, value }) => [label, value])).toEqual([
      ['rootfs', '8 GiB at / · backup job nightly · replicated to ovh3 · local-zfs:subvol-103-disk-0'],
      ['mp0', '20 GiB at /srv/cache · not in backups · not replicated · local-zfs:subvol-103-disk-1'],
      ['mp1', 'bind mount at /photos · not in backups · not replicated · /tank/photos'],
      ['unused0', '4 GiB · not in backups · replicated to ovh3 · local-zfs:subvol-103-disk-2'],
    ]);
    expect(card.lines?.[0]).toMatch(/disk remove vmid:103 volume:local-zfs:subvol-103-disk-2$/);
  });

  test.each([
    ['mp1', DISKS.mp1],
    ['unused1', 'local:103/vm-103-disk-3.raw,size=1G'],
  ])('calls no disk replicated while %s, which is not on ZFS, makes the job fail', async (key, line) => {
    const card = await answerOf(
      'disk list',
      { vmid: '103' },
      worldWith({ mp1: `${DISKS.mp1},replicate=0`, [key]: line }),
    );
    expect(card.lines?.[0]).toBe(`Replication fails for all disks, because of ${key}: only ZFS can be replicated.`);
    expect(card.facts?.[0]?.value).toContain('replication fails');
  });

  test('does not call a disk backed up whose guest has no job', async () => {
    const card = await answerOf('disk list', { vmid: '103' }, { ...worldWith(), backupJobs: [] });
    expect(card.facts?.[0]?.value).toContain('no backup job');
  });

  test('does not call a disk backed up whose job has no storage on that node', async () => {
    const world = worldWith();
    const backupJobs = world.backupJobs.map((job) => ({ ...job, storage: 'elsewhere' }));
    const card = await answerOf('disk list', { vmid: '103' }, { ...world, backupJobs });
    expect(card.facts?.[0]?.value).toContain('no backup job');
  });

  test.each([
    ['103', 'ct.show', 'cluster'],
    ['103', 'ct.show', 'guest'],
    ['200', 'vm.show', 'cluster'],
  ])('shows nothing of %s to somebody who is denied %s on the %s', async (vmid, denied, where) => {
    const may = (action: string, on?: unknown) => action !== denied || (on ? 'guest' : 'cluster') !== where;
    await expect(answerOf('disk list', { vmid }, worldWith(), { may })).rejects.toMatchObject({
      failure: { kind: 'forbidden', why: `You may not see its settings (${denied})` },
    });
  });
});
