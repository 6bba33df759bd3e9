import { expect, test } from 'vitest';
import { recordWithReading } from '../../../../handlers/task/history/record.ts';
import { type HistoryFilter, readHistorySources } from '../../../../handlers/task/history/sources.ts';
import type { Incident } from '../../../../src/core/alerts/incident.ts';
import type { ReadContext } from '../../../../src/core/commands/command.ts';
import type { RequestRecord } from '../../../../src/core/plans/request.ts';
import { noAlerts, noRecords } from '../../../support/commands/call-command.ts';
import { NOW } from '../../../support/commands/fake-cluster-reader.ts';
import { recalling } from '../../../support/commands/recalling.ts';
import {
  contextOf,
  type Given,
  guest,
  hidden,
  off,
  scenarioWith,
  unanswered,
  world,
} from '../../../support/commands/scenario.ts';

/** CT 103 has an alert, a request of its own, one for its node, and a recorded change of its cores. */

const alert = { id: 'down', state: 'open', openedAt: NOW, news: [{ kind: 'guest-down', guests: [{ vmid: 103 }] }] };

const request = (id: string, target: string, parts: object = {}) =>
  ({
    id,
    plan: { target: { id: target }, guests: [{ vmid: 103, cluster: 'off', node: 'ovh1', ...parts }] },
  }) as unknown as RequestRecord;
const REQUESTS = [
  request('stop', '103'),
  request('drain', 'ovh1'),
  request('of-another-cluster', 'virt1', { cluster: 'spare' }),
  request('without-a-change', 'ovh1', { isUnchanged: true }),
];

const reading = (cores: string, at: number) => ({
  settings: new Map(Object.entries({ hostname: { now: 'robotoff' }, cores: { now: cores } })),
  type: 'lxc' as const,
  at,
});
const RECORD = recordWithReading(recordWithReading(undefined, reading('1', NOW - 2000)), reading('2', NOW - 1000));

function read(asker: Partial<ReadContext>, given: Given[] = [], filter: Partial<HistoryFilter> = { vmid: 103 }) {
  const shared = contextOf(scenarioWith(...given));
  const context = {
    ...shared,
    reader: { ...shared.reader, settings: shared.everything.settings },
    alerts: { ...noAlerts, list: async () => [alert as unknown as Incident] },
    records: { ...noRecords, requests: async () => REQUESTS },
    recall: recalling(() => ({ guests: { 103: RECORD } })),
    seesAllGuests: async () => true,
    may: () => true,
    mayRun: () => true,
    ...asker,
  };
  return readHistorySources({ since: NOW / 1000 - 3600, ...filter }, context as unknown as ReadContext);
}

const seesSome = { seesAllGuests: async () => false };
const without = (command: string) => ({ mayRun: (name: string) => name !== command });

// biome-ignore format: this is a table
test.each<[string, Partial<ReadContext>, Given[], string[]]>([
  ['a guest that the asker sees has all that is about it', seesSome, [], ['down', 'stop', 'drain', 'settings']],
  ['a hidden guest has only the visible requests that name its number', seesSome, [hidden(103)], ['stop']],
  ['a destroyed guest has its past for somebody who sees all', {}, [world({ guests: [] })], ['down', 'stop', 'drain']],
  ['a guest has no alerts without `alert list`', without('alert list'), [], ['stop', 'drain', 'settings']],
  ['a guest has no requests without `approval list`', without('approval list'), [], ['down', 'settings']],
  ['a guest has no settings without `show`', { may: () => false }, [], ['down', 'stop', 'drain']],
])('the history of %s', async (_, asker, given, expected) => {
  const { alerts, requests, pasts } = await read(asker, given);
  const found = [...alerts.map(({ title }) => title), ...requests.map(({ id }) => id), ...pasts.map(() => 'settings')];
  expect(found).toEqual(expected);
});

test.each<[string, Partial<ReadContext>, Given[], number[]]>([
  ['has the guests whose settings have changed', {}, [], [103]],
  ['has no hidden guest', seesSome, [hidden(103)], []],
  ['has no settings without `show`', { may: () => false }, [], []],
])('the history of a cluster %s', async (_, asker, given, vmids) => {
  const { pasts, recordedSince } = await read(asker, given, {});
  expect(pasts.map((past) => past.guest.vmid)).toEqual(vmids);
  expect(recordedSince).toBe(vmids.length > 0 ? RECORD?.since : undefined);
});

test.each<[string, Given[], boolean]>([
  ['whose node is off keeps its record', [off('ovh1')], true],
  ['that cannot be read keeps its record', [unanswered('settings')], true],
  ['that cannot be read gets no record with another name', [unanswered('settings'), guest(103, { name: 'db' })], false],
  ['that cannot be read gets no record of another type', [unanswered('settings'), guest(103, { type: 'qemu' })], false],
])('a guest %s', async (_, given, hasRecord) => {
  const [past] = (await read({}, given)).pasts;
  expect([past?.record, past?.settings]).toEqual([hasRecord ? RECORD : undefined, undefined]);
});

test.each([
  [true, 1],
  [false, 0],
])('requests that were cut short are named as a gap (cut: %s)', async (isCut, count) => {
  const records = { ...noRecords, requests: async () => Object.assign([], isCut ? { isCut } : {}) };
  expect((await read({ records })).gaps).toHaveLength(count);
});

test.each([
  ['ovh1', [103], 4],
  ['ovh2', [], 0],
])('the history of the node %s has only its own guests and their requests', async (node, vmids, count) => {
  const { pasts, requests } = await read({}, [], { node });
  expect([pasts.map((past) => past.guest.vmid), requests.length]).toEqual([vmids, count]);
});
