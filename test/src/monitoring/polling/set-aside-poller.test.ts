import { expect, test } from 'vitest';
import type { Observation } from '../../../../src/core/alerts/news.ts';
import type { KeptContents } from '../../../../src/core/old-disks/contents.ts';
import type { KeptRecord } from '../../../../src/core/store/kept-records.ts';
import { AWAY_RECORDS, SET_ASIDE_RECORDS, type SetAside, setAsideKey } from '../../../../src/core/store/set-aside.ts';
import { blankDetectorMemory } from '../../../../src/monitoring/all-detectors/index.ts';
import { systemMemoryName } from '../../../../src/monitoring/detection/system-detector.ts';
import { SetAsidePoller } from '../../../../src/monitoring/polling/set-aside-poller.ts';
import { hostsSystem } from '../../../../src/monitoring/systems/hosts/index.ts';
import { NOW } from '../../../support/commands/fake-cluster-reader.ts';
import { nodesAllowing } from '../../../support/commands/fake-nodes.ts';
import {
  answering,
  around,
  contextOf,
  failure,
  type Given,
  off,
  scenarioWith,
  ssh,
  underHa,
  world,
} from '../../../support/commands/scenario.ts';
import { keeping, OLD_DISK, setAside } from '../../../support/commands/set-aside.ts';

function openPoller(records: SetAside[], given: Given[] = [], contents: KeptContents = { unsaved: [] }) {
  const usual = [answering({ disksOf: async () => [OLD_DISK] }), around({ nodes: nodesAllowing('guest.free') })];
  const { everything, nodes } = contextOf(scenarioWith(...usual, ...given));
  const kept = keeping(records, NOW, contents);
  const site = {
    now: NOW,
    away: [] as SetAside[],
    answers: [] as unknown[],
    written: [] as KeptRecord[],
    memory: blankDetectorMemory('off'),
  };
  const marks = () => site.away.map((one) => ({ key: setAsideKey(one), value: { until: one.until } }));
  const store = {
    keptRecords: async (shelf: string) => (shelf === AWAY_RECORDS ? marks() : kept.entries(shelf)),
    request: async () => undefined,
    writeRecord: async (record: KeptRecord) => void site.written.push(record),
  };
  const parts = { store, clock: { now: () => site.now }, nodes: new Map([['off', nodes]]) };
  const see = async ({ data }: Observation) => void site.answers.push(data);
  const poller = new SetAsidePoller({ reader: () => everything } as never, parts as never, see);
  async function poll(afterSeconds = 0) {
    site.now += afterSeconds * 1000;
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

/** Root has restored CT 103, and ovh2 keeps its old config. */
function afterRestoreByRoot(work: object = {}, listed: object = {}) {
  const node = { answers: true, searches: 0 };
  const kept = [{ file: '103.conf.kept-1', digest: 'c', config: { rootfs: OLD_DISK } }];
  const program = ssh({
    async lostGuest(_, { from }) {
      if (from !== 'ovh2') return { kept: [] } as never;
      node.searches += 1;
      return node.answers ? ({ kept } as never) : failure();
    },
  });
  const poller = openPoller([], [program]);
  const { parts, world } = poller.site.memory;
  const restore = { upid: 'u', type: 'vzrestore', who: 'root@pam', status: 'OK', start: NOW / 1000 - 60, ...work };
  Object.assign(parts, { guests: { last: { 103: { work: restore } } } });
  Object.assign(world.guests, { 103: { vmid: 103, type: 'lxc', node: 'ovh1', ...listed } });
  const recorded = () =>
    poller.site.written.filter(({ shelf }) => shelf === SET_ASIDE_RECORDS).map(({ value }) => value);
  return { ...poller, node, recorded };
}

test.each<[string, boolean, object, object?]>([
  ['is recorded after a restore by root', true, {}],
  ['is not looked for after a restore by the bot', false, { who: 'bascule@pve!bot' }],
  ['nor after other work of root', false, { type: 'vzdump' }],
  ['nor after a restore that has failed', false, { status: 'unable to restore' }],
  ['nor after one of more than a week ago', false, { start: NOW / 1000 - 8 * 86_400 }],
  ['nor while the guest is locked', false, {}, { lock: 'create' }],
])('a kept config %s', async (_, isRecorded, work, listed = {}) => {
  const { poll, recorded } = afterRestoreByRoot(work, listed);
  await poll();
  expect(recorded()).toMatchObject(isRecorded ? [{ node: 'ovh2', volumes: [OLD_DISK] }] : []);
});

test('a kept config is looked for every five minutes until it could be read, and then no more', async () => {
  const { node, poll, recorded } = afterRestoreByRoot();
  node.answers = false;
  await poll();
  node.answers = true;
  await poll(299);
  expect([node.searches, recorded().length]).toEqual([1, 0]);
  await poll(1);
  await poll(3600);
  expect([node.searches, recorded().length]).toEqual([2, 1]);
});

test('the disks of vanished guests are listed every two minutes, and forgotten once none is missing', async () => {
  const volids = ['local-zfs:vm-130-disk-0'];
  const contents = async (_: string, id: string) =>
    id === 'local-zfs' ? (volids.map((volid) => ({ volid, vmid: 130, content: 'images' })) as never) : [];
  const { site, poll } = openPoller([], [answering({ contents })]);
  const reboot = { vanished: [{ vmid: 130 }] };
  Object.assign(site.memory.parts, { [systemMemoryName(hostsSystem)]: { own: { reboots: { ovh1: reboot } } } });
  const listedAfter = async (seconds: number) => (await poll(seconds)).memory.world.survivingDisks;
  expect(await listedAfter(0)).toEqual({ ovh1: ['local-zfs:vm-130-disk-0'] });
  volids.pop();
  expect(await listedAfter(119)).toEqual({ ovh1: ['local-zfs:vm-130-disk-0'] });
  expect(await listedAfter(1)).toEqual({ ovh1: [] });
  reboot.vanished = [];
  expect(await listedAfter(0)).toBeUndefined();
});
