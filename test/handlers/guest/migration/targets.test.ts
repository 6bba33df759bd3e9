import { describe, expect, test } from 'vitest';
import { fourNodes, GIB, job } from '../../../support/commands/fake-cluster-reader.ts';
import { copiedAt } from '../../../support/commands/replication-times.ts';
import { placed, ruled, scenarioWith } from '../../../support/commands/scenario.ts';
import { names, places, possible, why } from './judged-targets.ts';

describe('where a guest can go', () => {
  test('migrate chooses the node with the replica, then that with the most free memory, and never its own', async () => {
    const all = await places(103);
    expect(names(all)).toEqual(['ovh3', 'ovh2', 'ovh4']);
    expect(all.map(({ replica, copies }) => [replica?.id, copies])).toEqual([
      ['103-0', 0],
      [undefined, 8 * GIB],
      [undefined, 8 * GIB],
    ]);
  });

  test('migrate chooses the node that HA prefers, even before that with the replica', async () => {
    const { world } = scenarioWith(ruled(103, { ovh4: 2, ovh3: 1 }), placed({ failback: false }));
    expect(possible(await places(103, {}, world))).toEqual(['ovh4', 'ovh3', 'ovh2']);
  });

  test('not to a replica that may have data which is nowhere else, as after a failover', async () => {
    const world = fourNodes();
    world.jobs = [job('103-0', 'ovh1', 'ovh3', { disabled: true })];
    world.states = world.states.map((state) => ({ ...state, ...copiedAt(0) }));
    const all = await places(103, {}, world);
    expect(possible(all)).toEqual(['ovh2', 'ovh4']);
    expect(all.at(-1)).toMatchObject({
      node: 'ovh3',
      against: [
        {
          why: 'its replication has not run from ovh1 yet, so moving it there deletes what only ovh3 has',
          next: ['if nobody needs that, replicate it first: ', { says: '{root}replication enable job:103-0' }],
        },
      ],
    });
    expect(all.at(-1)).not.toHaveProperty('replica');
    world.broken = { replicationState: 'timeout' };
    expect(why(await places(103, {}, world), 'ovh3')).toEqual([
      'ovh1 does not report whether its replication has run from there, so ovh3 may have data that is nowhere else',
    ]);
  });

  test('a node that does not tell its storages is not chosen', async () => {
    const world = fourNodes();
    world.broken = { storages: 'timeout' };
    expect(why(await places(103, {}, world), 'ovh2')).toEqual(['The storages of ovh1 cannot be read now']);
  });
});
