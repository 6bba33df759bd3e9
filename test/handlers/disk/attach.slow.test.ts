import { describe, expect, test } from 'vitest';
import { DEFAULT_PVE } from '../../../adapters/simulator/index.ts';
import type { World } from '../../support/fakes/bot-world.ts';
import { PVE_VERSIONS } from '../../support/setup/extent.ts';
import { DAY_MS, killAt, openToInterrupt, wiki } from './interruptions.ts';
import { configOf, openWithStorages } from './storage-world.ts';

describe.each(PVE_VERSIONS)('on Proxmox VE %s', (pve) => {
  test('after a move, a button takes a container back to its old disk, and the new one stays', async () => {
    const world = await openWithStorages(pve);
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

test('the old disk of a VM takes the place of the new one with its settings, which then joins as a further disk', async () => {
  const world = await openWithStorages(DEFAULT_PVE);
  await world.oscar.says('disk move 200 tank');
  await world.nina.clicks('Approve', 'move scsi0 of VM 200');
  await world.becomes('done', 'disk move');
  configOf(world, 200)['scsi0'] = 'tank:vm-200-disk-0,discard=on,serial=data,size=1G';
  await world.oscar.says('disk attach 200 instead:scsi0');
  await world.nina.clicks('Approve', 'in place of its scsi0');
  await world.becomes('done', 'disk attach');
  expect(configOf(world, 200)['scsi0']).toMatch(/^local-zfs:vm-200-disk-0,discard=on,serial=data,size=\d\d+G$/);
  expect(world.guest(200)?.running).toBe(true);

  await world.vera.says('disk list 200');
  const list = await world.vera.reads('1 disk, 1 unused: VM 200');
  expect(list).toContain('/pve disk remove vmid:200 volume:tank:vm-200-disk-0');
  await world.oscar.says('disk attach vmid:200 volume:tank:vm-200-disk-0 backup:no');
  await world.nina.reads('as scsi1', 'the same UUIDs', 'No backup will hold');
  await world.nina.clicks('Approve', 'as scsi1');
  await world.oscar.reads('Disk attached: scsi1', 'Do not format it');
  expect(configOf(world, 200)['scsi1']).toMatch(/^tank:vm-200-disk-0,backup=0/);
  expect(Object.keys(configOf(world, 200)).filter((key) => key.startsWith('unused'))).toEqual([]);
});

const OLD_DISK = 'tank:subvol-117-disk-7';

async function exchangeRootDisk(world: World) {
  const { volumes } = world.simulator.world;
  const root = volumes.find(
    ({ vmid, node, content }) => vmid === 117 && node === wiki(world).node && content !== 'backup',
  )!;
  volumes.push({ ...root, volid: OLD_DISK, storage: 'tank' });
  wiki(world).config['unused0'] = OLD_DISK;
  await world.oscar.says('disk attach 117 instead:rootfs');
  await world.nina.clicks('Approve', 'in place of its rootfs');
}

test.each([
  ['unprotect done', 'failed'],
  ['attach intent', 'in-doubt'],
  ['attach done', 'done'],
] as const)(
  'a bot that is killed at "%s" of an exchange starts and protects the container again',
  async (moment, end) => {
    const world = await openToInterrupt();
    await killAt(world, moment, exchangeRootDisk, () => world.clock.passes(DAY_MS));
    await world.becomes(end, 'disk attach');
    expect(wiki(world)).toMatchObject({ running: true, config: { protection: 1 } });
    expect(wiki(world).config['unused0']).toBe(end === 'done' ? 'local-zfs:subvol-117-disk-0' : OLD_DISK);
  },
);

test.each([
  [
    `no longer has ${OLD_DISK} as unused0`,
    (world: World) => Object.assign(wiki(world).config, { unused0: 'tank:subvol-117-disk-8' }),
  ],
  [
    'no longer has local-zfs:subvol-117-disk-0 as rootfs',
    (world: World) => Object.assign(wiki(world).config, { rootfs: 'tank:subvol-117-disk-8' }),
  ],
  ['was started meanwhile', (world: World) => Object.assign(wiki(world), { running: true })],
])('no disk is exchanged in a container that %s', async (objection, meanwhile) => {
  const world = await openToInterrupt();
  await killAt(world, 'unprotect done', exchangeRootDisk, () => void meanwhile(world));
  await world.becomes('failed', 'disk attach');
  await world.oscar.reads(objection);
  expect(wiki(world).config['rootfs']).not.toContain(OLD_DISK);
});
