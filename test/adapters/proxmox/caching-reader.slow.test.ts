import { describe, expect, test } from 'vitest';
import { DEFAULT_PVE } from '../../../adapters/simulator/index.ts';
import { failureOf } from '../../support/fakes/failures.ts';
import { asked, openCluster } from './simulated-cluster.ts';

describe.each(['8.4', DEFAULT_PVE] as const)('a cluster of %s', (pve) => {
  test('remembers within one view and looks anew in the next', async () => {
    const world = await openCluster(pve);
    const connection = world.connect();
    const view = connection.reader();
    await Promise.all([view.guests(), view.nodes()]);
    await view.guests();
    expect(asked(world)).toEqual(['GET /cluster/resources']);
    await connection.reader().guests();
    expect(asked(world)).toHaveLength(2);
  });

  test('asks again after a failure within one view', async () => {
    const world = await openCluster(pve);
    const view = world.connect().reader();
    world.sim.failNext({ path: '/cluster/resources' }, { status: 500, reason: 'got timeout' });
    expect(await failureOf(view.guests())).toMatchObject({ kind: 'conflict' });
    expect(await view.guests()).not.toHaveLength(0);
  });
});
