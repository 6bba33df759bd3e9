import { cachePerObject } from '../../../src/core/basics/cache-per-object.ts';
import type { World } from '../cluster/world.ts';
import { packagesOf } from './packages.ts';
import type { FactsQuestions } from './question.ts';

export interface SimulatedHost {
  /** The systemd units that have failed, such as `pvestatd.service`. */
  failed: string[];
  /** How far its clock is off, in seconds. */
  offset: number;
  journal: { at: number; unit: string; text: string }[];
}

const hosts = cachePerObject((_: World) => new Map<string, SimulatedHost>());

/** A host is healthy until a test or the demo changes the returned object. */
export function hostStateOf(world: World, node: string): SimulatedHost {
  const byNode = hosts(world);
  const host = byNode.get(node) ?? { failed: [], offset: 0.000_2, journal: [] };
  byNode.set(node, host);
  return host;
}

export const hostsQuestions: FactsQuestions = {
  units: { answer: ({ world, node }) => ({ state: 'ok', facts: { failed: hostStateOf(world, node).failed } }) },
  clock: {
    answer: ({ world, node }) => ({
      state: 'ok',
      facts: { state: 'synchronised', offset: hostStateOf(world, node).offset },
    }),
  },
  // The memory of a simulated node holds no cache.
  arc: { answer: () => ({ state: 'ok', facts: { bytes: 0 } }) },
  kernelpin: {
    answer: ({ world, node }) => ({ state: 'ok', facts: { pinned: packagesOf(world, node).pinnedKernel ?? null } }),
  },
};
