import { afterEach, describe, expect, test } from 'vitest';
import { demoWorld } from '../../../adapters/simulator/index.ts';
import { openWorld, TWO_OTHERS, type World, type WorldOptions } from '../../support/fakes/bot-world.ts';
import { PVE_VERSIONS } from '../../support/setup/extent.ts';

let world: World;
afterEach(() => world.close());

/** `tank` is on every node, `fast` cannot be replicated, and only ovh2 has `solo`. */
async function openWithStorages(pve: '8.4' | '9.2', options: WorldOptions = {}) {
  const demo = demoWorld(pve);
  const content = ['images', 'rootdir'];
  const total = 500 * 1024 ** 3;
  const storages = [
    ...demo.storages,
    { id: 'tank', type: 'zfspool', content, total } as const,
    { id: 'fast', type: 'lvmthin', content, total } as const,
    { id: 'solo', type: 'zfspool', content, total, nodes: ['ovh2'] } satisfies (typeof demo.storages)[number],
  ];
  world = await openWorld({ ...options, simulator: { pve, world: { ...demo, storages } } });
}

const config = (vmid: number) => world.guest(vmid)!.config;

async function run(line: string, title: string, end: 'done' | 'failed' = 'done') {
  await world.oscar.says(line);
  const asked = await world.oscar.reads(title);
  await world.oscar.runsIt(title);
  await world.becomes(end, line.split(' ', 2).join(' '));
  return asked;
}

describe.each(PVE_VERSIONS)('on Proxmox VE %s', (pve) => {
  test('a protected container gets a disk that is backed up, and is protected afterwards', async () => {
    await openWithStorages(pve, { ssh: true });
    const asked = await run('disk add 117 50G /srv/new', 'add a disk to CT 117');
    await world.oscar.reads('Disk added: CT 117 wiki has mp0, 50 GiB on local-zfs');
    expect(asked).toContain('and then on again');
    expect(asked).not.toContain('not known');
    expect(config(117)).toMatchObject({
      protection: 1,
      mp0: 'local-zfs:subvol-117-disk-1,backup=1,mp=/srv/new,size=50G',
    });
  });

  test('a protected VM gets a disk without its protection being touched', async () => {
    await openWithStorages(pve);
    await run('disk add 201 disk:20', 'add a disk to VM 201');
    expect(await world.oscar.reads('Disk added')).toContain('lsblk');
    expect(config(201)['scsi1']).toBe('local-zfs:vm-201-disk-1,backup=1,size=20G');
    expect(world.writes()).toEqual(['POST /nodes/ovh1/qemu/201/config']);
  });

  test('after a move, a button takes a container back to its old disk, and the new one stays', async () => {
    await openWithStorages(pve);
    await world.oscar.says('disk move 117 tank');
    await world.nina.clicks('Approve', 'move rootfs of CT 117');
    await world.oscar.clicks('Go back to the old disk', 'Disk moved');
    await world.nina.reads(
      'in place of its rootfs',
      'does not contain anything that was written after',
      'is shut down',
    );
    await world.nina.clicks('Approve', 'in place of its rootfs');
    await world.oscar.reads('Disk attached: rootfs of CT 117 wiki is local-zfs:subvol-117-disk-0');
    expect(world.guest(117)).toMatchObject({
      running: true,
      config: {
        protection: 1,
        rootfs: expect.stringMatching(/^local-zfs:subvol-117-disk-0,size=\d+G$/),
        unused0: 'tank:subvol-117-disk-0',
      },
    });
  });
});

test('a VM without hotplug is said to need a restart', async () => {
  await openWithStorages('9.2');
  config(200)['hotplug'] = '0';
  await run('disk add 200 disk:20', 'add a disk to VM 200');
  await world.oscar.reads('Restart needed: VM 200 docker-staging gets scsi1 at its next start');
});

test('protection is set again when the disk is refused, even if the answer to lifting it was lost', async () => {
  await openWithStorages('9.2');
  await world.oscar.says('disk add 117 disk:5 path:/srv/new');
  expect(await world.oscar.reads('add a disk to CT 117')).toContain('Whether /srv/new is empty is not known');
  world.simulator.loseAnswer({ method: 'PUT', path: '/nodes/ovh1/lxc/117/config' });
  await world.oscar.runsIt('add a disk to CT 117');
  await expect.poll(() => config(117)['protection'], { interval: 1 }).toBe(0);
  world.simulator.world.state.storages.get('local-zfs')!.content = ['images'];
  await world.becomes('failed', 'disk add');
  await world.oscar.reads('FAILED, undone');
  expect(config(117)['protection']).toBe(1);
  expect(config(117)['mp0']).toBeUndefined();
});

test('what would hide data, break replication or not fit is refused before anybody is asked', async () => {
  await openWithStorages('9.2', { ssh: true });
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

test('a container is off for its move, and runs again on the new disk or, after a failure, on the old', async () => {
  await openWithStorages('9.2');
  world.simulator.onTask({ type: 'move_volume' }, { fail: 'rsync failed', stage: 'copying' });
  await world.oscar.says('disk move 120 tank');

  await world.nina.clicks('Approve', 'move rootfs of CT 120');
  await world.becomes('failed', 'disk move');
  expect(world.guest(120)).toMatchObject({ running: true, lock: undefined });
  await world.oscar.says('disk move 117 tank');
  expect(await world.oscar.reads('move rootfs of CT 117')).toMatch(/Down for.*about 1 min/s);
  await world.nina.clicks('Approve', 'move rootfs of CT 117');
  await world.oscar.reads('Disk moved');
  expect(world.guest(117)).toMatchObject({ running: true, config: { unused0: 'local-zfs:subvol-117-disk-0' } });
  expect(config(117)['rootfs']).toContain('tank:subvol-117-disk-0');
});

test('a plan names the nodes where HA could not start the guest, and does not say that a moved one stays off', async () => {
  await openWithStorages('9.2');
  await world.oscar.says('disk move 201 tank');
  await world.oscar.reads('move scsi0 of VM 201', 'HA may move the guest to ovh2, ovh3, ovh4');
  await world.oscar.says('disk move 103 tank');
  expect(await world.oscar.reads('move rootfs of CT 103', 'HA manages this guest')).not.toMatch(
    /keeps the guest off|HA may move/,
  );
});

async function approveDestruction(title: string, vmid: number) {
  await world.oscar.clicks('Approve', title);
  await world.nina.clicks('Approve', title);
  await world.alice.reads(title, 'nina approved');
  await world.alice.confirms(String(vmid));
}

test('a VM moves its disk while it runs, and the button of the result deletes the old one', async () => {
  await openWithStorages('9.2', { config: { policy: TWO_OTHERS } });
  await world.alice.says('disk move 201 tank');
  await world.nina.clicks('Approve', 'move scsi0 of VM 201');
  await world.alice.clicks('Remove the old disk', 'Disk moved');
  await approveDestruction('delete unused disk', 201);
  await world.becomes('done', 'disk remove');
  expect(world.guest(201)).toMatchObject({ running: true, config: { protection: 1 } });
  expect(config(201)['unused0']).toBeUndefined();
  expect(world.simulator.world.volumesOn('ovh1', 'local-zfs').map(({ vmid }) => vmid)).not.toContain(201);
});

test('protection is lifted for good only with approvals, and a button sets it again', async () => {
  await openWithStorages('9.2', { config: { policy: TWO_OTHERS } });
  await world.alice.says('ct unprotect 117');
  await approveDestruction('unprotect CT 117', 117);
  await world.alice.reads('Protection lifted: CT 117 wiki');
  expect(config(117)['protection']).toBe(0);
  await world.alice.clicks('Protect 117 again', 'Protection lifted');
  await world.alice.runsIt(' protect CT 117');
  await world.becomes('done', 'ct protect');
  expect(config(117)['protection']).toBe(1);
});

test('a new container takes further disks, which are backed up', async () => {
  await openWithStorages('9.2');
  await world.oscar.says('ct create hostname:files node:ovh1 vmid:150 disk:20,/srv/data=100');
  expect(await world.oscar.reads('CT 150 files')).toContain('20 GiB disk, 100 GiB at /srv/data');
  await world.nina.clicks('Approve', 'CT 150 files');
  await world.becomes('done', 'ct create');
  expect(config(150)['mp0']).toBe('local-zfs:subvol-150-disk-1,backup=1,mp=/srv/data,size=100G');
});

test('a disk whose call is lost on the way is not asked for twice, and protection does not wait for a person', async () => {
  await openWithStorages('9.2');
  const put = { method: 'PUT', path: '/nodes/ovh1/lxc/117/config' };
  world.simulator.faults.onRequest(put, { kind: 'delay', ms: 1 });
  world.simulator.faults.onRequest(put, { kind: 'drop' });
  await world.oscar.says('disk add 117 disk:5 path:/srv/new');
  await world.oscar.runsIt('add a disk to CT 117');
  await world.becomes('in-doubt', 'disk add');
  await world.oscar.reads('UNKNOWN', 'Setting the protection of CT 117 wiki: done');
  expect(config(117)['protection']).toBe(1);
  expect(config(117)['mp0']).toBeUndefined();
});

/** Adds a disk to the protected CT 117, and calls `meanwhile` when that step of the run is done. */
async function addsDiskDisturbed(step: number, meanwhile: () => void): Promise<void> {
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
  await openWithStorages('9.2');
  const guest = world.guest(117)!;
  const backup = Promise.withResolvers<void>();
  await addsDiskDisturbed(step, () => {
    guest.lock = 'backup';
    world.simulator.tasks.start({ node: guest.node, type: 'vzdump', id: '117' }, () => backup.promise);
  });
  await world.oscar.reads('waiting for a backup of the guest to end');
  expect(config(117)['protection']).not.toBe(1);
  guest.lock = undefined;
  backup.resolve();
  world.clock.passes(60_000);
  await world.becomes(state, 'disk add');
  expect(config(117)['protection']).toBe(1);
});

test('no run waits for the lock of a killed backup, and its card says that the protection is off', async () => {
  await openWithStorages('9.2');
  await addsDiskDisturbed(0, () => Object.assign(world.guest(117)!, { lock: 'backup' }));
  await world.becomes('failed', 'disk add');
  await world.oscar.reads('Setting the protection of CT 117 wiki did not work: CT is locked (backup)');
});

test('a bot that is stopped while it deletes a disk sets the protection again, even after a day away', async () => {
  await openWithStorages('9.2', { config: { policy: TWO_OTHERS } });
  config(201)['unused0'] = 'local-zfs:vm-201-disk-7';
  world.tasks.hold(() => config(201)['protection'] === 0);
  await world.alice.says('disk remove 201');
  await approveDestruction('delete unused disk', 201);
  await expect.poll(() => world.writes()).toContain('POST /nodes/ovh1/qemu/201/config');
  await world.restart(() => {
    world.clock.passes(24 * 3600 * 1000);
    world.tasks.release();
  });
  await expect.poll(() => config(201)['protection']).toBe(1);
  expect(config(201)['unused0']).toBeUndefined();
  expect(world.writes().filter((write) => write.startsWith('POST'))).toHaveLength(1);
});

test('the old disk of a VM takes the place of the new one with its settings, which then joins as a further disk', async () => {
  await openWithStorages('9.2');
  await world.oscar.says('disk move 200 tank');
  await world.nina.clicks('Approve', 'move scsi0 of VM 200');
  await world.becomes('done', 'disk move');
  config(200)['scsi0'] = 'tank:vm-200-disk-0,discard=on,serial=data,size=1G';
  await world.oscar.says('disk attach 200 instead:scsi0');
  await world.nina.clicks('Approve', 'in place of its scsi0');
  await world.becomes('done', 'disk attach');
  expect(config(200)['scsi0']).toMatch(/^local-zfs:vm-200-disk-0,discard=on,serial=data,size=\d\d+G$/);
  expect(world.guest(200)?.running).toBe(true);

  await world.vera.says('disk list 200');
  const list = await world.vera.reads('1 disk, 1 unused: VM 200');
  expect(list).toContain('/pve disk remove vmid:200 volume:tank:vm-200-disk-0');
  await world.oscar.says('disk attach vmid:200 volume:tank:vm-200-disk-0 backup:no');
  await world.nina.reads('as scsi1', 'the same UUIDs', 'No backup will hold');
  await world.nina.clicks('Approve', 'as scsi1');
  await world.oscar.reads('Disk attached: scsi1', 'Do not format it');
  expect(config(200)['scsi1']).toMatch(/^tank:vm-200-disk-0,backup=0/);
  expect(Object.keys(config(200)).filter((key) => key.startsWith('unused'))).toEqual([]);
});
