import { expect, test } from 'vitest';
import { openTestWorld } from '../../../support/fakes/test-world.ts';
import { approveRecovery, disabled, openWithOvh2Off, openWithReplica, place, SEEN } from './replicated-guests.ts';

test('recover starts a guest from its replica after an approval, and its replication stays disabled', async () => {
  const world = await openWithOvh2Off();
  await world.oscar.says(`ct recover 104 ${SEEN}`);
  const plan = await world.nina.reads('start CT 104 mongodb on ovh1 instead of ovh2');
  expect(plan).toContain('oscar saw: power is off in the panel');
  expect(plan).toMatch(/Data written after .* is missing on ovh1\. Only ovh2 may still have it\./);
  await world.nina.clicks('Approve', 'mongodb');
  await world.becomes('done', 'ct recover');
  const told = await world.oscar.reads('CT 104 mongodb runs on ovh1');
  expect(told).toContain('replication enable job:104-0');
  expect(place(world)).toEqual({ node: 'ovh1', running: true });
  expect(disabled(world)).toBe(true);
  expect(world.writes()).toEqual(['PUT /cluster/replication/104-0', 'POST /nodes/ovh1/lxc/104/status/start']);

  await world.simulator.plug('ovh2');
  world.simulator.replicationRound();
  // Nothing runs twice, and what only ovh2 has is still there.
  expect(place(world)).toEqual({ node: 'ovh1', running: true });
  expect(world.simulator.world.node('ovh1').replication.get('104-0')?.lastTry ?? 0).toBe(0);
});

test('recover moves a guest that a backup had locked, and its card says how to start it', async () => {
  const world = await openWithReplica();
  world.guest(104)!.lock = 'backup';
  await world.simulator.unplug('ovh2');
  await approveRecovery(world);
  await world.becomes('done', 'ct recover');
  expect(await world.oscar.reads('NOT started yet: CT 104 mongodb')).toContain('ct unlock vmid:104');
  expect(place(world)).toEqual({ node: 'ovh1', running: false });
});

test('a VM whose node is off starts from its replica', async () => {
  const world = await openTestWorld({ ssh: true });
  await world.oscar.says('replication add vmid:200 target:ovh2');
  await world.oscar.runsIt('replicate VM 200');
  await world.becomes('done', 'replication add');
  const isCopied = () => {
    world.simulator.replicationRound();
    return world.simulator.world.volumes.some(({ node, vmid }) => node === 'ovh2' && vmid === 200);
  };
  world.clock.passes(300_000);
  await expect.poll(isCopied, { timeout: 15_000 }).toBe(true);
  await world.simulator.unplug('ovh4');
  await world.oscar.says('vm recover 200 seen:"power is off in the panel"');
  await world.nina.clicks('Approve', 'docker-staging');
  await world.becomes('done', 'vm recover');
  expect(world.guest(200)).toMatchObject({ node: 'ovh2', running: true });
});
