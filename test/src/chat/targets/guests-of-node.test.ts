import { expect, test } from 'vitest';
import { selectGuestsOfNode } from '../../../../src/chat/targets/guests-of-node.ts';
import { changeGuest, type Outage, wordsOf, worldAfter } from '../../../handlers/guest/recover/lost-guest.ts';
import { type FakeWorld, fakeView, withNodesOff } from '../../../support/commands/fake-cluster-reader.ts';

const off = (world: FakeWorld) => withNodesOff(world, 'ovh4');
const inError = (world: FakeWorld) => [
  off(world),
  world.services.push({ sid: 'ct:117', node: 'ovh2', crmState: 'error', state: 'error' }),
];

// biome-ignore format: this is a table
test.each<[string, string, Outage, object, string]>([
  ['a guest that ran on a node which is off', 'ovh2', {}, { wasRunning: true }, '117'],
  ['not one that was stopped', 'ovh2', {}, { wasRunning: false }, 'stopped before the outage'],
  ['a guest on a failed pool', 'ovh2', { pool: 'failed' }, {}, '117'],
  ['a guest on an empty pool', 'ovh2', { pool: 'empty' }, {}, '117'],
  ['not one there that does not start at boot', 'ovh2', { pool: 'empty', arrange: (world) => changeGuest(world, { onboot: false }) }, {}, 'not set to start at boot'],
  ['none that has its disks', 'ovh2', { pool: 'empty', arrange: (world) => (world.disksOn = {}) }, {}, 'ovh2 is online'],
  ['none whose disks the token cannot list', 'ovh2', { pool: 'empty', arrange: (world) => (world.permissions = { '/': ['VM.Audit'] }) }, {}, 'ovh2 is online'],
  ['a guest that HA has moved away from its disks', 'ovh4', { pool: 'empty', arrange: off }, { downWith: 'ovh4' }, '117'],
  ['such a guest of which monitoring knows nothing', 'ovh4', { pool: 'empty', arrange: inError }, {}, '117'],
  ['not one that another node had', 'ovh4', { pool: 'empty', arrange: inError }, { downWith: 'ovh3' }, 'No guest is left'],
  ['not one that HA has moved to its replica', 'ovh4', { pool: 'empty', arrange: (world) => Object.assign(off(world), { disksOn: {} }) }, { downWith: 'ovh4' }, 'No guest is left'],
])('a node stands for %s', async (_, name, outage, seen, expected) => {
  const { world } = worldAfter(outage);
  const node = world.nodes.find((one) => one.name === name)!;
  const selecting = selectGuestsOfNode(node, fakeView(world), { guests: [{ vmid: 117, ...seen }] } as never);
  const outcome = await wordsOf(selecting.then(({ terms }) => terms.join()));
  expect(outcome).toEqual(expected === '117' ? '117' : expect.stringContaining(expected));
});
