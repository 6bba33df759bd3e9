import { describe, expect, test } from 'vitest';
import { DEMO_VM_SETTINGS } from '../../../../adapters/simulator/index.ts';
import type { World } from '../../../support/fakes/bot-world.ts';
import { create, openWithVmSources, remains } from './vm-world.ts';

const images = (world: World) => world.simulator.world.volumes.filter(({ content }) => content === 'import');

test('a template without a cloud-init drive is refused', async () => {
  const world = await openWithVmSources();
  delete world.guest(9000)!.config['ide2'];
  await world.oscar.says('vm create builder image:docker');
  await world.oscar.reads('The template has no cloud-init drive');
});

test.each([
  ['net1', 'virtio,bridge=vmbr0', 'net1 would put the VM into a network'],
  ['hostpci0', '01:00', 'hostpci0 is a device of its node'],
])('a template with %s is refused', async (key, value, why) => {
  const world = await openWithVmSources();
  world.guest(9000)!.config[key] = value;
  await world.oscar.says('vm create builder image:docker');
  await world.oscar.reads('builder was not created', why);
});

describe('a vm create that fails', () => {
  test('on an image with another checksum leaves neither file nor VM', async () => {
    const image = { ...DEMO_VM_SETTINGS.images['debian-13'], checksum: 'a'.repeat(128) };
    const world = await openWithVmSources({ vm: { images: { 'debian-13': image } } });
    expect((await create(world, 'vm create builder ovh1')).state).toBe('failed');
    await world.oscar.reads('checksum mismatch');
    expect([...images(world), ...remains(world)]).toEqual([]);
  });

  test('does not use a file that has the name of the image and another content', async () => {
    const world = await openWithVmSources();
    const volid = `local:import/debian-13-${DEMO_VM_SETTINGS.images['debian-13'].checksum.slice(0, 12)}.qcow2`;
    const file = { volid, storage: 'local', node: 'ovh1', format: 'qcow2', size: 1, used: 1, ctime: 1 };
    world.simulator.world.volumes.push({ ...file, content: 'import', made: 'something else' });
    expect((await create(world, 'vm create builder ovh1')).state).toBe('failed');
    await world.oscar.reads('a different checksum', `pvesm free ${volid}`);
    expect(remains(world)).toEqual([]);
  });

  test('on a disk that is smaller than its image makes no VM, and is refused in the plan once the image is there', async () => {
    const world = await openWithVmSources();
    expect((await create(world, 'vm create builder ovh1 disk:2')).state).toBe('failed');
    await world.oscar.reads('The disk in the image needs 3 GiB', 'at least disk:3');
    expect(world.simulator.effects.all.filter(({ kind }) => kind === 'create')).toEqual([]);
    await world.oscar.says('vm create second ovh1 disk:2');
    await world.oscar.reads('second was not created', 'at least disk:3');
  });
});
