import { afterEach, describe, expect, test } from 'vitest';
import { openWorld, type World, type WorldOptions } from '../../support/fakes/bot-world.ts';

/** Guests come under HA, are bound to nodes and leave again: the whole bot, by the program on the nodes and by the API. */
let world: World;
afterEach(() => world?.close());

const open = async (options: WorldOptions) => {
  world = await openWorld({ ...options, simulator: { speed: 0 } });
};
const ha = () => world.simulator.world.state.ha;

async function approved(line: string, title: string): Promise<void> {
  await world.alice.says(line);
  await world.oscar.clicks('Approve', title);
}

describe('on Proxmox VE 9, by the program on a node', () => {
  test('a guest is put under HA as it is, where its replica is; changed; and taken out', async () => {
    await open({ ssh: true });
    await approved('ha add 104', 'mongodb under HA');
    expect(await world.alice.reads('Under HA: 104 mongodb')).toContain('ovh2 or ovh1, nowhere else');
    expect(ha().resources.get('ct:104')).toMatchObject({ state: 'started' });
    expect(ha().rules.get('home-104')).toMatchObject({ resources: 'ct:104', nodes: 'ovh2:1,ovh1:1', strict: 1 });
    await approved('ha set 104 nodes:ovh2 strict:yes failback:no', 'HA of CT 104');
    await world.alice.reads('HA changed: 104 mongodb');
    expect(ha().rules.get('home-104')).toMatchObject({ nodes: 'ovh2:1' });
    expect(ha().resources.get('ct:104')).toMatchObject({ failback: 0 });
    await approved('ha-manager remove ct:104', 'mongodb out of HA');
    await world.alice.reads('Not under HA any more: 104 mongodb');
    expect([ha().resources.has('ct:104'), ha().rules.has('home-104')]).toEqual([false, false]);
    // None of it went through the API, whose right for it would be far too wide.
    expect(world.writes()).toEqual([]);
  });

  test('after a failover HA is not told to bring a guest back over the newer data of the node that failed', async () => {
    await open({ ssh: true });
    await approved('ha add 104', 'mongodb under HA');
    await world.alice.reads('Under HA: 104 mongodb');
    // As after a failover from ovh1: the job has turned round, and copies nothing until ovh1 is back.
    Object.assign(world.simulator.world.node('ovh2').replication.get('104-0')!, { lastSync: 0 });
    const before = structuredClone(ha().rules);
    await world.alice.says('ha set 104 nodes:ovh1,ovh2');
    const refusal = await world.alice.reads('HA of CT 104 mongodb was not changed');
    expect(refusal).toContain('so that deletes what only ovh1 has');
    expect(refusal).toContain('replication run job:104-0');
    // Stopping it is no danger to that data.
    await approved('ha set 104 state:stopped', 'HA of CT 104');
    await world.alice.reads('HA changed: 104 mongodb');
    expect(ha().rules).toEqual(before);
  });
});

describe('on Proxmox VE 8, by the API where the token may', () => {
  test('the same wishes become groups', async () => {
    await open({ pve: '8.4', token: 'root@pam!root' });
    await approved('ha add 104', 'mongodb under HA');
    await world.alice.reads('Under HA: 104 mongodb');
    expect(ha().groups.get('home-104')).toMatchObject({ nodes: 'ovh2:2,ovh1:1', restricted: 1, nofailback: 0 });
    expect(ha().resources.get('ct:104')).toMatchObject({ state: 'started', group: 'home-104' });
    // Its nodes come in another order each time, which is no other plan.
    await approved('ha set 104 failback:no', 'HA of CT 104');
    expect(await world.alice.reads('HA changed: 104 mongodb')).toContain('the guest stays where it is');
    expect(ha().groups.get('home-104')).toMatchObject({ nofailback: 1 });
    await approved('ha remove 104', 'mongodb out of HA');
    await world.alice.reads('Not under HA any more: 104 mongodb');
    expect([ha().resources.has('ct:104'), ha().groups.has('home-104')]).toEqual([false, false]);
  });
});
