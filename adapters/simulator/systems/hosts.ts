import { perObject } from '../../../src/core/per-object.ts';
import type { World } from '../cluster/world.ts';
import type { Questions } from './question.ts';

export interface Host {
  /** The systemd units that have failed, such as `pvestatd.service`. */
  failed: string[];
  /** How far its clock is off, in seconds. */
  offset: number;
}

const hosts = perObject((_: World) => new Map<string, Host>());

/** A host is healthy until a test or the demo changes the returned object. */
export function hostOf(world: World, node: string): Host {
  const byNode = hosts(world);
  const host = byNode.get(node) ?? { failed: [], offset: 0.000_2 };
  byNode.set(node, host);
  return host;
}

export const hostsQuestions: Questions = {
  units: { answer: ({ world, node }) => ({ state: 'ok', facts: { failed: hostOf(world, node).failed } }) },
  clock: {
    answer: ({ world, node }) => ({
      state: 'ok',
      facts: { state: 'synchronised', offset: hostOf(world, node).offset },
    }),
  },
  kernelpin: { answer: () => ({ state: 'ok', facts: { pinned: null } }) },
};
