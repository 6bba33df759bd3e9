import { expect, test } from 'vitest';
import { Harms } from '../../../../adapters/simulator/cluster/harms.ts';
import type { World } from '../../../../adapters/simulator/cluster/world.ts';
import { sanQuestions } from '../../../../adapters/simulator/systems/san.ts';
import { MINUTE, toMs } from '../../../../src/core/basics/time-units.ts';

test.each([
  [5, true],
  [15, true],
  [60, false],
])('a node without LVM has its tools, and a scan every %i minutes is a harm: %s', (minutes, isHarm) => {
  let now = 0;
  const thinPools = { storageOn: () => undefined };
  const world = { clock: { now: () => now }, harms: new Harms(), storagesOf: () => [], thinPools } as unknown as World;
  for (; now < toMs(240 * MINUTE); now += toMs(minutes * MINUTE))
    expect(sanQuestions['lvm']?.answer({ world, node: 'pve' } as never, {}, {} as never)).toEqual({
      state: 'ok',
      facts: { groups: [], thin: [] },
    });
  expect(world.harms.take().length > 0).toBe(isHarm);
});
