import { expect, test } from 'vitest';
import { rebootStep, shutdownStep, startStep } from '../../../src/core/operations/guest/power.ts';
import { settingsStep } from '../../../src/core/operations/guest/settings.ts';
import { lastBackupGate } from '../../../src/core/operations/last-backup.ts';
import { createSnapshotStep, deleteSnapshotStep } from '../../../src/core/operations/snapshots.ts';
import type { PlannedStep } from '../../../src/core/plans/plan.ts';
import type { RequestRecord } from '../../../src/core/plans/request.ts';
import {
  describeRivalRun,
  fullLaneNote,
  isUrgent,
  knownChanges,
  outdates,
  passesWorkInPlace,
  type RunLane,
  recoveryOvertakes,
  requestsSharingLocks,
  runLaneOf,
  waitingForRunNote,
  worksInPlace,
} from '../../../src/runs/queue.ts';
import { CT, goldenRequest, goldenSteps, move, note, requestOf, VM } from './scripted.ts';

const eightLongRuns = Array.from({ length: 8 }, () => ({ lane: 'long', since: 0 }) as const);

test.each([
  'backup-run',
  'ct-recover',
  'person-remove',
  'replication-disable',
  'snapshot-create',
  'snapshot-keep',
  'ssh-revoke',
  'ssh-sync',
])('%s waits neither for node maintenance nor for a place among long runs', (command) => {
  const request = goldenRequest(command);
  expect([isUrgent(request), fullLaneNote(runLaneOf(request), eightLongRuns, 0)]).toEqual([true, undefined]);
});

test.each(['ct-create', 'ct-destroy', 'snapshot-delete', 'snapshot-rollback'])('%s waits for its turn', (command) => {
  expect(isUrgent(goldenRequest(command))).toBe(false);
});

const both = (one: string, other: string) => requestOf([...goldenSteps(one), ...goldenSteps(other)]);
const votedBy = (command: string, ...kinds: string[]) =>
  ({ ...goldenRequest(command), votes: kinds.map((kind) => ({ kind })) }) as unknown as RequestRecord;
const ofLaterVersion = requestOf([{ ...note(), probe: { kind: 'node-back' } as never }]);

const LONG_COMMANDS = [
  'ct-create',
  'ct-destroy',
  'snapshot-rollback',
  'snapshot-delete',
  'backup-delete',
  'file-restore',
  'node-reboot',
  'node-update',
  'node-drain',
].map((command): [string, RequestRecord, RunLane] => [command, goldenRequest(command), 'long']);

// biome-ignore format: this is a table
test.each<[string, RequestRecord, RunLane]>([
  ['a start', votedBy('ct-start', 'approve'), 'short'],
  ['a disabled replication', goldenRequest('replication-disable'), 'short'],
  ['a plan that this version cannot read', ofLaterVersion, 'short'],
  ['a start and a move', both('ct-start', 'ct-migrate'), 'long'],
  ['a snapshot and a move', both('snapshot-create', 'ct-migrate'), 'long'],
  ['a snapshot, and the deletion of an old one', requestOf([createSnapshotStep(CT, 'b', ''), deleteSnapshotStep(CT, 'a', 1)]), 'urgent'],
  ...LONG_COMMANDS,
  ['a backup', goldenRequest('backup-run'), 'urgent'],
  ['new access', goldenRequest('ssh-grant'), 'short'],
  ['a destroy with a last backup', requestOf([{ ...note(), gate: lastBackupGate(CT, 'pbs', []) }]), 'waiting'],
  ['a recovery', goldenRequest('ct-recover'), 'emergency'],
  ['a move by an override', votedBy('ct-migrate', 'confirm', 'break-glass'), 'emergency'],
])('the lane of %s', (_, request, lane) => expect(runLaneOf(request)).toBe(lane));

test.each<[RunLane, RunLane, number, number, boolean]>([
  ['long', 'long', 7, 0, false],
  ['long', 'long', 8, 3_600_000, true],
  ['short', 'long', 8, 0, false],
  ['short', 'short', 8, 29_999, true],
  ['short', 'short', 8, 30_000, false],
  ['emergency', 'emergency', 8, 0, false],
  ['waiting', 'waiting', 8, 0, false],
])('a %s run beside %s ones (%i, begun %i ms ago) waits: %s', (lane, others, count, ageMs, waits) => {
  const runs = Array.from({ length: count }, () => ({ lane: others, since: 1000 }));
  expect(fullLaneNote(lane, runs, 1000 + ageMs) !== undefined).toBe(waits);
});

test.each<[string, RequestRecord, boolean, boolean]>([
  ['the end of access', goldenRequest('ssh-revoke'), true, false],
  ['new access', goldenRequest('ssh-grant'), false, false],
  ['a disabled replication', goldenRequest('replication-disable'), true, false],
  ['that and a stop', both('replication-disable', 'ct-stop'), false, false],
  ['a replication', goldenRequest('replication-run'), false, true],
  ['a backup', goldenRequest('backup-run'), false, true],
  ['the move of a disk, with its shutdown', goldenRequest('disk-move'), false, true],
  ['a backup and a move', both('backup-run', 'ct-migrate'), false, false],
  ['a stop, a backup and a start', requestOf(['ct-stop', 'backup-run', 'ct-start'].flatMap(goldenSteps)), false, true],
  ['a stop', goldenRequest('ct-stop'), false, false],
  ['a plan that this version cannot read', ofLaterVersion, false, false],
])('%s: whether it passes work in place, and whether it is such work', (_, request, passes, isInPlace) => {
  expect([passesWorkInPlace(request), worksInPlace(request)]).toEqual([passes, isInPlace]);
});

test.each([
  ['ct-start', 'backup-run', 'running', /on the same guest \(backup-run\)$/],
  ['ct-start', 'node-drain', 'running', /on the same guest/],
  ['node-reboot', 'node-drain', 'running', /may not run at the same time/],
  ['backup-remove', 'backup-remove', 'running', /may not run at the same time/],
  ['backup-run', 'backup-run', 'in-doubt', /same guest.*unknown\n.*cancel id:backup-run$/],
] as const)('why %s waits for %s, which is %s', (command, holder, state, note) => {
  const onOneGuest = (request: RequestRecord) => {
    const locks = request.plan.locks.map((lock) => lock.replace(/^guest\/.*/, 'guest/off/103'));
    return { ...request, state, plan: { ...request.plan, locks } };
  };
  expect(waitingForRunNote(onOneGuest(goldenRequest(command)), onOneGuest(goldenRequest(holder)))).toMatch(note);
});

test('a recovery overtakes every run but another recovery whose target is up', () => {
  const recovery = goldenRequest('ct-recover');
  const [{ from, target }] = knownChanges(recovery).filter((change) => change.kind === 'recover') as [never];
  const swap = (node: string) => (node === from ? target : from);
  const opposite = JSON.parse(JSON.stringify(recovery).replaceAll(new RegExp(`${from}|${target}`, 'g'), swap));
  const backup = goldenRequest('backup-run');
  expect([backup, opposite, recovery].map((holder) => recoveryOvertakes(recovery, holder))).toEqual([
    true,
    true,
    false,
  ]);
  expect(recoveryOvertakes(backup, backup)).toBe(false);
  expect(describeRivalRun(recovery, { ...backup, state: 'in-doubt' })).toMatch(/unknown.*does not wait/);
  expect(describeRivalRun(recovery, recovery)).toMatch(/has not ended.*waits for it/);
});

test('new access does not wait for node maintenance, unless it comes with a move', () => {
  expect([goldenRequest('ssh-grant'), both('ssh-grant', 'ct-migrate')].map(isUrgent)).toEqual([true, false]);
});

test('the rivals of a request are the others that share one of its locks', () => {
  const locking = (id: string, ...locks: string[]) => ({ ...requestOf([], { locks }), id });
  const all = [locking('own', 'a', 'b'), locking('rival', 'b', 'c'), locking('stranger', 'c')];
  expect(requestsSharingLocks(all[0]!, all).map(({ id }) => id)).toEqual(['rival']);
});

const planOf = (steps: PlannedStep[], guest: object = {}) =>
  requestOf(steps, { guests: [{ ...CT, ...guest }] as never });
const [reboot, shutdown, snapshot] = [rebootStep(CT, 60), shutdownStep(CT, 60), createSnapshotStep(CT, 'a', '')];
const sets = (key: string) => settingsStep('sizes', CT, { [key]: 4 }, { [key]: 2 });

test.each<[string, boolean, PlannedStep[], PlannedStep, object?]>([
  ['a move before a snapshot', true, [move(CT, 'ovh2')], snapshot],
  ['a move there and back', false, [move(CT, 'ovh2'), move(CT, 'ovh1')], reboot],
  ['the move of another guest', false, [move(VM, 'ovh2')], reboot],
  ['a shutdown before a reboot', true, [shutdown], reboot],
  ['a shutdown before a resize', true, [shutdown], sets('cores')],
  ['a shutdown before a snapshot', false, [shutdown], snapshot],
  ['a shutdown and a start before a reboot', false, [shutdown, startStep(CT)], reboot],
  ['a reboot before a shutdown', false, [reboot], shutdown],
  ['a resize before a reboot', false, [sets('cores')], reboot],
  ['the same setting twice', true, [sets('cores')], sets('cores')],
  ['two different settings', false, [sets('cores')], sets('memory')],
  ['other tags', true, [], snapshot, { becomes: { tags: ['new'] } }],
])('%s outdates the later plan: %s', (_, isOutdated, earlier, later, guest = {}) => {
  expect(outdates(planOf(earlier, guest), planOf([later]))).toBe(isOutdated);
});
