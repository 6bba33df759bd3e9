import { describe, expect, test } from 'vitest';
import { failureOf } from '../../support/fakes/failures.ts';
import { asked, openCluster } from './simulated-cluster.ts';

describe.each(['8.4', '9.2'] as const)('a cluster of %s', (pve) => {
  test('tells its version', async () => {
    const world = await openCluster(pve);
    const { major, minor, text } = await world.connect().reader().version();
    expect(`${major}.${minor}`).toBe(pve);
    expect(text.startsWith(`${pve}.`)).toBe(true);
  });

  test('finds nodes whatever the case, and names them all when there is none such', async () => {
    const world = await openCluster(pve);
    const view = world.connect().reader();
    expect(await view.node('OVH2')).toMatchObject({ name: 'ovh2', online: true, cores: 16 });
    expect((await failureOf(view.node('ovh9'))).why).toContain('ovh1, ovh2, ovh3, ovh4');
    expect((await failureOf(view.storages('../access'))).kind).toBe('not-found');
  });

  test('says which node is down when it is asked about', async () => {
    const world = await openCluster(pve);
    await world.sim.unplug('ovh4');
    const view = world.connect().reader();
    expect((await view.nodes()).find(({ name }) => name === 'ovh4')?.online).toBe(false);
    expect(await failureOf(view.node('ovh4'))).toMatchObject({ kind: 'unavailable', status: 595 });
  });

  test('tells replication jobs and their state', async () => {
    const world = await openCluster(pve);
    const view = world.connect().reader();
    expect(await view.replicationJobs()).toContainEqual({
      id: '117-0',
      guest: 117,
      source: 'ovh1',
      target: 'ovh4',
      schedule: '*/5',
      disabled: false,
      comment: 'wiki',
      removing: false,
    });
    expect((await view.replicationState('ovh2')).map(({ id, target }) => [id, target])).toEqual([
      ['103-0', 'ovh3'],
      ['104-0', 'ovh1'],
    ]);
  });

  test('tells what HA manages', async () => {
    const world = await openCluster(pve);
    const services = await world.connect().reader().haServices();
    expect(services.map(({ sid, node }) => [sid, node])).toEqual([
      ['ct:103', 'ovh2'],
      ['vm:201', 'ovh1'],
    ]);
  });

  test('tells where HA may run its guests, by rules or by groups', async () => {
    const world = await openCluster(pve);
    const [nutrition, docker] = await world.connect().reader().haPlacements();
    expect(nutrition).toEqual({
      sid: 'ct:103',
      rule: 'nutrition-nodes',
      nodes: [
        { name: 'ovh2', priority: 2 },
        { name: 'ovh3', priority: 1 },
      ],
      strict: true,
      failback: true,
      together: [],
      apart: [],
    });
    expect(docker).toMatchObject({ sid: 'vm:201', nodes: [], strict: false, failback: true });
    expect(docker?.rule).toBeUndefined();
  });

  test('may be empty for good', async () => {
    const world = await openCluster(pve, (spec) => ({
      ...spec,
      guests: [],
      replication: [],
      ha: [],
      haRules: [],
      backupJobs: [],
    }));
    const view = world.connect().reader();
    expect([await view.guests(), await view.replicationJobs(), await view.haServices()]).toEqual([[], [], []]);
    expect(asked(world).filter((one) => one === 'GET /access/permissions')).toHaveLength(1);
  });

  test('that nobody answers for is unavailable', async () => {
    const world = await openCluster(pve);
    for (const node of world.sim.nodes) await world.sim.unplug(node);
    expect(await failureOf(world.connect().reader().membership())).toMatchObject({ kind: 'unavailable', sent: 'no' });
    expect(await failureOf(world.connect().reader().guests())).toMatchObject({ kind: 'unavailable', sent: 'no' });
  });
});
