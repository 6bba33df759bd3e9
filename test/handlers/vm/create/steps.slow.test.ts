import { describe, expect, test } from 'vitest';
import { PVE_VERSIONS } from '../../../support/setup/extent.ts';
import { endOfRun } from '../../guest/end-of-run.ts';
import { approve, create, openWithVmSources, remains, volumesOf } from './vm-world.ts';

describe.each(PVE_VERSIONS)('vm create on %s', (pve) => {
  test('a full clone keeps neither address, password, keys, tags nor protection of its template', async () => {
    const world = await openWithVmSources({ pve });
    expect((await create(world, 'vm create builder image:docker protection:no person:@alice')).state).toBe('done');
    await world.oscar.reads('runs on ovh4', 'could not check whether the VM has booted', 'ssh alice-hub@10.1.0.202');
    expect((await world.request()).plan.steps[0]?.call).toMatchObject({ params: { full: 1 } });
    const { config } = world.guest(202)!;
    expect(config).toMatchObject({ ciuser: 'alice-hub', protection: 0, tags: 'bascule' });
    expect(config['ipconfig0']).toContain('10.1.0.202/24');
    expect(config['cipassword']).toBeUndefined();
    expect(config['sshkeys']).not.toContain('builder');
    expect(config['scsi0']).toBe('local-zfs:vm-202-disk-0,size=20G');
  });
});

describe('a vm create that fails', () => {
  test.each([
    ['debian-13', 'qmcreate', 'importing'],
    ['debian-13', 'resize', 'working'],
    ['debian-13', 'qmstart', undefined],
    ['docker', 'qmclone', 'copying'],
    ['docker', 'qmstart', undefined],
  ])('from %s in its task %s leaves no VM and no disk', async (image, type, stage) => {
    const world = await openWithVmSources();
    world.simulator.onTask({ type }, { fail: 'out of space', stage });
    expect((await create(world, `vm create builder image:${image} node:ovh4`)).state).toBe('failed');
    expect(remains(world)).toEqual([]);
  });

  test('removes a clone that still has the protection of its template', async () => {
    const world = await openWithVmSources();
    world.simulator.failNext({ method: 'PUT', path: /202\/config/ }, { status: 400, reason: 'bad tag' });
    expect((await create(world, 'vm create builder image:docker')).state).toBe('failed');
    expect(remains(world)).toEqual([]);
  });
});

test.each([
  ['debian-13', /download-url/],
  ['debian-13', /qemu$/],
  ['debian-13', /resize/],
  ['docker', /clone/],
  ['docker', /202\/config/],
])('vm create from %s makes one VM although the answer to %s is lost', async (image, path) => {
  const world = await openWithVmSources();
  world.simulator.loseAnswer({ method: /resize|config/.test(path.source) ? 'PUT' : 'POST', path });
  expect((await create(world, `vm create builder image:${image} node:ovh4 replicate:no`)).state).toBe('done');
  expect(volumesOf(world, 202)).toHaveLength(2);
  expect(world.guest(202)).toMatchObject({ running: true, config: { ciuser: 'oscar-hub' } });
});

test('vm create goes on after a restart of the bot during the clone', async () => {
  const world = await openWithVmSources();
  world.tasks.hold(() => world.guest(202)?.lock === 'clone');
  await approve(world, 'vm create builder image:docker replicate:no');
  await expect.poll(() => world.guest(202)?.lock).toBe('clone');
  await world.restart(() => world.tasks.release());
  expect((await endOfRun(world)).state).toBe('done');
  expect(volumesOf(world, 202)).toHaveLength(2);
});
