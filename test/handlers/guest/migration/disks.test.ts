import { expect, test } from 'vitest';
import type { Storage, Volume } from '../../../../src/core/cluster/cluster.ts';
import { refusalOf } from '../../../support/commands/call-command.ts';
import { fourNodes, GIB } from '../../../support/commands/fake-cluster-reader.ts';
import { copiedBeforeRestoreAt } from '../../../support/commands/replication-times.ts';
import {
  disks,
  type Given,
  guest,
  scenarioWith,
  storage,
  underHa,
  world as worldWith,
} from '../../../support/commands/scenario.ts';
import { CT, having } from '../placement/configured-guests.ts';
import { places, possible, why } from './judged-targets.ts';

const disk = (more: Partial<Volume> = {}): Volume => ({
  ...{ key: 'scsi0', storage: 'local-zfs', volid: 'local-zfs:vm-200-disk-0', size: '80G', replicate: true },
  ...more,
});

test('what replication leaves out is copied although there is a replica', async () => {
  const data = { ...disk({ key: 'mp0', volid: 'local-zfs:subvol-103-disk-1', size: '100G' }), replicate: false };
  expect((await places(103, { volumes: [data] }))[0]).toMatchObject({ node: 'ovh3', copies: 100 * GIB });
});

test.each([
  ['lxc', []],
  ['qemu', ['old-copy']],
] as const)('a move of a restored %s does not count on its old copy, and is stopped by %j', async (type, codes) => {
  const world = fourNodes();
  world.states = world.states.map((state) => ({ ...state, ...copiedBeforeRestoreAt(state.lastGoodRun) }));
  const root = disk({ volid: 'local-zfs:vm-103-disk-0', size: '8G' });
  const target = (await places(103, { type, volumes: [root] }, world)).find(({ node }) => node === 'ovh3')!;
  expect(target.against.map(({ code }) => code)).toEqual(codes);
  expect([target.copies, target.replica]).toEqual([8 * GIB, undefined]);
});

test('shared disks stay where they are', async () => {
  const world = fourNodes();
  const ceph: Storage = { ...world.storages['ovh1']![0]!, id: 'ceph', type: 'rbd', shared: true, free: 0 };
  for (const all of Object.values(world.storages)) all.push(ceph);
  const all = await places(110, { volumes: [disk({ storage: 'ceph', volid: 'ceph:vm-110-disk-0' })] }, world);
  expect(all.map(({ copies }) => copies)).toEqual([0, 0, 0]);
  expect(possible(all)).toHaveLength(3);
});

test.each([
  [disk({ key: 'ide2', storage: 'local', volid: 'local:iso/debian.iso' }), 'local:iso/debian.iso is in its drive ide2'],
  [disk({ key: 'ide2', storage: undefined, volid: 'cdrom' }), 'ide2 is the CD drive of ovh3'],
  [
    disk({ volid: 'local-zfs:base-9000-disk-0/vm-200-disk-0' }),
    'local-zfs:base-9000-disk-0/vm-200-disk-0 is a linked clone, which needs the template on its node',
  ],
])('a VM with %o stays', async (volume, reason) => {
  expect(why(await places(200, { volumes: [disk({ volid: 'local-zfs:vm-200-disk-9' }), volume] }), 'ovh1')).toEqual([
    reason,
  ]);
});

test('a running VM cannot take snapshots along; a container on ZFS can, on LVM it cannot', async () => {
  const world = fourNodes();
  const own = disk({ volid: 'local-zfs:vm-200-disk-0' });
  world.snapshotVolumes = { 200: [own], 110: [disk({ storage: 'thin', volid: 'thin:vm-110-disk-0' })] };
  expect(why(await places(200, { volumes: [own] }, world), 'ovh1')).toEqual([
    'The guest has snapshots. While it runs, it can take them along only to a replica',
  ]);
  expect(possible(await places(200, { volumes: [own], status: 'stopped' }, world))).toHaveLength(3);
  const thin: Storage = { ...world.storages['ovh1']![0]!, id: 'thin', type: 'lvmthin' };
  for (const all of Object.values(world.storages)) all.push(thin);
  expect(why(await places(110, { volumes: world.snapshotVolumes[110]! }, world), 'ovh2')).toEqual([
    'The guest has snapshots on thin, which cannot be moved',
  ]);
});

test.each([
  ['local-zfs:basevol-900-disk-0/subvol-103-disk-1', 'is a linked clone'],
  ['local-zfs:900/base-900-disk-0.qcow2/103/vm-103-disk-1.qcow2', 'is a linked clone'],
  ['local-zfs:subvol-999-disk-0', 'belongs to the number 999'],
])('a disk %s does not move, be it in use or pending', async (volid, why) => {
  const mp0 = `${volid},mp=/data,size=1G`;
  expect((await refusalOf('ct migrate', CT, having(103, { mp0 }))).why).toContain(why);
  expect((await refusalOf('ct migrate', CT, having(103, {}, { mp0 }))).why).toContain(why);
});

const [ISO, ON_CEPH] = ['local:iso/debian.iso', 'ceph:vm-200-disk-0,size=8G'];
const cdIn = (volids: Record<string, string>): Given => {
  const volumeOf = ([snapshot, volid]: [string, string]) =>
    disk({ key: 'ide2', snapshot, volid, storage: volid.includes(':') ? volid.split(':')[0] : undefined });
  return worldWith({ snapshotVolumes: { 200: Object.entries(volids).map(volumeOf) } });
};
const vmOnCeph = (...given: Given[]) =>
  scenarioWith(storage('ceph', { type: 'rbd', shared: true }), disks(200, { scsi0: ON_CEPH }), ...given).world;
const DELETE = 'delete the snapshots that have the CD: {root}snapshot list vmid:200';

test.each([
  ['a shared image', 'ceph:iso/debian.iso'],
  ['an empty drive', 'none'],
  ['a cloud-init drive', 'local-zfs:vm-200-cloudinit'],
])('%s in a snapshot does not hold a VM back', async (_name, volid) => {
  expect(possible(await places(200, {}, vmOnCeph(cdIn({ a: volid }))))).toHaveLength(3);
});

// biome-ignore format: this is a table
test.each<[string, string, string, Given[]]>([
  ['names only the snapshots with a local image', 'its snapshots a, c', DELETE, [cdIn({ a: ISO, b: 'none', c: ISO })]],
  ['counts the drive of the node too', 'its snapshot a', DELETE, [cdIn({ a: 'cdrom' })]],
  ['holds for a stopped VM', 'its snapshot a', DELETE, [cdIn({ a: ISO }), guest(200, { status: 'stopped' })]],
  ['also empties a loaded drive', 'its snapshot a', `take the CD out: {root}set vmid:200 cdrom:none, and ${DELETE}`, [cdIn({ a: ISO }), disks(200, { scsi0: ON_CEPH, ide2: `${ISO},media=cdrom` })]],
])('the refusal of a move for a CD in a snapshot %s', async (_name, reason, next, given) => {
  const refusal = await refusalOf('vm migrate', { vmid: '200', target: 'ovh1' }, vmOnCeph(...given));
  expect(refusal).toMatchObject({ why: expect.stringContaining(reason), next });
});

test.each<[string, string, Given[]]>([
  ['offers down:yes', `${DELETE}. Otherwise, add down:yes, and it is shut down instead`, []],
  ['does not offer down:yes under HA', DELETE, [underHa(200)]],
])('a drain that a CD in a snapshot blocks %s', async (_name, next, given) => {
  const refusal = await refusalOf('node drain', { node: 'ovh3' }, vmOnCeph(cdIn({ a: ISO }), ...given));
  expect(refusal).toMatchObject({ why: expect.stringContaining('its snapshot a'), next });
});
