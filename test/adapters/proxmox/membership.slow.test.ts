import { describe, expect, test } from 'vitest';
import { DEFAULT_PVE } from '../../../adapters/simulator/index.ts';
import { asked, openCluster } from './simulated-cluster.ts';

describe.each(['8.4', DEFAULT_PVE] as const)('a cluster of %s', (pve) => {
  test('tells votes and members for three calls to one node', async () => {
    const world = await openCluster(pve);
    const told = await world.connect().reader().membership();
    expect(told).toMatchObject({
      clusterName: 'off',
      asked: 'ovh1',
      quorate: true,
      expected: 4,
      present: 4,
      needed: 3,
    });
    expect(told).toMatchObject({ votesKnown: true, cutOff: [] });
    expect(told.members.map(({ name, online, votes }) => [name, online, votes])).toEqual([
      ['ovh1', true, 1],
      ['ovh2', true, 1],
      ['ovh3', true, 1],
      ['ovh4', true, 1],
    ]);
    expect(asked(world)).toHaveLength(3);
    expect(await world.connect().reader().membership('each-node')).not.toHaveProperty('qdeviceUnconfirmed');
  });

  test.each(['ovh1', 'ovh4'])('does not count the QDevice if its service has stopped on %s', async (node) => {
    const world = await openCluster(pve);
    world.sim.world.qdevice = { host: '10.0.9.9:5403', connected: true, clients: { [node]: 'stopped' } };
    const told = await world.connect().reader().membership('each-node');
    expect(told).toMatchObject({
      expected: 5,
      present: 4,
      qdevice: { connections: { ovh2: 'connected', [node]: 'stopped' } },
    });
  });

  test('that was read before is asked anew about the QDevice, once at each node that is still there', async () => {
    const world = await openCluster(pve);
    world.sim.world.qdevice = { host: '10.0.9.9:5403', connected: true };
    const connection = world.connect();
    const connections = async () => (await connection.reader().membership('each-node')).qdevice?.connections;
    const questions = () => world.sim.requests.filter(({ path }) => path === '/cluster/config/qdevice').length;
    await connections();

    world.sim.world.qdevice = { host: '10.0.9.9:5403', connected: true, clients: { ovh3: 'stopped' } };
    expect(await connections()).toEqual({ ovh1: 'connected', ovh2: 'connected', ovh3: 'stopped', ovh4: 'connected' });
    expect(questions()).toBe(8);

    world.sim.world.qdevice = { host: '10.0.9.9:5403', connected: true };
    world.sim.partition(['ovh4'], ['ovh1', 'ovh2', 'ovh3']);
    expect(await connections()).toEqual({ ovh1: 'connected', ovh2: 'connected', ovh3: 'connected' });
  });

  test('of which only one node can be asked may have a QDevice that this node does not know', async () => {
    const world = await openCluster(pve);
    const told = await world
      .connect({ nodes: ['ovh1'] })
      .reader()
      .membership('each-node');
    expect(told).toMatchObject({ asked: 'ovh1', qdeviceUnconfirmed: true });
  });

  test('is asked elsewhere when the first node is dead', async () => {
    const world = await openCluster(pve);
    await world.sim.unplug('ovh1');
    const told = await world.connect().reader().membership();
    expect(told).toMatchObject({ asked: 'ovh2', quorate: true, expected: 4, present: 3, needed: 3 });
    expect(told.members.filter(({ online }) => !online).map(({ name }) => name)).toEqual(['ovh1']);
    expect(world.events).toContainEqual({ kind: 'switched', from: world.sim.url('ovh1'), to: world.sim.url('ovh2') });
  });

  test('a cut-off node answers, but a quorate one is believed, now and later', async () => {
    const world = await openCluster(pve);
    world.sim.partition(['ovh1'], ['ovh2', 'ovh3', 'ovh4']);
    const connection = world.connect();
    const told = await connection.reader().membership();
    expect(told).toMatchObject({ asked: 'ovh2', quorate: true, present: 3, cutOff: ['ovh1'] });
    expect(await connection.reader().membership()).toMatchObject({ asked: 'ovh2', quorate: true });
  });

  test('cut in two halves has no quorum, and the other half is known to run', async () => {
    const world = await openCluster(pve);
    world.sim.partition(['ovh1', 'ovh2'], ['ovh3', 'ovh4']);
    const told = await world.connect().reader().membership();
    expect(told).toMatchObject({
      asked: 'ovh1',
      quorate: false,
      expected: 4,
      present: 2,
      needed: 3,
      cutOff: ['ovh3', 'ovh4'],
    });
  });

  test('whose vote list cannot be read is told with one vote each, and says that it is a guess', async () => {
    const world = await openCluster(pve);
    world.sim.failNext(
      { path: '/cluster/config/nodes' },
      { status: 403, reason: 'Permission check failed (/, Sys.Audit)' },
    );
    expect(await world.connect().reader().membership()).toMatchObject({ votesKnown: false, expected: 4, present: 4 });
  });

  test('whose QDevice cannot be asked about is not told to have none', async () => {
    const world = await openCluster(pve);
    world.sim.failNext({ path: '/cluster/config/qdevice' }, { status: 500, reason: "Can't use an undefined value" });
    const told = await world.connect().reader().membership();
    expect(told).toMatchObject({ qdeviceUnknown: true, quorate: true });
    expect(await world.connect().reader().membership()).not.toHaveProperty('qdeviceUnknown');
  });

  test('with uneven votes counts votes, not nodes', async () => {
    const world = await openCluster(pve, (spec) => ({
      ...spec,
      nodes: spec.nodes.map((node) => ({ ...node, votes: node.name === 'ovh1' ? 3 : 1 })),
    }));
    await world.sim.unplug('ovh4');
    expect(await world.connect().reader().membership()).toMatchObject({ expected: 6, present: 5, needed: 4 });
  });

  test('of two nodes lives on with its QDevice', async () => {
    const world = await openCluster(pve, (spec) => ({
      ...spec,
      nodes: spec.nodes.slice(0, 2),
      guests: [],
      replication: [],
      ha: [],
      haRules: [],
      backupJobs: [],
      qdevice: { host: '10.0.9.9:5403' },
    }));
    expect(await world.connect().reader().membership()).toMatchObject({ expected: 3, present: 3, needed: 2 });
    await world.sim.unplug('ovh2');
    const told = await world.connect().reader().membership();
    expect(told).toMatchObject({ quorate: true, expected: 3, present: 2, qdevice: { votes: 1 } });
    world.sim.setQdevice(false);
    expect(await world.connect().reader().membership()).toMatchObject({
      quorate: false,
      present: 1,
      qdevice: { connections: { ovh1: 'disconnected' } },
    });
  });

  test('of one host without a cluster is quorate by itself', async () => {
    const world = await openCluster(pve, (spec) => ({
      ...spec,
      cluster: undefined,
      nodes: spec.nodes.slice(0, 1),
      guests: [],
      replication: [],
      ha: [],
      haRules: [],
      backupJobs: [],
    }));
    const told = await world.connect().reader().membership();
    expect(told).toMatchObject({ asked: 'ovh1', quorate: true, expected: 1, present: 1, needed: 1, votesKnown: true });
    expect(told).not.toHaveProperty('clusterName');
  });
});
