import { expect, test } from 'vitest';
import { configuredContent } from '../../../src/core/pve/content-types.ts';
import { readerOfAnswers } from './reader-of-answers.ts';
import { openCluster } from './simulated-cluster.ts';

test.each([
  ['ct-vol', true],
  ['vm-vol,ct-vol', true],
  ['ct-layer', false],
])('the disks of a container are found on a storage for %s', async (content, takesNewDisks) => {
  const world = await openCluster('9.3');
  const disk = world.sim.world.volumes.find(({ vmid, content }) => vmid === 103 && content === 'rootdir')!;
  const { node } = world.sim.world.guest(103)!;
  world.sim.world.state.storages.get(disk.storage)!.content = content.split(',');
  for (const volume of world.sim.world.volumes)
    if (volume.content === 'rootdir') Object.assign(volume, { content: content.split(',').at(-1) });
  const view = world.connect().reader();
  expect(await view.disksOf({ node, vmid: 103, type: 'lxc' })).toContain(disk.volid);
  const storage = (await view.storages(node)).find(({ id }) => id === disk.storage)!;
  expect(storage.content.includes('rootdir')).toBe(takesNewDisks);
  expect(configuredContent(storage.content)).toEqual(content.split(',').sort());
});

// biome-ignore format: this is a table
test.each<[string, object, string[]]>([
  ['that uses no metadata has failed', { metadata_used: 0 }, ['thin']],
  ['that uses some works', { metadata_used: 4096 }, []],
  ['whose metadata is not reported is not known to have failed', {}, []],
  ['of the same name in another volume group is another pool', { metadata_used: 0, vg: 'other' }, []],
  ['of another name in the same group is too', { metadata_used: 0, lv: 'other' }, []],
])('a thin pool %s', async (_, pool, failed) => {
  const reader = readerOfAnswers({
    '/nodes/ovh1/disks/lvmthin': [{ vg: 'pve', lv: 'data', ...pool }],
    '/storage': [{ storage: 'thin', type: 'lvmthin', vgname: 'pve', thinpool: 'data' }],
  });
  expect(await reader.failedThinPools('ovh1')).toEqual(failed);
});

test('a storage that refuses its list of backups is unread, and not empty', async () => {
  const world = await openCluster('9.3');
  const refusal = { kind: 'answer', status: 403, reason: 'Permission check failed' } as const;
  world.sim.onRequest({ method: 'GET', path: /storage\/backups\/content/, times: 9 }, refusal);
  const { unread } = await world.connect().reader().backups({ vmid: 103, node: 'ovh1' });
  expect(unread).toMatchObject([{ id: 'backups', why: expect.stringContaining('Permission') }]);
});
