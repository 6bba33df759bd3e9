import { expect, test } from 'vitest';
import { demoWorld } from '../../../../adapters/simulator/cluster/demo-world.ts';
import type { GuestSpec, SimulatedPveVersion, StorageSpec } from '../../../../adapters/simulator/cluster/types.ts';
import { GIB } from '../../../../src/core/basics/byte-units.ts';
import { openTestClient } from '../../../support/fakes/simulator-client.ts';

const CHAINS = { 'snapshot-as-volume-chain': '1' };
const SNAPSHOTS = '/nodes/ovh1/qemu/300/snapshot';

/** Guest 300 has a disk of 200 GiB on a storage of 500 GiB. */
async function open(
  storage: Pick<StorageSpec, 'type' | 'place'>,
  guest: Partial<GuestSpec> = { kind: 'qemu', format: 'qcow2' },
  pve?: SimulatedPveVersion,
) {
  const spec = demoWorld(pve);
  spec.storages!.push({ id: 'san', content: ['images', 'rootdir'], shared: true, total: 500 * GIB, ...storage });
  spec.guests!.push({ vmid: 300, node: 'ovh1', name: 'erp', storage: 'san', disk: 200, running: false, ...guest });
  const client = await openTestClient({ world: spec, pve });
  const ends = async (...call: Parameters<typeof client.call>) => client.ended((await client.call(...call)).data);
  const usedGib = async () => (await client.call('GET', '/nodes/ovh1/storage/san/status')).data.used / GIB;
  return { client, ends, usedGib };
}

test('on thick LVM a snapshot reserves the whole disk again, and one that does not fit fails cleanly', async () => {
  const { client, ends, usedGib } = await open({ type: 'lvm', place: CHAINS });
  expect(await usedGib()).toBe(200);
  expect(await ends('POST', SNAPSHOTS, { snapname: 'v1' })).toBe('OK');
  expect(await usedGib()).toBe(400);
  expect(await ends('POST', SNAPSHOTS, { snapname: 'v2' })).toContain('not enough free space');
  expect((await client.call('GET', SNAPSHOTS)).data).toMatchObject([{ name: 'v1' }, { name: 'current' }]);
  expect(await ends('DELETE', `${SNAPSHOTS}/v1`)).toBe('OK');
  expect(await usedGib()).toBe(200);
});

test.each([
  [CHAINS, /is not most recent snapshot/],
  [{}, /^OK$/],
])('on NFS with %o, a rollback to the older of two snapshots ends with %s', async (place, end) => {
  const { ends } = await open({ type: 'nfs', place });
  for (const snapname of ['v1', 'v2']) await ends('POST', SNAPSHOTS, { snapname });
  expect(await ends('POST', `${SNAPSHOTS}/v1/rollback`)).toMatch(end);
  expect(await ends('POST', `${SNAPSHOTS}/v2/rollback`)).toBe('OK');
});

test.each([
  ['9.2', 'loses', 500],
  ['9.3', 'keeps', 200],
] as const)(
  'on %s, an overwrite of a container that does not fit twice %s its config, and leaves its disk',
  async (pve, _, status) => {
    const { client, ends, usedGib } = await open({ type: 'lvm' }, { disk: 300 }, pve);
    expect(await ends('POST', '/nodes/ovh1/vzdump', { vmid: '300', storage: 'backups' })).toBe('OK');
    const [backup] = (await client.call('GET', '/nodes/ovh1/storage/backups/content', { vmid: '300' })).data;
    const restore = { vmid: '300', ostemplate: backup.volid, restore: '1', force: '1', storage: 'san' };
    expect(await ends('POST', '/nodes/ovh1/lxc', restore)).toContain('not enough free space');
    expect((await client.call('GET', '/nodes/ovh1/lxc/300/config')).status).toBe(status);
    expect(await usedGib()).toBe(300);
  },
);

test.each([
  ['0', /^OK$/, /^OK$/],
  ['1', /can't allocate new volume vm-300-disk-0.qcow2: .* \(25600 extents\): 51201 required/, /No such file/],
])('with saferemove %s, a rollback with less room than its disk ends with %s', async (saferemove, first, second) => {
  const { client, ends } = await open({ type: 'lvm', place: { ...CHAINS, saferemove } });
  await ends('POST', SNAPSHOTS, { snapname: 'v1' });
  expect(await ends('POST', `${SNAPSHOTS}/v1/rollback`)).toMatch(first);
  const guest = client.simulator.world.guest(300)!;
  expect(guest.lock).toBe(saferemove === '1' ? 'rollback' : undefined);
  guest.lock = undefined;
  expect(await ends('POST', `${SNAPSHOTS}/v1/rollback`)).toMatch(second);
});

test('a snapshot leaves an unused disk out, which still limits the rollback to the snapshots that have it', async () => {
  const { client, ends } = await open({ type: 'nfs', place: CHAINS });
  for (const snapname of ['v1', 'v2']) await ends('POST', SNAPSHOTS, { snapname });
  const { config } = client.simulator.world.guest(300)!;
  Object.assign(config, { unused0: 'san:300/vm-300-disk-0.qcow2', scsi0: 'backups:300/vm-300-disk-0.qcow2' });
  for (const snapname of ['v3', 'v4']) await ends('POST', SNAPSHOTS, { snapname });
  expect((await client.call('GET', `${SNAPSHOTS}/v3/config`)).data).not.toHaveProperty('unused0');
  expect(await ends('POST', `${SNAPSHOTS}/v1/rollback`)).toMatch(/is not most recent snapshot/);
  for (const name of ['v3', 'v2']) expect(await ends('POST', `${SNAPSHOTS}/${name}/rollback`)).toBe('OK');
});
