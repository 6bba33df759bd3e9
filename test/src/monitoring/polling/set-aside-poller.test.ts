import { expect, test } from 'vitest';
import type { Observation } from '../../../../src/core/alerts/news.ts';
import type { KeptContents } from '../../../../src/core/old-disks/contents.ts';
import { AWAY_RECORDS, type SetAside, setAsideKey } from '../../../../src/core/store/set-aside.ts';
import { blankDetectorMemory } from '../../../../src/monitoring/all-detectors/index.ts';
import { SetAsidePoller } from '../../../../src/monitoring/polling/set-aside-poller.ts';
import { NOW } from '../../../support/commands/fake-cluster-reader.ts';
import { nodesAllowing } from '../../../support/commands/fake-nodes.ts';
import {
  answering,
  around,
  contextOf,
  type Given,
  off,
  scenarioWith,
  underHa,
  world,
} from '../../../support/commands/scenario.ts';
import { keeping, OLD_DISK, setAside } from '../../../support/commands/set-aside.ts';

function openPoller(records: SetAside[], given: Given[] = [], contents: KeptContents = { unsaved: [] }) {
  const usual = [answering({ disksOf: async () => [OLD_DISK] }), around({ nodes: nodesAllowing('guest.free') })];
  const { everything, nodes } = contextOf(scenarioWith(...usual, ...given));
  const kept = keeping(records, NOW, contents);
  const site = { away: [] as SetAside[], answers: [] as unknown[], memory: blankDetectorMemory('off') };
  const marks = () => site.away.map((one) => ({ key: setAsideKey(one), value: { until: one.until } }));
  const store = {
    keptRecords: async (shelf: string) => (shelf === AWAY_RECORDS ? marks() : kept.entries(shelf)),
    request: async () => undefined,
  };
  const parts = { store, clock: { now: () => NOW }, nodes: new Map([['off', nodes]]) };
  const see = async ({ data }: Observation) => void site.answers.push(data);
  const poller = new SetAsidePoller({ reader: () => everything } as never, parts as never, see);
  async function poll() {
    await poller.readHeldNumbers(site.memory);
    await poller.pollKeptDisks({ ovh2: true }, site.memory);
    return site;
  }
  return { site, poll };
}

test('a guest that has left for another cluster is away, and not one that waits for its restore', async () => {
  const [left, waiting] = [
    setAside({ vmid: 130, isNumberHeld: true }),
    setAside({ vmid: 131, isNumberHeld: true, volumes: ['local-zfs:other'] }),
  ];
  const { site, poll } = openPoller([left, waiting]);
  site.away = [left];
  const { world } = (await poll()).memory;
  expect([world.away, Object.keys(world.held ?? {})]).toEqual([[130], ['131']]);
  site.away = [];
  await poll();
  expect([world.away, Object.keys(world.held ?? {})]).toEqual([undefined, ['130', '131']]);
});

test.each<[string, string[], ...Given[]]>([
  ['allows that', ['ovh2']],
  ['does not allow that', [], around({ nodes: nodesAllowing() })],
  ['is off', [], off('ovh2')],
  ['no longer has them', [], answering({ disksOf: async () => [] })],
])('whether the bot can offer to delete kept disks on a node that %s', async (_, freeingNodes, ...given) => {
  expect((await openPoller([setAside()], given).poll()).answers).toMatchObject([{ freeingNodes }]);
});

test.each<[string, boolean, number[], Given]>([
  ['its recovery has asked for that', true, [103], underHa(103, { requested: 'ignored' })],
  ['somebody else has', false, [], underHa(103, { requested: 'ignored' })],
  ['it has been destroyed since', true, [], world({ guests: [] })],
])('whether a guest is reported as ignored by HA if %s', async (_, isIgnoredByHa, ignoredByHa, given) => {
  const { poll } = openPoller([setAside()], [given], { unsaved: [], isIgnoredByHa });
  expect((await poll()).answers).toMatchObject([{ ignoredByHa }]);
});

test.each([
  [{}, 1],
  [{ status: 'stopped' }, 2],
  [{ hastate: 'started' }, 2],
])('after the guest’s change by %j, two polls have listed the disks %i times', async (change, count) => {
  const { site, poll } = openPoller([setAside()]);
  const guest = { vmid: 103, node: 'ovh1', status: 'running' };
  Object.assign(site.memory.world.guests, { 103: guest });
  await poll();
  Object.assign(guest, change);
  expect((await poll()).answers).toHaveLength(count);
});
