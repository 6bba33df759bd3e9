import { expect, test } from 'vitest';
import { both, eachTestHasBoth, locked, modes, real, simulator } from '../both.ts';

/** A smaller disk: the program and the simulator's stand-in of it say the same. */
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
