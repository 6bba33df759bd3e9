import { expect } from 'vitest';
import { openRuns } from './requests-by-id.ts';

/** Opens a world for runs that take long, such as an update of nodes, and holds them half way. */
export async function openLongRuns() {
  const runs = await openRuns({ ssh: true, simulator: { speed: 1000 } });
  const { world, begins, card, ends } = runs;
  const installs = () => world.simulator.effects.all.filter(({ kind }) => kind === 'update.install').length;
  const stateOf = async (id: string) => (await world.store.request(id))?.state;
  const works = async (command: string) => expect(await ends(await begins(command))).toMatchObject({ state: 'done' });
  const comes = (what: string, holds: () => boolean) => world.slack.waitFor(holds, what);

  async function updateHeldInApt(command: string): Promise<string> {
    world.tasks.hold(() => installs() > 0);
    const id = await begins(command);
    await comes('the installation', () => installs() > 0);
    return id;
  }

  async function heldInFirstMove(command: string): Promise<string> {
    const isMoving = () => world.writes().some((call) => call.endsWith('/migrate'));
    world.simulator.world.state.options.max_workers = 1;
    world.tasks.hold(isMoving);
    const id = await begins(command);
    await comes('the first move', isMoving);
    return id;
  }

  async function waitsBecause(id: string, reason: string): Promise<void> {
    const look = () => {
      world.clock.passes(2000);
      return card(id);
    };
    await expect.poll(look, { interval: 100, timeout: 30_000 }).toContain(reason);
  }

  return { ...runs, installs, stateOf, works, comes, updateHeldInApt, heldInFirstMove, waitsBecause };
}
