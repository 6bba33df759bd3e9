import { describe, expect, test } from 'vitest';
import { DEFAULT_PVE, type WorldSpec } from '../../../../adapters/simulator/index.ts';
import { create, onSharedStorage, openWithVmSources, remains, volumesOf } from './vm-world.ts';

describe('a template on a shared storage', () => {
  const LINE = 'vm create builder ovh1 image:docker storage:nas replicate:no';

  test.each(['8.4', DEFAULT_PVE] as const)(
    'is cloned to another node on %s, although the answer is lost',
    async (pve) => {
      const world = await openWithVmSources({ pve, change: onSharedStorage });
      world.simulator.loseAnswer({ method: 'POST', path: /clone/ });
      expect((await create(world, LINE)).state).toBe('done');
      expect(world.guest(202)).toMatchObject({ node: 'ovh1', running: true, config: { ciuser: 'oscar-hub' } });
      expect(world.guest(202)?.config['scsi0']).toContain('.qcow2');
      expect(volumesOf(world, 202)).toHaveLength(2);
    },
  );

  test.each([
    ['qmclone', 'copying'],
    ['qmstart', undefined],
  ])('leaves nothing on either node when %s fails on 8.4', async (type, stage) => {
    const world = await openWithVmSources({ pve: '8.4', change: onSharedStorage });
    world.simulator.onTask({ type }, { fail: 'out of space', stage });
    expect((await create(world, LINE)).state).toBe('failed');
    expect(remains(world)).toEqual([]);
  });
});

test('an image needs a storage with the content type Import', async () => {
  const world = await openWithVmSources();
  world.simulator.world.state.storages.get('local')!.content = ['iso'];
  await world.oscar.says('vm create builder ovh1');
  await world.oscar.reads('takes no images to import', 'pvesm set local --content iso,import');
});

describe('beside an ARM node', () => {
  const withArm = (spec: WorldSpec): WorldSpec => ({
    ...onSharedStorage(spec),
    nodes: spec.nodes.map((node) => (node.name === 'ovh2' ? { ...node, architecture: 'aarch64' } : node)),
  });

  test.each([
    ['template', 'image:docker', 'ovh2 has an aarch64 processor'],
    ['image', '', 'is not made for the aarch64 processor of ovh2'],
  ])('a %s for x86-64 is refused there, and placed elsewhere', async (_kind, option, why) => {
    const world = await openWithVmSources({ change: withArm });
    await world.oscar.says(`vm create builder ovh2 ${option} storage:nas`);
    await world.oscar.reads(why);
    expect((await create(world, `vm create builder ${option} storage:nas`)).state).toBe('done');
    expect(world.guest(202)?.node).not.toBe('ovh2');
  });
});
