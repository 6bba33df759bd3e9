import { describe, expect, test } from 'vitest';
import { endOfRun } from '../../guest/end-of-run.ts';
import { approve, create, openWithVmSources, remains, volumesOf } from './vm-world.ts';

describe('a vm create that fails', () => {
  test.each([
    ['debian-13', 'qmcreate', 'importing'],
    ['docker', 'qmclone', 'copying'],
    ['docker', 'qmclone', 'complete'],
  ])('from %s by a %s that is killed while %s has its node remove VM and disks', async (image, type, stage) => {
    const world = await openWithVmSources({ ssh: true });
    world.simulator.onTask({ type }, { kill: true, stage });
    expect(await create(world, `vm create builder image:${image} node:ovh4`)).toMatchObject({ state: 'failed' });
    expect(remains(world)).toEqual([]);
    const card = await world.oscar.reads('the task was killed', 'Removing the half-made VM 202');
    expect(card).not.toContain('qm unlock');
    expect(card).toMatch(/FAILED, undone|Undone: Creating VM 202/);
  });

  test('by a killed clone is undone although the bot ends while the node removes the VM', async () => {
    const world = await openWithVmSources({ ssh: true });
    world.simulator.onTask({ type: 'qmclone' }, { kill: true, stage: 'copying' });
    world.simulator.onSsh({ verb: 'vm.discard', mode: 'run' }, { kind: 'hang', execute: true });
    await approve(world, 'vm create builder image:docker');
    await expect.poll(() => world.simulator.effects.all.map(({ kind }) => kind)).toContain('vm.discard');
    await world.oscar.reads('Undoing', 'unexpected status\nVM 202 on ovh4 is half made');
    await world.restart();
    expect(await endOfRun(world)).toMatchObject({ state: 'failed', left: [] });
    expect(remains(world)).toEqual([]);
  });

  test('by a crash of its node is undone when that node is back', async () => {
    const world = await openWithVmSources({ ssh: true });
    world.tasks.hold(() => world.guest(202)?.lock === 'clone');
    await approve(world, 'vm create builder image:docker replicate:no');
    await expect.poll(() => world.guest(202)?.lock).toBe('clone');
    await world.simulator.unplug('ovh4');
    world.tasks.release();
    await world.simulator.plug('ovh4');
    expect((await endOfRun(world)).state).toBe('failed');
    expect(remains(world)).toEqual([]);
  });

  test('by a killed clone says what to type where the node does not allow removing it', async () => {
    const world = await openWithVmSources({ ssh: true });
    const agent = world.simulator.nodeProgram('ovh4');
    agent.config = { ...agent.config!, verbs: agent.known.filter((verb) => verb !== 'vm.discard') };
    world.simulator.onTask({ type: 'qmclone' }, { kill: true, stage: 'copying' });
    expect((await create(world, 'vm create builder image:docker')).state).toBe('failed');
    await world.oscar.reads('locked (clone)', 'ssh root@ovh4 qm unlock 202', 'pvesm list local-zfs --vmid 202');
  });

  test('by a killed clone keeps a disk that another guest has got meanwhile, and says so in whole lines', async () => {
    const world = await openWithVmSources({ ssh: true });
    world.simulator.onTask({ type: 'qmclone' }, { kill: true, stage: 'copying' });
    world.guest(200)!.config['unused0'] = 'local-zfs:vm-202-disk-0';
    expect((await create(world, 'vm create builder image:docker')).state).toBe('failed');
    await world.oscar.reads('and guest 200 uses it\nNext: check it on the node');
    expect(volumesOf(world, 202).map(({ volid }) => volid)).toContain('local-zfs:vm-202-disk-0');
    await world.oscar.says(`run show ${(await world.request()).id}`);
    await world.oscar.reads('shows all records of it');
    expect(world.oscar.sees().join()).not.toContain('u{A}');
  });

  test('by a killed clone keeps the disk that an earlier guest has left under its number', async () => {
    const world = await openWithVmSources({ ssh: true });
    const old = { ...volumesOf(world, 200)[0]!, volid: 'local-zfs:vm-202-disk-9', vmid: 202, node: 'ovh4' };
    world.simulator.world.volumes.push(old);
    world.simulator.onTask({ type: 'qmclone' }, { kill: true, stage: 'copying' });
    expect((await create(world, 'vm create builder image:docker vmid:202')).state).toBe('failed');
    expect(volumesOf(world, 202)).toContain(old);
  });

  test('by a killed clone says what to type where the bot has no SSH access', async () => {
    const world = await openWithVmSources();
    world.simulator.onTask({ type: 'qmclone' }, { kill: true, stage: 'copying' });
    expect((await create(world, 'vm create builder image:docker')).state).toBe('failed');
    await world.oscar.reads('locked (clone)', 'ssh root@ovh4 qm unlock 202', 'qm destroy 202');
    expect(world.guest(202)?.running).toBe(false);
  });
});
