import type { World } from '../../support/fakes/bot-world.ts';

export const reboots = (world: World) =>
  world.writes().flatMap((call) => /^POST \/nodes\/(\w+)\/status$/.exec(call)?.[1] ?? []);
export const places = (world: World) =>
  [...world.simulator.world.state.guests.values()].map(({ vmid, node, running }) => [vmid, node, running]);
