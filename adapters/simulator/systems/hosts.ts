import { perObject } from '../../../src/core/per-object.ts';
import type { World } from '../cluster/world.ts';
import type { Questions } from './question.ts';

export interface Host {
  /** Units of systemd: `pvestatd.service`. */
  failed: string[];
  /** Of its clock, seconds. */
  offset: number;
}

const hosts = perObject((_: World) => new Map<string, Host>());

/** Healthy until somebody changes it. */
export function hostOf(world: World, node: string): Host {
  const all = hosts(world);
  if (!all.has(node)) all.set(node, { failed: [], offset: 0.000_2 });
  return all.get(node)!;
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
