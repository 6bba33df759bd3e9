import { expect, test } from 'vitest';
import { demoWorld } from '../../../../adapters/simulator/cluster/demo-world.ts';
import { approve, NO_JOBS, openNodes, places, reboots, returnByButton } from '../maintenance-world.ts';

function openTwoNodes() {
  const spec = demoWorld();
  const guests = spec.guests?.filter(({ vmid }) => vmid === 101 || vmid === 102);
  const pair = { ...spec, nodes: spec.nodes.slice(0, 2), guests, ...NO_JOBS };
  return openNodes({ simulator: { world: pair } });
}

test.each([
  ['node update all', 'update 2 nodes', 'Updated: 2 nodes'],
  ['node reboot ovh1', 'reboot node ovh1', 'Rebooted: ovh1'],
])(
  'on two nodes without HA, %s warns about quorum, and moves the guests away and home',
  async (line, title, result) => {
    const world = await openTwoNodes();
    const before = places(world);
    expect(await approve(world, line, title)).toMatch(/Without ovh1 (or ovh2 )?the cluster has no quorum/);
    await world.oscar.reads(result, 'The guests in the plan were moved back');
    expect(world.writes().filter((call) => call.endsWith('/migrate'))).toHaveLength(4);
    expect(places(world)).toEqual(before);
  },
);

test('a guest that cannot leave one of two nodes is named, and the printed way reboots the node all the same', async () => {
  const world = await openTwoNodes();
  world.guest(102)!.config['mp0'] = '/srv/media,mp=/media';
  const before = places(world);
  await world.oscar.says('node reboot ovh1');
  await world.oscar.reads('ovh1 was not rebooted', '102', 'node drain node:ovh1 down:yes');
  expect(world.writes()).toEqual([]);
  await approve(world, 'node drain node:ovh1 down:yes', 'drain node ovh1');
  await world.becomes('done', 'node drain');
  expect([world.guest(101)?.node, world.guest(102)?.running]).toEqual(['ovh2', false]);
  await approve(world, 'node reboot ovh1', 'reboot node ovh1');
  await world.becomes('done', 'node reboot');
  await approve(world, 'node return ovh1', 'return node ovh1');
  await world.becomes('done', 'node return');
  expect(places(world)).toEqual(before);
});

test('a reboot that ends with its guests on the other node offers to bring them home', async () => {
  const world = await openTwoNodes();
  const before = places(world);
  world.tasks.hold(() => reboots(world).length > 0);
  await approve(world, 'node reboot ovh1', 'reboot node ovh1');
  await world.slack.waitFor(() => reboots(world).length > 0, 'the reboot');
  const { id } = await world.request('node reboot');
  await world.oscar.says(`run cancel ${id}`);
  await world.slack.waitFor(() => world.store.stopAsked(id), 'the stop');
  world.tasks.release();
  expect(await returnByButton(world, 'ovh1')).toContain('2 guests moved back');
  expect(places(world)).toEqual(before);
});
