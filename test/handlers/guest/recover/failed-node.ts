import { expect } from 'vitest';
import { SITE_WORLDS } from '../../../../adapters/simulator/cluster/site-worlds.ts';
import type { GuestSpec, WorldSpec } from '../../../../adapters/simulator/cluster/types.ts';
import { basculeRights } from '../../../../adapters/simulator/index.ts';
import type { World, WorldOptions } from '../../../support/fakes/bot-world.ts';
import { letTimePass } from '../../../support/fakes/small-site.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';

export const SAW = 'seen:"its lights are dark"';

/** A VM on pve2 with a replica on pve1. */
export const vm = (vmid: number, more: Partial<GuestSpec> = {}): GuestSpec => ({
  vmid,
  name: `guest${vmid}`,
  kind: 'qemu',
  node: 'pve2',
  storage: 'local-zfs',
  ...more,
});

/** Two nodes. Each of these guests has a replica on pve1, unless `spec` says otherwise. */
export async function openPair(guests: GuestSpec[], options: WorldOptions = {}, spec: Partial<WorldSpec> = {}) {
  const world = await openUnpolledPair(guests, { watch: true, ...options }, spec);
  await letTimePass(world, 4, 2);
  return world;
}

export function openUnpolledPair(guests: GuestSpec[], options: WorldOptions = {}, spec: Partial<WorldSpec> = {}) {
  const replication = guests.map(({ vmid }) => ({ id: `${vmid}-0`, target: 'pve1', schedule: '*/1' }));
  const site = { ...SITE_WORLDS['two-nodes'](), ...basculeRights(), guests, replication, backupJobs: [] };
  const simulator = { world: { ...site, ...spec }, ownAddresses: true, speed: 0 };
  return openTestWorld({ ssh: true, automations: [], simulator, ...options });
}

/** pve2 dies, and somebody restores quorum on pve1. */
export async function losePve2(world: World): Promise<World> {
  await world.simulator.unplug('pve2');
  await letTimePass(world, 1);
  world.simulator.world.expect(1);
  await letTimePass(world, 3);
  return world;
}

/** Lets time pass until the newest request has ended, and resolves how. */
export async function endOfRun(world: World): Promise<string> {
  const stateLater = async () => {
    for (const clock of [world.tasks, world.clock]) clock.passes(2000);
    return (await world.request()).state;
  };
  await expect.poll(stateLater, { interval: 100, timeout: 90_000 }).not.toMatch(/waiting|approved|running|undoing/);
  await world.settled();
  return (await world.request()).state;
}

/** The guests that the bot has tried to start, in that order. */
export const starts = (world: World): number[] =>
  world.writes().flatMap((call) => Number(/(\d+)\/status\/start$/.exec(call)?.[1] ?? Number.NaN) || []);

export const runningOn = (world: World, node: string): number[] =>
  [...world.simulator.world.state.guests.values()].flatMap((one) => (one.node === node && one.running ? one.vmid : []));
