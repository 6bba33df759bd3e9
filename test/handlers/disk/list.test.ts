import { describe, expect, test } from 'vitest';
import { chooseFreeKey } from '../../../handlers/disk/changes/new-place.ts';
import type { GuestDetail, GuestType } from '../../../src/core/cluster/guests.ts';
import { parseGuestSetup } from '../../../src/core/pve/guest-config.ts';
import { answerOf, planOf, refusalOf } from '../../support/commands/call-command.ts';
import { fourNodes } from '../../support/commands/fake-cluster-reader.ts';
import { changed } from '../../support/commands/normal-cases.ts';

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

  test.each(['efidisk0', 'tpmstate0'])('takes no disk of data as %s, but the old copy of it', async (instead) => {
    const world = fourNodes();
    const { volumes } = parseGuestSetup({
      [instead]: 'local-zfs:vm-200-disk-1,size=4M',
      unused0: 'local-zfs:vm-200-disk-2,size=32G',
      unused1: 'local-zfs:vm-200-disk-3,size=4M',
    });
    changed(200, { volumes })(world);
    const stored = { vmid: 200, content: 'images', at: 0, protected: false };
    world.contents = { 'ovh3/local-zfs': volumes.map(({ bytes = 0, volid }) => ({ ...stored, volid, size: bytes })) };
    const { why } = await refusalOf('disk attach', { vmid: '200', volume: 'unused0', instead }, world);
    expect(why).toContain(`is 32 GiB, so it may hold data, which the VM would overwrite as ${instead}`);
    const plan = await planOf('disk attach', { vmid: '200', volume: 'unused1', instead }, world);
    expect(plan.title).toContain(`in place of its ${instead}`);
  });

  function worldWithVm(status: 'running' | 'paused') {
    const world = fourNodes();
    const disks = { scsi0: 'local-zfs:vm-200-disk-0,size=32G', unused0: 'local-zfs:vm-200-disk-1,size=32G' };
    changed(200, { status, volumes: parseGuestSetup(disks).volumes })(world);
    return world;
  }

  test('gives a VM as long to shut down as vm shutdown does, and says that HA then forces it off', async () => {
    const options = { vmid: '200', instead: 'scsi0' };
    const world = worldWithVm('running');
    const lateDanger = async () =>
      (await planOf('disk attach', options, world)).risks.find(({ code }) => code === 'ha-shutdown-late')?.says;
    expect(await lateDanger()).toBeUndefined();
    world.services = [{ sid: 'vm:200', node: 'ovh3', state: 'started' }];
    expect(await lateDanger()).toMatch(/^HA waits 3 min .* stopped by force and loses unsaved data/);
  });

  test('refuses to exchange a disk of a paused VM, which cannot shut down', async () => {
    const { why } = await refusalOf('disk attach', { vmid: '200', instead: 'scsi0' }, worldWithVm('paused'));
    expect(why).toBe('The guest is paused, and cannot shut down by itself');
  });

  test('refuses a volume that is gone, which Proxmox would take as a root disk', async () => {
    const world = { ...worldWith(), contents: { 'ovh1/local-zfs': [] } };
    const { why } = await refusalOf('disk attach', { vmid: '103', instead: 'rootfs' }, world);
    expect(why).toBe('The entry unused0 names local-zfs:subvol-103-disk-2, which is not on ovh1');
  });
});

describe('a disk of a running VM on another storage', () => {
  const VM_DISKS = {
    scsi0: 'local-zfs:vm-200-disk-0,discard=on,size=8G',
    tpmstate0: 'local-zfs:vm-200-disk-1,size=4M',
  };

  async function planned(command: string, options: Record<string, string>, kind: object, major = 9) {
    const world = fourNodes();
    world.version.major = major;
    changed(200, { status: 'running', volumes: parseGuestSetup(VM_DISKS).volumes })(world);
    const nas = { id: 'nas', type: 'nfs', content: ['images'], shared: true, active: true, free: 1e12, ...kind };
    for (const [node, storages] of Object.entries(world.storages)) world.storages[node] = [...storages, nas];
    const { risks, steps } = await planOf(command, { vmid: '200', storage: 'nas', ...options }, world);
    return {
      names: steps.map(({ name }) => name),
      sent: JSON.stringify(steps.map(({ call }) => call)),
      warns: risks.some(({ code }) => code === 'ends-snapshots'),
    };
  }

  test.each([
    [{ type: 'nfs' }, true, false],
    [{ type: 'lvm', hasVolumeChains: true }, true, false],
    [{ type: 'lvm' }, false, true],
    [{ type: 'btrfs' }, false, false],
  ])('on %o is qcow2 (%s), or is said to end its snapshots (%s)', async (kind, isQcow2, warns) => {
    const added = await planned('disk add', { disk: '5' }, kind);
    const moved = await planned('disk move', { volume: 'scsi0' }, kind);
    for (const plan of [added, moved]) expect([plan.sent.includes('qcow2'), plan.warns]).toEqual([isQcow2, warns]);
    expect(added.sent).toContain('discard=on');
    expect(moved.names).toEqual(['move']);
  });

  test.each([8, 9])('takes a shutdown if it is the TPM state, which stays raw on 8 (Proxmox %i)', async (major) => {
    expect(await planned('disk move', { volume: 'tpmstate0' }, {}, major)).toMatchObject({
      names: ['shutdown', 'move', 'start'],
      warns: major === 8,
    });
  });
});

describe('a new disk', () => {
  const keys = (bus: string, count: number) => Array.from({ length: count }, (_, place) => `${bus}${place}`);
  const setupWith = (taken: readonly string[]) =>
    parseGuestSetup(Object.fromEntries(taken.map((key) => [key, 'local-zfs:vm-200-disk-0'])));
  const keyFor = (type: GuestType, taken: readonly string[], pending: readonly string[] = []) =>
    chooseFreeKey({ ...setupWith(taken), type, next: setupWith(pending) } as GuestDetail, 'Not added');

  test.each([
    ['the first gap', 'lxc', ['rootfs', 'mp0', 'mp2'], [], 'mp1'],
    ['no key that waits for the next start', 'lxc', ['rootfs', 'mp0'], ['mp1'], 'mp2'],
    ['the bus of the disk that a VM starts from', 'qemu', ['efidisk0', 'virtio0'], [], 'virtio1'],
    ['SATA beside IDE', 'qemu', ['ide0'], [], 'sata0'],
    ['SCSI where there is no disk', 'qemu', [], [], 'scsi0'],
  ] as const)('takes %s', (_says, type, taken, pending, key) => expect(keyFor(type, taken, pending)).toBe(key));

  test.each([
    ['mp', 'lxc', 256],
    ['scsi', 'qemu', 31],
    ['virtio', 'qemu', 16],
    ['sata', 'qemu', 6],
  ] as const)('takes the last place for %s, and is refused after that', (bus, type, places) => {
    expect(keyFor(type, keys(bus, places - 1))).toBe(`${bus}${places - 1}`);
    expect(() => keyFor(type, keys(bus, places))).toThrow(`${places} places`);
  });
});

test('the protection that is lifted to remove a disk is set again, however the run ends', async () => {
  const world = worldWith();
  changed(103, { protection: true })(world);
  const { steps } = await planOf('disk remove', { vmid: '103' }, world);
  const protection = (value: number) => ({ call: { params: { protection: value } } });
  expect(steps).toMatchObject([
    { ...protection(0), temporary: true, undo: [protection(1)] },
    { probe: { kind: 'disk-removed' } },
    { ...protection(1), goesWith: steps[0]?.name },
  ]);
});
