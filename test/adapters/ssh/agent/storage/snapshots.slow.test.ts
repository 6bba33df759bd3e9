import { describe, expect, test } from 'vitest';
import { eachTestHasContainer, expectKind, node, result } from '../container.ts';

eachTestHasContainer();

describe('zfs.snapshots', () => {
  test('tells every snapshot by class, and which of them the GUI hides', async () => {
    node.guest(
      103,
      'rootfs: local-zfs:subvol-103-disk-0,size=8G\nmp0: tank:subvol-103-disk-1,mp=/srv\n\n[before_upgrade]\nrootfs: x\n',
    );
    node.write(
      'datasets',
      [
        'rpool/data\tfilesystem\t1\t2\tyes\t/rpool/data',
        'rpool/data/subvol-103-disk-0\tfilesystem\t11\t22\tyes\t/rpool/data/subvol-103-disk-0',
        'tank/subvol-103-disk-1\tfilesystem\t33\t44\tyes\t/tank/subvol-103-disk-1',
        'rpool/data/subvol-1031-disk-0\tfilesystem\t1\t1\tyes\t/x',
      ].join('\n'),
    );
    const row = (name: string, guid: string) =>
      `rpool/data/subvol-103-disk-0@${name}\t1654128007\t65536\t3121152\t${guid}\t0`;
    node.write(
      'snapshots',
      [
        row('autohourly220602000007', '18296906787995312180'),
        row('before_upgrade', '2'),
        row('__replicate_103-0_1654177504__', '3'),
        row('vzdump', '4'),
        row('autofoo220602000007', '5'),
        'rpool/data/subvol-999-disk-0@foreign\t1\t1\t1\t6\t0',
        'rpool/data/subvol-103-disk-0@a name\t1\t1\t1\t7\t0',
      ].join('\n'),
    );
    const told = await result('zfs.snapshots', { vmid: 103 });
    expect(told.volumes.map((volume: { role: string; volume: string }) => [volume.volume, volume.role])).toEqual([
      ['subvol-103-disk-0', 'rootfs'],
      ['subvol-103-disk-1', 'mp0'],
    ]);
    expect(
      told.snapshots.map((one: { name: string; class: string; hidden: boolean }) => [one.name, one.class, one.hidden]),
    ).toEqual([
      ['autohourly220602000007', 'autosnap', true],
      ['before_upgrade', 'manual', false],
      ['__replicate_103-0_1654177504__', 'replication', true],
      ['vzdump', 'vzdump', true],
      ['autofoo220602000007', 'manual', true],
      ['a name', 'manual', true],
    ]);
    expect(told.snapshots[0].guid).toBe('18296906787995312180');
  });

  test('finds a replica whose guest lives on another node, and none where there is none', async () => {
    node.write('datasets', 'rpool/data/subvol-107-disk-0\tfilesystem\t1\t2\tyes\t/rpool/data/subvol-107-disk-0\n');
    node.write('snapshots', 'rpool/data/subvol-107-disk-0@__replicate_107-0_1__\t1\t1\t1\t6\t0\n');
    const told = await result('zfs.snapshots', { vmid: 107 });
    expect([told.here, told.snapshots.length, told.snapshots[0].hidden]).toEqual([false, 1, true]);
    node.write('datasets', `${node.read('datasets')}tank\tfilesystem\t1\t2\tyes\t/tank\n`);
    expect(await result('zfs.snapshots', { vmid: 108 })).toMatchObject({ volumes: [], snapshots: [] });
  });

  test('is unavailable where zfs answers nothing', async () => {
    expect(expectKind(await node.ask('zfs.snapshots', { vmid: 103 }), 'unavailable')).toContain(
      'dataset does not exist',
    );
  });
});
