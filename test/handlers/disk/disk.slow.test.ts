import { expect, test } from 'vitest';
import { DEFAULT_PVE } from '../../../adapters/simulator/index.ts';
import { configOf, openWithStorages } from './storage-world.ts';

test('what would hide data, break replication or not fit is refused before anybody is asked', async () => {
  const world = await openWithStorages(DEFAULT_PVE, { ssh: true });
  const refusals = {
    'disk add 103 disk:5 path:/etc/nginx': '/etc/nginx is not empty',
    'disk add 103 disk:5 path:/etc/hosts': 'is not a folder',
    'disk add 103 disk:5 path:/srv,backup=0': 'is not a mount point',
    'disk add 103 disk:5': 'needs a mount point',
    'disk add 200 disk:5 path:/srv': 'takes no path',
    'disk add 200 disk:5T': 'do not fit',
    'disk add 103 disk:5 path:/new storage:fast': 'or add replicate:no',
    'disk move 103 solo': 'which has no active storage solo',
    'disk move 103 backups': 'takes no disks of containers',
    'disk remove 103 rootfs': 'only unused disks are deleted',
  };
  for (const [line, refusal] of Object.entries(refusals)) {
    await world.alice.says(line);
    await world.alice.reads(refusal);
  }
  expect(world.writes()).toEqual([]);
});

test('a new container takes further disks, which are backed up', async () => {
  const world = await openWithStorages(DEFAULT_PVE);
  await world.oscar.says('ct create hostname:files node:ovh1 vmid:150 disk:20,/srv/data=100');
  expect(await world.oscar.reads('CT 150 files')).toContain('20 GiB disk, 100 GiB at /srv/data');
  await world.nina.clicks('Approve', 'CT 150 files');
  await world.becomes('done', 'ct create');
  expect(configOf(world, 150)['mp0']).toBe('local-zfs:subvol-150-disk-1,backup=1,mp=/srv/data,size=100G');
});
