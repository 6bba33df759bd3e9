import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { DEFAULT_PVE, ManualClock, type SimulatedPveVersion } from '../../../../adapters/simulator/index.ts';
import { shapeProblems } from '../../../contract/proxmox/shape.ts';
import { type Answer, type Client, openTestClient } from '../../../support/fakes/simulator-client.ts';

/** In this world ovh1 is HA's master. CT 103 prefers ovh2, and is replicated to ovh3. */

type Row = Answer['data'];

let client: Client;
let clock: ManualClock;

async function open(pve: SimulatedPveVersion = DEFAULT_PVE) {
  clock = new ManualClock();
  client = await openTestClient({ pve, clock, taskMs: 1000, speed: 1 });
  const { simulator } = client;
  const { ha } = simulator.world.state;
  return { simulator, ha, rule: ha.rules.get('nutrition-nodes')!, guest: simulator.world.guest(103)! };
}

const minutes = (count: number) => clock.advance(count * 60_000);
const get = async (path: string, node = 'ovh1') => (await client.call('GET', path, undefined, { node })).data;
const ofType = (rows: Row[], wanted: string) => rows.filter(({ type }) => type === wanted);

/** Returns the last answer to this path in a recording of three real nodes. */
function recorded(name: string, path: string) {
  const { calls } = JSON.parse(
    readFileSync(new URL(`../../../fixtures/recordings/pve/failover/${name}.json`, import.meta.url), 'utf8'),
  );
  return calls.findLast((call: Row) => call.path === path).body.data;
}

async function failOverAndReturn(): Promise<void> {
  await client.simulator.unplug('ovh2');
  await minutes(4);
  expect(client.simulator.world.guest(103)).toMatchObject({ node: 'ovh3', running: true });
  await client.simulator.plug('ovh2');
  await minutes(2);
}

describe('as in the recordings of three real nodes', () => {
  test('a cut-off master resets once, and then answers from its old state without the addresses of the others', async () => {
    const { simulator } = await open();
    simulator.partition(['ovh1']);
    await minutes(3);
    await simulator.plug('ovh1');
    const { bootedAt } = simulator.world.node('ovh1');
    await minutes(5);
    expect(simulator.world.node('ovh1')).toMatchObject({ powered: true, bootedAt });
    expect(simulator.tasks.of('ovh1')[0]).toMatchObject({ type: 'startall', log: ['waiting for quorum ...'] });
    const withAddress = (rows: Row[]) => rows.filter(({ ip }) => ip).map(({ local }) => local);
    expect(withAddress(await get('/cluster/status'))).toEqual(
      withAddress(recorded('cut-off-and-rebooted', '/cluster/status')),
    );

    const ours = await get('/cluster/ha/status/current');
    const real = recorded('cut-off-and-rebooted', '/cluster/ha/status/current');
    const texts = (rows: Row[]) =>
      new Set(rows.map(({ status }) => status.replaceAll(/(pve|ovh)\d|(ct|vm):\d+|, \w{3} \w{3} .*/g, '')));
    expect(texts(ours)).toEqual(texts(real));
    expect(shapeProblems(real, ours, new Set(['auto-rebalance']))).toEqual([]);
  });

  test('after pvecm expected 1 only HA reports the quorum, until a node comes back', async () => {
    const { simulator } = await open();
    for (const node of ['ovh2', 'ovh3', 'ovh4']) await simulator.unplug(node);
    simulator.world.expect(1);
    expect((await get('/cluster/status'))[0].quorate).toBe(
      recorded('quorate-0-after-expected-1', '/cluster/status')[0].quorate,
    );
    expect((await get('/cluster/ha/status/current'))[0].quorate).toBe(1);
    await simulator.plug('ovh2');
    expect((await get('/cluster/status'))[0].quorate).toBe(1);
  });

  test('with equal priorities a guest stays in spite of failback, and its reversed job waits five minutes', async () => {
    const { rule, guest } = await open();
    rule.nodes = recorded('ha-add-equal-priorities', '/cluster/ha/rules')[0].nodes.replaceAll('pve', 'ovh');
    await failOverAndReturn();
    expect(guest.node).toBe('ovh3');
    expect(ofType(await get('/cluster/ha/status/current'), 'service')[0].failback).toBe(1);
    const waiting = ({ last_sync, fail_count, next_sync, last_try }: Row) => [
      last_sync,
      fail_count,
      next_sync - last_try,
    ];
    const ours = (await get('/nodes/ovh3/replication')).find(({ id }: Row) => id === '103-0');
    expect(waiting(ours)).toEqual(waiting(recorded('reversed-job-after-return', '/nodes/pve2/replication')[0]));
  });
});

describe('as in the source of pve-ha-manager', () => {
  test('a negative rule keeps a guest off its nodes', async () => {
    const { rule, guest } = await open();
    Object.assign(rule, { affinity: 'negative', nodes: 'ovh1,ovh4' });
    await failOverAndReturn();
    expect(guest.node).toBe('ovh3');
  });

  test('a guest without an allowed node waits in recovery, and starts on its own node when that is back', async () => {
    const { simulator, ha, rule, guest } = await open();
    rule.nodes = 'ovh2';
    await simulator.unplug('ovh2');
    await minutes(4);
    expect(ha.manager).toMatchObject({
      nodeStatus: { ovh2: 'unknown' },
      services: { 'ct:103': { state: 'recovery' } },
    });
    await simulator.plug('ovh2');
    await minutes(1);
    expect(guest).toMatchObject({ node: 'ovh2', running: true });
  });

  test.each([
    [0, 'ovh2'],
    [1, 'ovh3'],
  ])('with nofailback %i a guest in a group ends on %s', async (nofailback, node) => {
    const { ha, guest } = await open('8.4');
    ha.groups.get('nutrition-nodes')!.nofailback = nofailback;
    await failOverAndReturn();
    expect(guest.node).toBe(node);
  });

  test.each([
    [1, 'ovh2'],
    [0, 'ovh3'],
  ])('the balancer ignores failback: with auto-rebalance %i a guest ends on %s', async (allowed, node) => {
    const { simulator, ha, guest } = await open();
    for (const other of simulator.world.state.guests.values()) if (other.node === 'ovh2') other.config['onboot'] = 0;
    Object.assign(ha.resources.get('ct:103')!, { failback: 0, 'auto-rebalance': allowed });
    ha.resources.get('vm:201')!['auto-rebalance'] = 0;
    simulator.switchBalancer(true);
    await failOverAndReturn();
    expect(guest.node).toBe(node);
  });

  test.each(['freeze', 'ignore'] as const)(
    'HA that is disarmed with %s recovers nothing until it is armed',
    async (mode) => {
      const { simulator, guest } = await open();
      simulator.disarmHa(mode);
      await simulator.unplug('ovh2');
      await minutes(5);
      const rows = await get('/cluster/ha/status/current');
      expect(ofType(rows, 'fencing')).toMatchObject([{ 'armed-state': 'disarmed', resource_mode: mode }]);
      expect(ofType(rows, 'service')[0]).toMatchObject({ state: mode, node: 'ovh2' });
      simulator.armHa();
      await minutes(3);
      // A frozen service thaws only when its own node reports again.
      expect(guest.node).toBe(mode === 'freeze' ? 'ovh2' : 'ovh3');
    },
  );

  test('a removed node is listed as gone for an hour', async () => {
    const { simulator, ha } = await open();
    await simulator.unplug('ovh4');
    simulator.world.nodes.delete('ovh4');
    await minutes(59);
    expect(ha.manager.nodeStatus['ovh4']).toBe('gone');
    await minutes(2);
    expect(Object.keys(ha.manager.lrm)).toEqual(['ovh1', 'ovh2', 'ovh3']);
  });
});

test('a node that lacks the disks of a guest cannot replicate them', async () => {
  const { volumes } = (await open()).simulator.world;
  for (const disk of volumes.filter(({ vmid }) => vmid === 103)) volumes.splice(volumes.indexOf(disk), 1);
  await minutes(16);
  expect((await get('/nodes/ovh2/replication?guest=103'))[0].error).toContain('dataset does not exist');
});

// On two real nodes, HA acted 123 to 132 s after the return of the first, and the return of the second changed nothing.
test.each([
  ['the lowest id, as master', 0, 'ovh2', 220],
  ['the lowest id', 0, 'ovh1', 220],
  ['another id', 2, 'ovh1', 120],
])('a node with %s is back 100 s after a crash', async (_, nodeid, master, downFor) => {
  const { simulator, ha, guest } = await open();
  simulator.world.node('ovh2').nodeid = nodeid;
  ha.manager.master = master;
  await simulator.unplug('ovh2');
  await clock.advance(100_000);
  await simulator.plug('ovh2');
  await clock.advance((downFor - 101) * 1000);
  expect(guest.running).toBe(false);
  const status = JSON.stringify(await get('/cluster/ha/status/current'));
  expect(status.includes('ovh2 (wait_for_agent_lock, watchdog standby')).toBe(nodeid === 0);
  expect(status.includes('ovh2 (old timestamp')).toBe(master === 'ovh2');
  await clock.advance(downFor === 220 ? 16_000 : 26_000);
  expect(guest.running).toBe(true);
});

test('the nodes go on writing their status after the last guest has left HA', async () => {
  const { ha } = await open();
  ha.resources.clear();
  await minutes(1);
  const before = ha.manager.lrm['ovh2']!.timestamp;
  await minutes(1);
  expect(ha.manager.lrm['ovh2']!.timestamp).toBe(before + 60);
});
