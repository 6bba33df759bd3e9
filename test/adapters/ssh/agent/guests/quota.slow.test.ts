import { describe, expect, test } from 'vitest';
import { both, eachTestHasBoth, locked, modes, real, simulator } from '../both.ts';
import { GUEST_IN_CLUSTER, NO_QUORUM, vmid } from '../guest-in-cluster.ts';
import {
  type Call,
  CT,
  eachTestHasNode,
  expectFailure,
  expectRefusal,
  failing,
  instead,
  type Row,
} from '../scenario.ts';

/** A smaller disk: the program and the simulator's stand-in of it say the same. */
describe('on a node that has a twin', () => {
  eachTestHasBoth();

  const smaller = { vmid: 103, disk: 'rootfs', mib: 4096 };

  test('a container on ZFS gets a smaller quota, once', async () => {
    simulator.world.volumes.find(({ vmid }) => vmid === 103)!.used = 1;
    const set = { command: ['zfs', 'set', 'refquota=4294967296', 'rpool/data/subvol-103-disk-0'], stdin: 0 };
    const rescan = { command: ['pct', 'rescan', '--vmid', '103'], stdin: 0 };
    expect(await modes('ct.quota', smaller, 'probe', 'dry-run', 'run', 'probe', 'run')).toEqual([
      { state: 'absent', evidence: 'rootfs has 8192 MiB' },
      { would: [set, rescan] },
      { ...smaller, changed: true },
      { state: 'already', evidence: 'rootfs has 4096 MiB' },
      { ...smaller, changed: false },
    ]);
    expect(await both('ct.quota', { ...smaller, mib: 6000 })).toMatchObject({ kind: 'conflict' });
  });

  test('never below what it uses and some more', async () => {
    const gib = 1024 ** 3;
    simulator.world.volumes.find(({ vmid }) => vmid === 103)!.used = 5 * gib;
    real.write('datasets', `rpool/data/subvol-103-disk-0\tfilesystem\t${9 * gib}\t${5 * gib}\tyes\t/x\t1\n`);
    expect(await both('ct.quota', { ...smaller, mib: 5631 }, 'dry-run')).toMatchObject({
      kind: 'refused',
      why: 'it uses 5120 MiB, so it needs at least 5632 MiB',
    });
    expect(await both('ct.quota', { ...smaller, mib: 5632 })).toMatchObject({ changed: true });
  });

  test('refuses a locked container, another one of that number, and disks that it does not have', async () => {
    expect(await both('ct.quota', { ...smaller, disk: 'mp3' })).toMatchObject({ kind: 'not-found' });
    expect(await both('ct.quota', { ...smaller, disk: '../x' })).toMatchObject({ kind: 'bad-input' });
    expect(await both('ct.quota', { ...smaller, mib: 1.5 })).toMatchObject({ kind: 'bad-input' });
    locked('backup');
    expect(await both('ct.quota', smaller)).toMatchObject({ kind: 'conflict' });
  });
});

describe('guards', () => {
  eachTestHasNode(GUEST_IN_CLUSTER);
  const QUOTA: Call = ['ct.quota', { vmid, disk: 'rootfs', mib: 1024 }];

  // biome-ignore format: this is a table
  test.each<Row>([
    ['a quota that cannot be read is not taken for none', instead('zfs', 'get', failing('I/O error')), QUOTA, 'unavailable: zfs said: I/O error'],
    ['a quota that zfs refuses is not reported as set', instead('zfs', 'set', failing('I/O error')), QUOTA, 'refused: zfs said: I/O error'],
    ['no quota is set on a storage that Proxmox does not know', { [CT]: 'rootfs: gone:subvol-103-disk-0\n' }, QUOTA, 'unavailable: has no storage gone'],
    ['no quota is set on a storage of other nodes', { 'machine/etc/pve/storage.cfg': 'zfspool: local-zfs\n\tpool rpool/data\n\tnodes ovh2\n' }, QUOTA, 'not-found: is not a ZFS volume of this node'],
  ])('%s', (_name, given, call, refusal) => expectRefusal(call, refusal, given));

  test('no quota is set on the disk of another guest', () =>
    expectRefusal(QUOTA, 'not-found: is no ZFS volume of its own', {
      [CT]: 'rootfs: local-zfs:subvol-104-disk-0\n',
      datasets: 'rpool/data/subvol-104-disk-0\tfilesystem\t1\t1\tyes\t/x\t1000\n',
    }));

  test('no quota is set on a copy of the volume in another place', () =>
    expectRefusal(QUOTA, 'not-found: is not a ZFS volume of this node', {
      datasets: 'rpool/backup/subvol-103-disk-0\tfilesystem\t1\t1\tyes\t/x\t1000\n',
    }));

  test('a quota that Proxmox has not noted is in doubt', () =>
    expectFailure(QUOTA, 'in-doubt: pct said: no quorum', { 'tools/pct': NO_QUORUM }));
});
