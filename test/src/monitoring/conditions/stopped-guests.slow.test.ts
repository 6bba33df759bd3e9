import { afterAll, beforeAll, expect, test } from 'vitest';
import { haltGuest } from '../../../../adapters/simulator/cluster/world.ts';
import { type FleetWorld, openFleetWorld } from '../../../support/fakes/fleet-world.ts';

let world: FleetWorld;
const cluster = () => world.fleet.cluster('z3');
const isUnderHa = (vmid: number) => cluster().world.state.ha.resources.has(`ct:${vmid}`);
const containers = () =>
  [...cluster().world.state.guests.values()].filter(({ kind, running }) => kind === 'lxc' && running);

async function titlesWithin(minutes: number, step: number): Promise<string[]> {
  const { messages } = await world.hears(() => world.passes(minutes, step));
  return messages.map(({ title }) => title);
}

beforeAll(async () => {
  world = await openFleetWorld({
    at: '2027-01-12T09:00',
    clusters: ['z3'],
    isTidy: true,
    automations: [],
    nights: 1,
    snapshots: 0,
  });
  await world.startBot();
  await world.passes(8, 4);
});
afterAll(() => world.close());

test('of two guests that went down together, the one whose start hangs notifies by itself', async () => {
  const [crashed, hanging] = containers().filter(({ vmid }) => !isUnderHa(vmid));
  for (const guest of [crashed!, hanging!]) haltGuest(guest);
  cluster().tasks.start({ node: hanging!.node, type: 'vzstart', id: `${hanging!.vmid}` }, () => new Promise(() => {}));
  expect(await titlesWithin(6, 2)).toEqual([expect.stringContaining(`DOWN: ${crashed!.vmid}`)]);
  expect(await titlesWithin(6, 3)).toEqual([expect.stringContaining(`DOWN: ${hanging!.vmid}`)]);
});

test('a guest that HA has given up has that alert, and no second one', async () => {
  const guest = containers().find(({ vmid }) => isUnderHa(vmid))!;
  guest.startFails = 'no such device';
  haltGuest(guest);
  const titles = await titlesWithin(25, 5);
  expect(titles.filter((title) => title.includes(`DOWN: ${guest.vmid}`))).toEqual([]);
  expect(titles).toContainEqual(expect.stringContaining(`HA ERROR: ${guest.vmid}`));
});
