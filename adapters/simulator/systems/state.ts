import type { World } from '../cluster/world.ts';

/** The state of one system in each simulated cluster, made when it is first asked for. */
export function perWorld<T>(make: (world: World) => T): (world: World) => T {
  const states = new WeakMap<World, T>();
  return (world) => {
    if (!states.has(world)) states.set(world, make(world));
    return states.get(world)!;
  };
}
