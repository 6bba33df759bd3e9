import { expect, test } from 'vitest';
import { DEFAULT_PVE, demoWorld, type SimulatedPveVersion } from '../../../adapters/simulator/index.ts';
import { APPROVAL_NEEDED } from '../../../src/core/text/common-words.ts';
import type { World } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

let world: World;

async function open(cluster: ReturnType<typeof demoWorld>, pve: SimulatedPveVersion = DEFAULT_PVE): Promise<void> {
  world = await openTestWorld({ ssh: true, automations: [], pve, simulator: { speed: 1, past: true, world: cluster } });
}

async function goesOn(seconds: number): Promise<void> {
  for (let passed = 0; passed < seconds; passed += 10) {
    world.clock.passes(10_000);
    world.tasks.passes(10_000);
    world.simulator.haRound();
    await new Promise(setImmediate);
  }
}

async function approve(command: string): Promise<void> {
  const { id } = await world.becomes('waiting', command);
  if (command === 'replication keep') await world.oscar.runsIt(id);
  else await world.nina.clicks('Approve', id);
  const stateAfterRound = async () => {
    if (command === 'ct recover') world.simulator.haRound();
    world.clock.passes(500);
    return (await world.request(command)).state;
  };
  await expect.poll(stateAfterRound).toMatch(/done|failed/);
  const { state, note } = await world.request(command);
  expect(state, note).toBe('done');
}

test.for([
  ['8.4', 10],
  ['8.4', 240],
  [DEFAULT_PVE, 240],
] as const)('on %s, replication keep after %i s keeps the lost changes of two guests', async ([version, seconds]) => {
  const demo = demoWorld(version);
  await open(
    {
      ...demo,
      replication: ['103-0', '104-0'].map((id) => ({ id, target: 'ovh3' })),
      ha: ['ct:103', 'ct:104'].map((sid) => ({ sid, state: 'started' })),
      haRules: [{ ...demo.haRules![0]!, resources: 'ct:103,ct:104' }],
    },
    version,
  );
  if (version !== '8.4') world.simulator.switchBalancer(true);
  await world.simulator.unplug('ovh2');
  await goesOn(seconds);
  await world.oscar.says('replication keep ovh2');
  await approve('replication keep');
  await world.oscar.reads('Lost changes kept on ovh2', 'ovh2 may be started', 'ha set vmid:104 failback:yes');
  await goesOn(240);
  await world.simulator.plug('ovh2');
  await goesOn(400);
  expect([103, 104].map((vmid) => world.guest(vmid)?.node)).toEqual(['ovh3', 'ovh3']);
  expect([...world.simulator.world.state.jobs.values()].filter(({ disable }) => !disable)).toEqual([]);
});

test('one’s own confirmation is enough to keep lost changes, with or without a change of HA', async () => {
  const demo = demoWorld();
  await open({
    ...demo,
    replication: ['103-0', '104-0'].map((id) => ({ id, target: 'ovh3' })),
    ha: ['ct:103', 'ct:104'].map((sid) => ({ sid, state: 'started' })),
    haRules: [...demo.haRules!, { name: 'equal', nodes: 'ovh2,ovh3', resources: 'ct:104', strict: true }],
  });
  await world.simulator.unplug('ovh2');
  await goesOn(240);
  await world.oscar.says('replication keep ovh2');
  await approve('replication keep');
  const { jobs, ha } = world.simulator.world.state;
  expect([...jobs.values()].map(({ disable }) => disable)).toEqual([true, true]);
  expect([...ha.resources.values()].map(({ failback }) => failback)).toEqual([0, undefined]);
});

test('a request that fails halfway says that the node must still stay away', async () => {
  await open(demoWorld());
  await world.simulator.unplug('ovh2');
  await goesOn(240);
  world.simulator.onRequest({ method: 'PUT', path: /replication/ }, { kind: 'answer', status: 403, reason: 'Denied' });
  await world.oscar.says('replication keep ovh2 vmid:103');
  await world.oscar.runsIt((await world.becomes('waiting')).id);
  await world.becomes('failed');
  await world.oscar.reads('FAILED', 'If ovh2 is still away, do not start or reconnect it', 'keep node:ovh2');
});

test('a guest that is recovered from its replica does not fail back onto its newer data', async () => {
  await open({
    ...demoWorld(),
    replication: [{ id: '103-0', target: 'ovh4' }],
    ha: [{ sid: 'ct:103', state: 'started', maxRelocate: 0 }],
    haRules: [{ name: 'home', nodes: 'ovh2:2', resources: 'ct:103', strict: false }],
  });
  await world.simulator.unplug('ovh2');
  const haState = async () => {
    await goesOn(100);
    return world.simulator.world.state.ha.manager.services['ct:103']?.state;
  };
  await expect.poll(haState).toBe('error');
  await world.oscar.says('recover 103');
  await approve('ct recover');
  await world.oscar.reads('runs on ovh4', 'Any lost changes of 103 are kept on ovh2');
  await world.simulator.plug('ovh2');
  await goesOn(240);
  expect(world.guest(103)).toMatchObject({ node: 'ovh4', running: true });
});

test('a node with lost changes must stay off even when its alert is called expected', async () => {
  await open(demoWorld());
  await world.polls();
  await world.simulator.unplug('ovh2');
  for (let round = 0; round < 8; round += 1) {
    await goesOn(30);
    await world.polls();
  }
  const keptOff = async () => (await world.bot.incidents.orders('off')).keepOff.map(({ node }) => node);
  expect(await keptOff()).toEqual(['ovh2']);
  const { id } = (await world.store.incidents({ states: ['open'] })).find(({ key }) => key === 'node/ovh2')!;
  await world.oscar.says(`alert silence id:${id} reason:retired`);
  await world.oscar.runsIt();
  await world.becomes('done', 'alert silence');
  await goesOn(60);
  await world.bot.incidents.tick();
  expect(await world.store.incident(id)).toMatchObject({ heldFor: 'silenced' });
  expect(await keptOff()).toEqual(['ovh2']);
});

test('a new job to a node that never failed does not spare a change of HA its approval', async () => {
  const cluster = { ...demoWorld(), haRules: [] };
  const world = await openTestWorld({ ssh: true, automations: [], simulator: { speed: 0, world: cluster } });
  const { jobs } = world.simulator.world.state;
  jobs.set('103-1', { ...jobs.get('103-0')!, id: '103-1' });
  jobs.delete('103-0');
  world.simulator.switchBalancer(true);
  await world.oscar.says('replication keep ovh3 vmid:103');
  await world.oscar.reads(APPROVAL_NEEDED, 'keep the lost changes');
});
