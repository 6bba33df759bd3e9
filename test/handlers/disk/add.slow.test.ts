import { describe, expect, test } from 'vitest';
import { DEFAULT_PVE } from '../../../adapters/simulator/index.ts';
import type { World } from '../../support/fakes/bot-world.ts';
import { PVE_VERSIONS } from '../../support/setup/extent.ts';
import { DAY_MS, killAt, openToInterrupt, whenJournalWrites, wiki } from './interruptions.ts';
import { configOf, openWithStorages } from './storage-world.ts';

async function run(world: World, line: string, title: string, end: 'done' | 'failed' = 'done') {
  await world.oscar.says(line);
  const asked = await world.oscar.reads(title);
  await world.oscar.runsIt(title);
  await world.becomes(end, line.split(' ', 2).join(' '));
  return asked;
}

describe.each(PVE_VERSIONS)('on Proxmox VE %s', (pve) => {
  test('disk add uses the storage of the first disk, with backups, and the container keeps running and protected', async () => {
    const world = await openWithStorages(pve, { ssh: true });
    const asked = await run(world, 'disk add 117 50G /srv/new', 'add a disk to CT 117');
    await world.oscar.reads('Disk added: CT 117 wiki has mp0, 50 GiB on local-zfs');
    expect(asked).toContain('and then on again');
    expect(asked).not.toContain('not known');
    expect(world.writes().join()).not.toContain('/status/');
    expect(configOf(world, 117)).toMatchObject({
      protection: 1,
      mp0: 'local-zfs:subvol-117-disk-1,backup=1,mp=/srv/new,size=50G',
    });
  });

  test('a protected VM gets a disk without its protection being touched', async () => {
    const world = await openWithStorages(pve);
    await run(world, 'disk add 201 disk:20', 'add a disk to VM 201');
    expect(await world.oscar.reads('Disk added')).toContain('lsblk');
    expect(configOf(world, 201)['scsi1']).toBe('local-zfs:vm-201-disk-1,backup=1,size=20G');
    expect(world.writes()).toEqual(['POST /nodes/ovh1/qemu/201/config']);
  });
});

test('a stopped container outside ZFS gets no disk until it runs, and its path can be checked', async () => {
  const world = await openWithStorages(DEFAULT_PVE, { ssh: true });
  const container = world.guest(120)!;
  const root = world.simulator.world.volumes.find(({ volid }) => String(container.config['rootfs']).startsWith(volid))!;
  Object.assign(root, { volid: 'fast:vm-120-disk-0', storage: 'fast' });
  Object.assign(container.config, { rootfs: 'fast:vm-120-disk-0,size=8G' });
  container.running = false;
  await world.oscar.says('disk add 120 10G /srv/new');
  await world.oscar.reads('only while it runs');
  await world.oscar.clicks('Start 120');
  await world.oscar.runsIt('start CT 120');
  await world.becomes('done', 'ct start');
  expect(await run(world, 'disk add 120 10G /srv/new', 'add a disk to CT 120')).not.toContain('not known');
});

test('a VM without hotplug is said to need a restart', async () => {
  const world = await openWithStorages(DEFAULT_PVE);
  configOf(world, 200)['hotplug'] = '0';
  await run(world, 'disk add 200 disk:20', 'add a disk to VM 200');
  await world.oscar.reads('Restart needed: VM 200 docker-staging gets scsi1 at its next start');
});

test('protection is set again when the disk is refused, even if the answer to lifting it was lost', async () => {
  const world = await openWithStorages(DEFAULT_PVE);
  await world.oscar.says('disk add 117 disk:5 path:/srv/new');
  expect(await world.oscar.reads('add a disk to CT 117')).toContain('Whether /srv/new is empty is not known');
  world.simulator.loseAnswer({ method: 'PUT', path: '/nodes/ovh1/lxc/117/config' });
  await world.oscar.runsIt('add a disk to CT 117');
  await expect.poll(() => configOf(world, 117)['protection'], { interval: 1 }).toBe(0);
  world.simulator.world.state.storages.get('local-zfs')!.content = ['images'];
  await world.becomes('failed', 'disk add');
  await world.oscar.reads('FAILED, undone');
  expect(configOf(world, 117)['protection']).toBe(1);
  expect(configOf(world, 117)['mp0']).toBeUndefined();
});

test('a disk whose call is lost on the way is not asked for twice, and protection does not wait for a person', async () => {
  const world = await openWithStorages(DEFAULT_PVE);
  const put = { method: 'PUT', path: '/nodes/ovh1/lxc/117/config' };
  world.simulator.faults.onRequest(put, { kind: 'delay', ms: 1 });
  world.simulator.faults.onRequest(put, { kind: 'drop' });
  await world.oscar.says('disk add 117 disk:5 path:/srv/new');
  await world.oscar.runsIt('add a disk to CT 117');
  await world.becomes('in-doubt', 'disk add');
  await world.oscar.reads('UNKNOWN', 'Setting the protection of CT 117 wiki: done');
  expect(configOf(world, 117)['protection']).toBe(1);
  expect(configOf(world, 117)['mp0']).toBeUndefined();
});

/** Adds a disk to the protected CT 117, and calls `meanwhile` when that step of the run is done. */
async function addsDiskDisturbed(world: World, step: number, meanwhile: () => void): Promise<void> {
  const write = world.store.writeStep;
  world.store.writeStep = async (row, audit) => {
    await write.call(world.store, row, audit);
    if (row.n === step && row.state === 'done') meanwhile();
  };
  await world.oscar.says('disk add 117 disk:5 path:/srv/new');
  await world.oscar.runsIt('add a disk to CT 117');
}

test.each([
  ['after the disk was added', 'done', 1],
  ['before the disk is added', 'failed', 0],
] as const)('a backup that begins %s delays the protection, and does not cost it', async (_when, state, step) => {
  const world = await openWithStorages(DEFAULT_PVE);
  const guest = world.guest(117)!;
  const backup = Promise.withResolvers<void>();
  await addsDiskDisturbed(world, step, () => {
    guest.lock = 'backup';
    world.simulator.tasks.start({ node: guest.node, type: 'vzdump', id: '117' }, () => backup.promise);
  });
  await world.oscar.reads('waiting for a backup of the guest to end');
  expect(configOf(world, 117)['protection']).not.toBe(1);
  guest.lock = undefined;
  backup.resolve();
  world.clock.passes(60_000);
  await world.becomes(state, 'disk add');
  expect(configOf(world, 117)['protection']).toBe(1);
});

test('no run waits for the lock of a killed backup, and its card says that the protection is off', async () => {
  const world = await openWithStorages(DEFAULT_PVE);
  await addsDiskDisturbed(world, 0, () => Object.assign(world.guest(117)!, { lock: 'backup' }));
  await world.becomes('failed', 'disk add');
  await world.oscar.reads('Setting the protection of CT 117 wiki did not work: CT is locked (backup)');
});

async function addDisk(world: World) {
  await world.oscar.says('disk add 117 5 /srv/new');
  await world.oscar.runsIt('add a disk to CT 117');
}

test.each([
  ['unprotect done', 'failed'],
  ['add intent', 'in-doubt'],
  ['add done', 'done'],
  ['protect intent', 'in-doubt'],
] as const)('a bot that is killed at "%s" sets the protection again, even a day later', async (moment, end) => {
  const world = await openToInterrupt();
  await killAt(world, moment, addDisk, () => world.clock.passes(DAY_MS));
  await world.becomes(end, 'disk add');
  expect(wiki(world).config['protection']).toBe(1);
});

test.each([
  ['unprotect done', 'failed'],
  ['protect intent', 'done'],
] as const)('a cancel at "%s" leaves the guest protected, and the run %s', async (moment, end) => {
  const world = await openToInterrupt();
  void whenJournalWrites(world, moment, async () => world.bot.requests.cancel((await world.request()).id, 'oscar'));
  await addDisk(world);
  await world.becomes(end, 'disk add');
  expect(wiki(world).config['protection']).toBe(1);
  expect('mp0' in wiki(world).config).toBe(end === 'done');
});

test('another disk that has got the key while the bot was away is not replaced', async () => {
  const world = await openToInterrupt();
  const other = 'local-zfs:subvol-117-disk-8,mp=/srv/theirs,size=1G';
  await killAt(world, 'unprotect done', addDisk, () => {
    wiki(world).config['mp0'] = other;
  });
  await world.becomes('failed', 'disk add');
  await world.alice.reads('has got a mp0 meanwhile');
  expect(wiki(world).config).toMatchObject({ mp0: other, protection: 1 });
});
