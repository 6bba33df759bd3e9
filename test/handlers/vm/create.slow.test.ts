import { describe, expect, test } from 'vitest';
import { PVE_VERSIONS } from '../../support/setup/extent.ts';
import { endOfRun } from '../guest/end-of-run.ts';
import { approve, create, openWithVmSources, remains } from './create/vm-world.ts';

describe.each(PVE_VERSIONS)('vm create on %s', (pve) => {
  test('makes a VM from an image, with address, keys, replica and backup, and ends with the line to log in', async () => {
    const world = await openWithVmSources({ pve, ssh: true });
    expect(await approve(world, 'vm create builder ovh1 image:Debian 13')).toContain(
      '⚠️ oscar-hub gets permanent root access',
    );
    const request = await endOfRun(world);
    expect(request.state).toBe('done');
    await world.oscar.reads('VM 202 builder runs on ovh1', 'answers a ping from ovh1', 'ssh oscar-hub@10.1.0.202');
    const { config, running } = world.guest(202)!;
    expect(running).toBe(true);
    expect(config).toMatchObject({ ipconfig0: 'ip=10.1.0.202/24,gw=10.1.0.1', serial0: 'socket', protection: 1 });
    expect(config['scsi0']).toContain('size=20G');
    expect(decodeURIComponent(String(config['sshkeys']))).toMatch(/^ssh-ed25519 \S+ bascule:\w+\n$/);
    expect(world.simulator.world.state.jobs.get('202-0')?.target).toBe('ovh3');
    expect(world.simulator.world.state.backupJobs.get('backup-nightly')?.vmid).toContain('202');
    expect(request.plan.guests?.[0]).toMatchObject({
      actions: [{ action: 'ssh.grant' }],
      sizes: { cores: 2, memoryMiB: 2048, diskGiB: 20 },
    });
  });
});

test('vm create says so when the VM runs and does not answer', async () => {
  const world = await openWithVmSources({ ssh: true });
  world.tasks.hold(() => world.guest(202) !== undefined);
  await approve(world, 'vm create builder ovh1 replicate:no');
  await expect.poll(() => world.guest(202)).toBeDefined();
  world.guest(202)!.dropsPings = true;
  world.tasks.release();
  await expect.poll(() => world.guest(202)?.running).toBe(true);
  world.clock.passes(100_000);
  expect((await endOfRun(world)).state).toBe('done');
  await world.oscar.reads('NO answer yet', 'did not answer pings from ovh1');
});

test('vm create is followed by person remove naming the VM, by vm rename, and by vm destroy', async () => {
  const world = await openWithVmSources();
  await create(world, 'vm create builder ovh1 start:no protection:no replicate:no');
  await world.alice.says('person remove person:@oscar');
  await world.alice.reads('their keys in VM 202 builder', 'their line (Notes)', 'can do nothing in Bascule');
  await world.oscar.says('rename builder runner');
  await world.oscar.reads('new SSH host keys');
  await world.oscar.runsIt('runner');
  await world.becomes('done', 'vm rename');
  expect(world.guest(202)?.config['name']).toBe('runner');
  await world.alice.says('destroy runner');
  await world.alice.confirms('202');
  await world.oscar.clicks('Approve', 'runner');
  await world.becomes('done', 'vm destroy');
  await world.alice.reads('VM 202 runner is destroyed');
  expect(remains(world)).toEqual([]);
});
