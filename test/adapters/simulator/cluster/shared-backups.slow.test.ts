import { expect, test } from 'vitest';
import { backupServerStorage, HOST, openSpareWorld, SPARE_HOST } from '../../../support/fakes/spare-world.ts';

const spareWith = (place: Record<string, string>, id = 'pbs') => ({
  ...SPARE_HOST,
  backups: [backupServerStorage(id, place)],
});

test('the bot restores a dead host’s container on a spare, which calls the storage otherwise', async () => {
  const world = await openSpareWorld({ sites: { spare: spareWith({}, 'vault') } });
  await world.dies('prod');

  const { request, text } = await world.carriesOut('restore 101 overwrite:yes start:yes cluster:spare');

  expect(request?.state, text).toBe('done');
  expect(world.readNote('spare', 101)).toBe('night');
});

test('in a shared namespace, a cluster prunes what the other has written', async () => {
  const world = await openSpareWorld();
  await world.restoresInProxmox('spare', 100, { start: false });
  const [old] = world.prod.backups.of(100);

  await world.asRoot('spare', 'POST', '/nodes/virt2/vzdump', {
    vmid: 100,
    storage: 'pbs',
    'prune-backups': 'keep-last=1',
  });

  expect(world.prod.backups.of(100).map(({ ctime }) => ctime > old!.ctime)).toEqual([true]);
});

test('another user sees the backups only as a reader, and even then cannot add to their group', async () => {
  const world = await openSpareWorld({ sites: { spare: spareWith({ username: 'spare@pbs' }) } });
  expect(world.spare.backups.of(100)).toEqual([]);

  world.fleet.backupServer.datastore().readers.add('spare@pbs');
  await world.restoresInProxmox('spare', 100, { start: false });

  expect(await world.asRoot('spare', 'POST', '/nodes/virt2/vzdump', { vmid: 100, storage: 'pbs' })).toBe('job errors');
  expect(world.prod.backups.of(100)).toHaveLength(1);
});

test('a backup opens only with its key, and is not listed in another namespace', async () => {
  const prod = { ...HOST, backups: [backupServerStorage('pbs', { 'encryption-key': 'aa:bb' })] };
  const places: Record<string, Record<string, string>> = {
    same: { 'encryption-key': 'aa:bb' },
    other: { 'encryption-key': 'cc:dd' },
    none: {},
    apart: { namespace: 'spare' },
  };
  const backups = Object.entries(places).map(([id, place]) => backupServerStorage(id, place));
  const world = await openSpareWorld({ sites: { prod, spare: { ...SPARE_HOST, backups } } });

  const seen = world.spare.backups.of(100).map(({ storage, keyTrouble }) => [storage, keyTrouble]);

  expect(Object.fromEntries(seen)).toStrictEqual({ same: undefined, other: 'wrong', none: 'missing' });
});
