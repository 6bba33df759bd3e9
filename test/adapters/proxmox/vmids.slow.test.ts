import { describe, expect, test } from 'vitest';
import { DEFAULT_PVE } from '../../../adapters/simulator/index.ts';
import { failureOf } from '../../support/fakes/failures.ts';
import { openCluster } from './simulated-cluster.ts';

describe.each(['8.4', DEFAULT_PVE] as const)('a cluster of %s', (pve) => {
  test('gives the next vmid that is neither taken nor unwanted', async () => {
    const world = await openCluster(pve);
    const view = world.connect().reader();
    expect(await view.nextVmid(new Set())).toBe(100);
    expect(await view.nextVmid(new Set([100, 105]))).toBe(106);
    expect(await view.nextVmid(new Set(), [101, 120])).toBe(105);
    expect((await failureOf(view.nextVmid(new Set(), [101, 104]))).kind).toBe('conflict');
    expect([await view.vmidFree(101), await view.vmidFree(105)]).toEqual([false, true]);
  });

  test('gives no vmid that a hidden guest has', async () => {
    const world = await openCluster(pve);
    const view = world.connect({ token: 'nobody@pve!none' }).reader();
    expect(await view.nextVmid(new Set(), [101, 120])).toBe(105);
  });
});
