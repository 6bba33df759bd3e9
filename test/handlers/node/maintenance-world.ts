import { expect } from 'vitest';
import { addCeph, cephOf } from '../../../adapters/simulator/systems/ceph.ts';
import { packagesOf } from '../../../adapters/simulator/systems/packages.ts';
import type { World, WorldOptions } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

export const NO_JOBS = { replication: [], ha: [], haRules: [], backupJobs: [] };

export const ceph = (world: World) => cephOf(world.simulator.world);
export const hasNoout = (world: World) => ceph(world).flags.has('noout');
export const packages = (world: World, node: string) => packagesOf(world.simulator.world, node);
export const installs = (world: World) => world.simulator.effects.count('update.install');
export const reboots = (world: World) =>
  world.writes().flatMap((call) => /^POST \/nodes\/(\w+)\/status$/.exec(call)?.[1] ?? []);
export const places = (world: World) =>
  [...world.simulator.world.state.guests.values()].map(({ vmid, node, running }) => [vmid, node, running]);

export const openNodes = (options: WorldOptions = {}) =>
  openTestWorld({ ssh: true, ...options, simulator: { speed: 1000, ...options.simulator } });

/** `nooutAtReboots` says for each reboot whether noout was set. */
export async function openWithCeph() {
  const world = await openNodes();
  addCeph(world.simulator.world);
  const nooutAtReboots: boolean[] = [];
  world.simulator.world.onPowerCommand.push(() => void nooutAtReboots.push(hasNoout(world)));
  return { world, nooutAtReboots };
}

/** Oscar asks, and Nina approves the request of that title. Resolves its card as it was before she did. */
export async function approve(world: World, line: string, title: string): Promise<string> {
  await world.oscar.says(line);
  const card = await world.oscar.seesRequest(title);
  await world.nina.clicks('Approve', title);
  return card;
}

export async function returnByButton(world: World, node: string): Promise<string> {
  await world.oscar.clicks(`Return ${node}`);
  await world.nina.clicks('Approve', `return node ${node}`);
  return world.oscar.reads(`Returned: ${node}`);
}

export async function approveAndHoldInApt(world: World, command: string, title: string): Promise<string> {
  world.tasks.hold(() => installs(world) > 0);
  const card = await approve(world, command, title);
  await world.slack.waitFor(() => installs(world) > 0, 'apt to begin');
  return card;
}

export async function failsInTimeAfter(world: World, command: string, step: string): Promise<void> {
  const { id } = await world.request(command);
  const isDone = async () => (await world.store.steps(id)).some(({ name, state }) => name === step && state === 'done');
  await world.slack.waitFor(isDone, step);
  const stateLater = async () => {
    world.clock.passes(5 * 60_000);
    return (await world.request(command)).state;
  };
  await expect.poll(stateLater, { interval: 200 }).toBe('failed');
}
