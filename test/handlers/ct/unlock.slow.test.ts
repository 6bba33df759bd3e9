import { afterEach, beforeEach, expect, test } from 'vitest';
import { connectProxmox } from '../../../adapters/proxmox/index.ts';
import { systemClock } from '../../../src/core/clock.ts';
import type { ClusterConnection } from '../../../src/core/cluster/cluster.ts';
import type { World } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

/** A create of the bot has failed, and root takes the same number. Until it is unpacked, a container is only its lock. */

let world: World;
let root: ClusterConnection;
beforeEach(async () => {
  world = await openTestWorld({ ssh: true, automations: [] });
  const { urls, fingerprint } = world.simulator;
  const token = world.simulator.token('root@pam!root');
  root = connectProxmox({ name: 'off', urls, token, tls: { fingerprints: [fingerprint] }, clock: systemClock });
  world.simulator.onTask({ type: 'vzcreate' }, { delayMs: 1, stage: 'locked', fail: 'no space left on device' });
  await world.oscar.says('ct create hostname:fresh node:ovh1');
});
afterEach(async () => {
  world.tasks.release();
  await root.close();
});

async function rootCreates(): Promise<void> {
  const ostemplate = 'local:vztmpl/debian-13-standard_13.1-2_amd64.tar.zst';
  const params = { vmid: 100, ostemplate, storage: 'local-zfs' };
  await root.writer.send({ method: 'POST', path: '/nodes/ovh1/lxc', params });
}

test('the lock of a later create by somebody else is not taken for that of the bot', async () => {
  await world.alice.clicks('Approve');
  await world.becomes('failed');
  world.simulator.onTask({ type: 'vzcreate' }, { stage: 'locked', kill: true });
  await rootCreates();
  await expect.poll(() => world.simulator.tasks.of('ovh1').some(({ status }) => status === 'running')).toBe(false);

  await world.oscar.says('ct unlock 100');
  const card = await world.oscar.reads('nlock', 'CT 100');
  expect(card).toContain('The creation or restore of the guest is incomplete');
  expect(card).not.toMatch(/destroy it/i);
  expect(world.guest(100)?.lock).toBe('create');
});

test('a bot that was down when its create failed does not tell root to destroy what is being created now', async () => {
  world.tasks.hold(() => world.guest(100) !== undefined);
  await world.alice.clicks('Approve');
  const { id } = await world.becomes('running');
  await expect.poll(async () => (await world.store.steps(id)).some(({ upid }) => upid)).toBe(true);
  await world.restart(async () => {
    expect(world.guest(100)?.lock).toBe('create');
    world.tasks.release();
    await expect.poll(() => world.guest(100)).toBeUndefined();
    world.tasks.hold();
    await rootCreates();
  });
  await world.becomes('failed');
  await world.settled();
  const shown = world.oscar.sees().join('\n');
  expect(shown).toContain('no space left on device');
  expect(shown).not.toMatch(/unlock|destroy/);
  expect(world.guest(100)?.lock).toBe('create');
});
