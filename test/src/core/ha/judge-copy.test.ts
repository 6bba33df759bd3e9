import { expect, test } from 'vitest';
import { type CopyPlace, forbidsRejoin, isCopyKept, mayHoldChanges } from '../../../../src/core/ha/endangered-copy.ts';
import type { HaPlacement } from '../../../../src/core/ha/ha.ts';
import type { HaView } from '../../../../src/core/ha/ha-moves.ts';
import { type CopyFacts, judgeCopy } from '../../../../src/core/ha/judge-copy.ts';
import {
  type ReplicationRow,
  replicationHealth,
  replicationQueueOf,
} from '../../../../src/core/pve/replication-health.ts';
import { has } from '../../../support/commands/outcomes.ts';

const PLACE = { vmid: 100, node: 'old', nodeIs: 'joined' } as const;
const FACTS: CopyFacts = { seen: 'untouched', jobs: [], hosts: ['new'], dueAt: 500 };
const haWith = (settings: Partial<HaPlacement> = {}): HaView => ({
  services: [{ sid: 'ct:100', node: 'new', requested: 'started' }],
  placements: [{ sid: 'ct:100', nodes: [], strict: false, failback: true, together: [], apart: [], ...settings }],
  available: ['old', 'new'],
  maintenanceOrigins: new Map(),
  arming: 'armed',
});

test.each<[string, string, Partial<CopyFacts>, string[]]>([
  ['a disabled job', 'kept', { jobs: [{ disabled: true }] }, []],
  ['two enabled jobs', 'to-be-overwritten', { jobs: [{}, {}] }, ['replication']],
  [
    'a disabled job that is being removed',
    'to-be-overwritten',
    { jobs: [{ disabled: true, removing: true }] },
    ['removal'],
  ],
  ['a finished run', 'overwritten', { seen: 'overwritten', jobs: [{}] }, []],
  ['its guest back on it', 'in-use', { seen: 'in-use', jobs: [{}] }, []],
  ['a removed job', 'unknown', { seen: 'job-removed', jobs: [{}] }, []],
  ['a failed run', 'unknown', { seen: 'failed-run', jobs: [{}] }, ['replication']],
  ['no report of runs', 'unknown', { seen: 'unreported' }, []],
])('an old copy with %s is %s', (_, state, facts, threats) => {
  expect(judgeCopy(PLACE, { ...FACTS, ...facts }, haWith())).toMatchObject({ state, threats });
});

const nodes = [{ name: 'old', priority: 2 }];
const balancing = { whileRunning: true };
test.each<[string, HaView | undefined, string, string[]]>([
  ['cannot be read', undefined, 'unknown', ['ha']],
  ['has an unclear rule', haWith({ unknown: 'a conflict' }), 'unknown', ['ha']],
  ['prefers its node', haWith({ nodes }), 'to-be-overwritten', ['failback']],
  ['prefers its node without failback', haWith({ nodes, failback: false }), 'kept', []],
  ['balances and allows exemptions', haWith({ balancing, autoRebalance: true }), 'unknown', ['balancer']],
  ['balances without exemptions', haWith({ balancing }), 'unknown', ['ha']],
])('an old copy is judged when HA %s', (_, ha, state, threats) => {
  expect(judgeCopy(PLACE, FACTS, ha)).toMatchObject({ state, threats });
});

// biome-ignore format: this is a table
test.each<[string, CopyPlace['nodeIs'], Partial<CopyFacts>, HaView, object]>([
  ['a copy lasts until its job is due', 'joined', { jobs: [{}] }, haWith(), { dueAt: 500 }],
  ['no time is promised while the node is away', 'away', { jobs: [{}] }, haWith(), { dueAt: undefined }],
  ['no time is promised if HA may come first', 'joined', { jobs: [{}] }, haWith({ balancing }), { state: 'to-be-overwritten', dueAt: undefined }],
  ['nothing is known of a removed node', 'removed', { jobs: [{}] }, haWith(), { state: 'unknown', threats: [] }],
  ['a failed run is named as the doubt', 'joined', { seen: 'failed-run' }, haWith(), { doubt: has('failed') }],
  ['a return after maintenance is a failback', 'joined', {}, { ...haWith(), maintenanceOrigins: new Map([['ct:100', 'old']]) }, { threats: ['failback'] }],
  ['no setting of a guest keeps it on a forbidden node', 'joined', {}, haWith({ nodes, strict: true, failback: false, autoRebalance: true }), { threats: ['ha'] }],
  ['from a node that is away, only the failback threatens', 'joined', { isHostAway: true }, { ...haWith({ nodes }), available: ['old'] }, { haReasons: ['failback'] }],
  ['a failback is uncertain until HA has chosen a node', 'away', { hosts: ['new', 'third'] }, haWith({ nodes }), { state: 'unknown', doubt: has('failback is on') }],
])('%s', (_, nodeIs, facts, ha, expected) => {
  expect(judgeCopy({ ...PLACE, nodeIs }, { ...FACTS, ...facts }, ha)).toMatchObject(expected);
});

test.each([
  ['kept', 'away', [], ['is safe', 'holds changes']],
  ['to-be-overwritten', 'away', ['replication'], ['holds changes', 'forbids a rejoin']],
  ['unknown', 'joined', ['ha'], ['holds changes']],
  ['overwritten', 'joined', [], []],
  ['in-use', 'joined', [], []],
] as const)('what follows from a copy that is %s on a node that is %s', (state, nodeIs, threats, expected) => {
  const copy = { ...PLACE, nodeIs, state, threats };
  const all = [
    isCopyKept(copy) && 'is safe',
    mayHoldChanges(copy) && 'holds changes',
    forbidsRejoin(copy) && 'forbids a rejoin',
  ];
  expect(all.filter(Boolean)).toEqual(expected);
});

/** Friday 15 January 2027, 08:00 UTC. */
const NOW = 1_800_000_000;
const paris = (time: string) => Date.parse(`2027-01-${time}+01:00`) / 1000;
/** Proxmox then counts the next run from 1970. */
const requested = (schedule: string, lastSync: number, nextSync: number) => ({
  schedule,
  lastSync,
  lastTry: 0,
  nextSync,
});
const nightly = { schedule: '22:30', lastSync: paris('14T22:30'), lastTry: paris('14T22:30') };
const officeHours = requested('mon..fri 8..18:00', paris('15T18:00'), 7 * 3600);

const runningInUtc = {
  ...nightly,
  running: true,
  lastTry: paris('15T22:30'),
  nextSync: paris('16T22:30'),
  now: paris('15T22:31'),
  zone: 'UTC',
};

// biome-ignore format: this is a table
test.each<[string, string, Partial<ReplicationRow> & { now?: number; zone?: string }]>([
  ['disabled and being removed', 'being-removed', { removing: true, disabled: true }],
  ['disabled after a failure', 'disabled', { disabled: true, failCount: 1 }],
  ['trying again', 'failing', { running: true, failCount: 1 }],
  ['unsuccessful once', 'failing', { failCount: 1 }],
  ['new', 'never-synced', { lastSync: 0 }],
  ['making its first copy', 'never-synced', { lastSync: 0, running: true }],
  ['five minutes late', 'ok', { now: NOW + 300 }],
  ['over five minutes late', 'overdue', { now: NOW + 301 }],
  ['two rounds and five minutes late', 'ok', { now: NOW + 320, duration: 10 }],
  ['over two rounds and five minutes late', 'overdue', { now: NOW + 321, duration: 10 }],
  ['over twenty minutes late after a run of a day', 'overdue', { now: NOW + 1201, duration: 86_400 }],
  ['running for five minutes', 'running', { running: true, lastTry: NOW, now: NOW + 300 }],
  ['running for longer', 'overdue', { running: true, lastTry: NOW, now: NOW + 301 }],
  ['just starting with an old copy', 'overdue', { running: true, lastTry: NOW, lastSync: NOW - 3600 }],
  ['requested with a recent copy', 'ok', requested('*/15', NOW - 900, 900)],
  ['requested with an old copy', 'overdue', requested('*/15', NOW - 3600, 900)],
  ['nightly, before its next night', 'ok', { ...nightly, nextSync: paris('15T22:30'), now: paris('15T22:00') }],
  ['nightly, and was cut short', 'overdue', { ...nightly, lastTry: paris('15T22:30'), nextSync: paris('16T22:30'), now: paris('15T23:00') }],
  ['nightly, and running in another zone than the config names', 'running', runningInUtc],
  ['for weekdays, and requested on Sunday', 'ok', { ...officeHours, now: paris('17T20:00') }],
  ['for weekdays, and still only requested on Monday', 'overdue', { ...officeHours, now: paris('18T08:06') }],
])('a replication job that is %s counts as %s', (_, health, { now = NOW, zone = 'Europe/Paris', ...change }) => {
  const job = { id: '103-0', guest: 103, target: 'ovh3', schedule: '*/15', removing: false, disabled: false };
  const row = { ...job, running: false, failCount: 0, lastSync: NOW - 900, lastTry: NOW - 900, nextSync: NOW, ...change };
  expect(replicationHealth({ ...row, queue: replicationQueueOf([row]) }, now, zone)).toBe(health);
});
