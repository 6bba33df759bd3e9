import { expect, test } from 'vitest';
import type { CopyPlace } from '../../../../src/core/ha/endangered-copy.ts';
import type { HaPlacement } from '../../../../src/core/ha/ha.ts';
import type { HaView } from '../../../../src/core/ha/ha-moves.ts';
import { type CopyFacts, judgeCopy } from '../../../../src/core/ha/judge-copy.ts';
import { has } from '../../../support/commands/outcomes.ts';
import { afterFailover, DISABLED, OutageCards } from '../../incidents/outage-cards.ts';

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
  ['is still running', { pid: 7 }],
  ['broke off its transfer', { fail_count: 2, error: "command 'pvesm export local-zfs:subvol-103-disk-0' failed" }],
])('a disabled job that %s is not said to have kept anything', (_, job) => {
  const outage = afterFailover().rejoins();
  expect(outage.sets({ ...DISABLED, ...job, last_try: outage.at }).card().state).toBe('unknown');
});

test('a transfer that failed before the outage casts no doubt on its lost changes', () => {
  const outage = new OutageCards();
  const failed = { fail_count: 1, last_try: outage.at - 600, error: "command 'pvesm export local-zfs:x' failed" };
  outage.failsOver().sets({ ...DISABLED, ...failed });
  expect(outage.card().state).toBe('kept');
});
