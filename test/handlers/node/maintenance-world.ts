import { expect } from 'vitest';
import { addCeph, cephOf } from '../../../adapters/simulator/systems/ceph.ts';
import { packagesOf } from '../../../adapters/simulator/systems/packages.ts';
import type { World } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';
import { approve } from './approve.ts';

export const ceph = (world: World) => cephOf(world.simulator.world);
export const hasNoout = (world: World) => ceph(world).flags.has('noout');
export const packages = (world: World, node: string) => packagesOf(world.simulator.world, node);
export const installs = (world: World) => world.simulator.effects.count('update.install');

/** `nooutAtReboots` says for each reboot whether noout was set. */
export async function openWithCeph() {
  const world = await openTestWorld({ ssh: true, simulator: { speed: 1000 } });
  addCeph(world.simulator.world);
  const nooutAtReboots: boolean[] = [];
  world.simulator.world.onPowerCommand.push(() => void nooutAtReboots.push(hasNoout(world)));
  return { world, nooutAtReboots };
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
