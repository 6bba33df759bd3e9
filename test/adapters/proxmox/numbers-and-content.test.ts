import { afterEach, expect, test } from 'vitest';
import { findUnlistedStorages } from '../../../src/cli/init/widen-reading-token.ts';
import { configuredContent, contentFilter } from '../../../src/core/pve/content-types.ts';
import { failureOf } from '../../support/fakes/failures.ts';
import { type Setting, setUp } from '../../support/fakes/proxmox-client.ts';

/** The guest numbers and content types of Proxmox VE 9.3, on the simulator. */
let world: Setting;
afterEach(() => world?.close());

const NONE = new Set<number>();
const refusesVmid = (said: string) =>
  world.sim.failNext(
    { path: '/cluster/nextid' },
    { status: 400, reason: 'Parameter verification failed.', body: { errors: { vmid: said } } },
  );

test.each(['bascule@pve!operate', 'nobody@pve!none'])(
  '%s tells a free number from one that may be given',
  async (token) => {
    world = await setUp('9.3');
    world.sim.world.state.options['next-id'] = { lower: 103, upper: 2000, enforce: 1, unique: 1 };
    for (let vmid = 105; vmid < 1000; vmid++) world.sim.world.reports.formerVmids.add(vmid);
    const view = world.connect({ token }).reader();
    const free = await Promise.all([100, 101, 104, 105, 1000, 2000].map((vmid) => view.vmidFree(vmid)));
    expect(free).toEqual([true, false, false, true, true, true]);
    expect(await view.vmidRefusal(104)).toBe('The number 104 is taken');
    expect(await view.vmidRefusal(105)).toContain('used before');
    expect(await view.nextVmid(NONE, [100, 5000])).toBe(1000);
    expect(await failureOf(view.nextVmid(NONE, [100, 254]))).toMatchObject({
      kind: 'conflict',
      why: expect.stringContaining('lower boundary'),
    });
    expect((await failureOf(view.nextVmid(NONE, [2000, 9000]))).why).toContain('upper boundary 2000');
    expect((await world.connect({ token }).observe('/cluster/nextid?vmid=105')).error).toContain('used before');
  },
);

test.each([
  ['an unknown refusal', 105, 'guest ID 105 is on loan'],
  ['a rule that refuses the number of a listed guest', 101, 'guest ID 101 was used before'],
])('%s does not prove that a guest is gone', async (_, vmid, said) => {
  world = await setUp('9.3');
  refusesVmid(said);
  expect(await world.connect().reader().vmidFree(vmid)).toBe(false);
});

test.each([
  ['ct-vol', true],
  ['vm-vol,ct-vol', true],
  ['ct-layer', false],
])('the disks of a container are found on a storage for %s', async (content, takesNewDisks) => {
  world = await setUp('9.3');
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

test('wider rights are proposed for no backup storage that may hold disks', async () => {
  world = await setUp('9.3');
  const proposed = async (more: string) => {
    world.sim.world.state.storages.get('backups')!.content = ['backup', more];
    const { storages } = await findUnlistedStorages(world.connect({ token: 'bascule@pve!watch' }));
    return storages.some(({ storage }) => storage === 'backups');
  };
  expect(await proposed('iso')).toBe(true);
  for (const more of ['ct-vol', 'vm-vol', 'vm-state', 'ct-layer']) expect(await proposed(more), more).toBe(false);
});

test('a filter by content does not activate a silent storage that has a related type', () => {
  expect(contentFilter(['images', 'iso', 'vm-vol'], ['vm-state'])).toBe('iso');
  expect(contentFilter(['ct-vol', 'rootdir'], ['rootdir'])).toBeUndefined();
});
