import { expect, test } from 'vitest';
import { DRAIN_SILENCE_REASON } from '../../../handlers/node/drain/last-drain.ts';
import { SILENCE_RECORDS } from '../../../src/core/alerts/incident.ts';
import { changesOfPlan } from '../../../src/core/changes/step-changes.ts';
import { migrateStep } from '../../../src/core/operations/guest/migrate.ts';
import { shutdownStep } from '../../../src/core/operations/guest/power.ts';
import { guestLock, nodeMaintenanceLock } from '../../../src/core/plans/lock-names.ts';
import { DRAIN_RECORDS } from '../../../src/core/store/kept-records.ts';
import { noRecords, planOf } from '../../support/commands/call-command.ts';
import { expectPlan, type Row, typed } from '../../support/commands/command-cases.ts';
import { anywhere } from '../../support/commands/fake-cluster-reader.ts';
import {
  all,
  around,
  type Given,
  guest,
  hidden,
  inContext,
  itsJob,
  node,
  off,
  planWith,
  scenarioWith,
  ssh,
  underHa,
  world,
} from '../../support/commands/scenario.ts';
import { lastRun } from './return/failed-over.ts';

const ON_OVH3 = { type: 'lxc', name: '', node: 'ovh3' } as const;
const target = { kind: 'node', id: 'ovh3', name: 'ovh3' } as const;

const requests = (...stored: { readonly state: string }[]) => {
  const steps = ['move', 'shutdown'].map((name) => ({ name, state: 'done', sent: 1, ours: true }));
  return around({
    records: {
      ...noRecords,
      requests: async (filter) => stored.filter(({ state }) => filter?.states?.includes(state as never)) as never,
      run: async () => ({ steps }) as never,
    },
  });
};
const request = (state: string, plan: Parameters<typeof planWith>[0]) => ({
  id: 'r-0',
  command: 'node drain',
  state,
  startedAt: 1,
  plan: planWith({ target, ...plan }),
});

const move = migrateStep(
  { ...ON_OVH3, vmid: 103 },
  { target: 'ovh1', running: true, managed: false, connections: false, seconds: 60 },
);
/** A drain of ovh3 has moved 103 to ovh1, and shut 110 down. */
const drained = all(
  guest(110, { node: 'ovh3' }),
  requests(request('done', { steps: [{ ...move, name: 'move' }, shutdownStep({ ...ON_OVH3, vmid: 110 }, 60)] })),
);
const inMaintenance = all(node('ovh3', { hastate: 'maintenance' }), ssh({ dryRun: async () => ({ would: [] }) }));
const haBringsBack = all(inMaintenance, underHa(103), world({ takenFrom: { 'ct:103': 'ovh3' } }));

const aftermath = (parts: object) =>
  inContext(() => ({ aftermath: async () => ({ vmids: [], copies: [], pausedJobs: [], ...parts }) }));
const OUTAGE = { vmids: [103], pausedJobs: ['103-0'] };
const failedOver = all(itsJob({ disabled: true }), lastRun(0), aftermath(OUTAGE));
const doubtful = (vmid: number, parts = {}) => aftermath({ ...parts, doubtfulDisks: [{ vmid, alert: 'a-7' }] });

function recorded(silence: object = {}): Given {
  const value = {
    id: 's-1',
    cluster: 'off',
    node: 'ovh3',
    kind: 'node-lost',
    reason: DRAIN_SILENCE_REASON,
    by: 'alice',
    ...silence,
  };
  const records = [
    { shelf: DRAIN_RECORDS, key: 'off/ovh3', value: { cluster: 'off', node: 'ovh3' }, run: 'r-0', at: 0 },
    { shelf: SILENCE_RECORDS, key: 's-1', value, run: 'r-0', at: 0 },
  ];
  const entries = async (shelf: string) => records.filter((one) => one.shelf === shelf);
  return around({
    kept: { entries, entry: async (shelf, key) => (await entries(shelf)).find((one) => one.key === key) },
  });
}

const steps = (...names: string[]) => ({ steps: names.map((name) => ({ name })) });
const afterMaintenance = (name: string) => ({ name, needs: ['maintenance'], alone: true });
const expectReturn = (_: string, expected: unknown, ...given: Given[]) =>
  expectPlan('node return', expected, typed({ node: 'ovh3' }), ...given);

// biome-ignore format: this is a table
test.each<Row>([
  ['moves back and starts the guests of its drain, and locks them', { ...steps('move-103', 'start-110'), isPartial: undefined, locks: expect.arrayContaining([nodeMaintenanceLock('off'), guestLock('off', 103), guestLock('off', 110)]) }, drained],
  ['ends the maintenance first', { steps: [{ name: 'maintenance' }, afterMaintenance('move-103'), afterMaintenance('start-110')] }, drained, inMaintenance],
  ['starts no guest that runs again', steps('move-103'), drained, guest(110, { status: 'running' })],
  ['starts no guest that has gone to another node', steps('move-103'), drained, guest(110, { node: 'ovh2' })],
  ['starts no guest whose disk may be rolled back', { ...steps('move-103'), isPartial: true, facts: expect.arrayContaining([expect.stringMatching(/110.*alert a-7/)]) }, drained, doubtful(110)],
  ['moves no guest whose disk may be rolled back', { ...steps('start-110'), isPartial: true }, drained, doubtful(103)],
  ['does not name such a guest if it is hidden', { isPartial: true, facts: expect.not.arrayContaining([expect.stringMatching(/110|a-7/)]) }, drained, doubtful(110), hidden(110)],
  ['is partial while a guest cannot move', { ...steps('start-110'), isPartial: true }, drained, guest(103, { lock: 'backup' })],
  ['leaves a guest to HA if that moves it', steps('maintenance', 'start-110'), drained, haBringsBack],
  ['waits for the guests of HA', { steps: [{ settle: { probe: { arrive: [103] } } }] }, haBringsBack],
  ['waits for them in its last step', { steps: [{ name: 'maintenance' }, { name: 'forget-1' }, { settle: { probe: { arrive: [103] } } }] }, haBringsBack, recorded()],
  ['replicates a guest before it moves it, after an outage', steps('enable-103-0', 'move-103'), failedOver],
  ['moves that guest only once if it was drained too', steps('start-110', 'enable-103-0', 'move-103'), drained, failedOver],
  ['neither replicates nor moves an excepted guest', steps('start-110'), drained, failedOver, typed({ except: '103' })],
  ['raises alarms about the node again', { steps: [{ call: { shelf: DRAIN_RECORDS, value: null } }, { call: { key: 's-1', value: null } }] }, recorded()],
  ['keeps a silence that somebody has set', steps('forget-1'), recorded({ reason: 'new disks' })],
  ['keeps the silence of another node', steps('forget-1'), recorded({ node: 'ovh2' })],
  ['is partial if its drain may be hidden', { isPartial: true }, recorded(), hidden(103)],
])('a return %s', expectReturn);

// biome-ignore format: this is a table
test.each<Row>([
  ['the node is off', { refused: 'unavailable', why: /ovh3/ }, drained, off('ovh3')],
  ['the result of a run on a node is unknown', { refused: 'conflict', why: /is unknown/ }, inMaintenance, requests(request('in-doubt', { locks: [nodeMaintenanceLock('off')] }))],
  ['there is nothing to do', { refused: 'conflict', next: 'nothing to do' }],
  ['its only guest may have a rolled-back disk', { refused: 'conflict', why: /alert a-7/ }, failedOver, doubtful(103, OUTAGE)],
  ['except: follows a mere drain', { refused: 'bad-input', why: /only drained/ }, drained, typed({ except: '103' })],
  ['HA would move an excepted guest', { refused: 'conflict', why: /HA moves .*103/, next: /without except:/ }, failedOver, haBringsBack, typed({ except: '103' })],
  ['HA would move a guest whose disk may be rolled back', { refused: 'conflict', why: /HA moves .*103/, next: /acknowledge/ }, haBringsBack, doubtful(103)],
])('a return is refused if %s', expectReturn);

// biome-ignore format: this is a table
test.each<[string, object[], ...Given[]]>([
  ['a guest that left for it', [{ vmid: 103, target: 'ovh3', running: true }], haBringsBack],
  ['no guest that had another reason to leave', [], inMaintenance, underHa(103)],
  ['no guest whose failback is off', [], haBringsBack, world({ homes: [{ ...anywhere('ct:103'), failback: false }] })],
])('after a maintenance that somebody began by hand, the changes of a return have HA move %s', async (_, moves, ...given) => {
  const scenario = scenarioWith(...given);
  const plan = await planOf('node return', { node: 'ovh3' }, scenario.world, scenario.around);
  expect(changesOfPlan(plan).filter(({ kind }) => kind === 'move')).toMatchObject(moves);
});
