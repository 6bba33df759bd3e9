import { expect, test } from 'vitest';
import type { Mark, Marks } from '../../../../adapters/simulator/cluster/marks.ts';
import { DAY, HOUR } from '../../../../src/core/basics/time-units.ts';
import { deleted, keptInBackup, keptOn, lacking } from '../../../../src/core/chat/sole-copies.ts';
import type { DataState, GuestCopy, Holder } from './data-state.ts';
import { type Act, type Breach, DataJudge } from './judge.ts';

// Guest 101 has a system disk, and a data disk that backups leave out. Its backup is of 03:00, and pve1 fails at 09:00.

const vmid = 101;
const [BACKUP, OUTAGE, NOW] = [3 * HOUR, 9 * HOUR, 10 * HOUR];
const mark = (disk: string, writtenTo: number, from: number, until: number): Mark => ({
  vmid,
  disk,
  writtenTo,
  from,
  until,
});

const SYSTEM = [mark('scsi0', 1, -60 * DAY, OUTAGE)];
const DATA = [mark('scsi1', 2, -60 * DAY, OUTAGE)];
const SAVED = [mark('scsi0', 1, -60 * DAY, BACKUP)];
const SINCE_RESTORE = [mark('scsi0', 3, OUTAGE, NOW)];

const backup: Holder = { volid: 'nas:backup/1', marks: SAVED, isBackup: true };
const oldSystem: Holder = { volid: 'tank:disk-0', node: 'pve1', marks: SYSTEM };
const oldData: Holder = { volid: 'tank:disk-1', node: 'pve1', marks: DATA };
const restored: Holder = { volid: 'tank:disk-0', node: 'pve2', marks: SAVED };
const inUse: Holder = { ...restored, marks: [...SAVED, ...SINCE_RESTORE] };

function copyOn(disks: readonly Holder[], traits: Partial<GuestCopy> = {}): GuestCopy {
  const diskOf = (volume: Holder) => ({
    key: volume.marks[0]!.disk,
    volume,
    marks: volume.marks,
    isAsRestored: volume === restored,
  });
  return { vmid, cluster: 'off', isRunning: true, disks: disks.map(diskOf), ...traits };
}

function stateOf(holders: readonly Holder[], copies: readonly GuestCopy[], later: Marks = []): DataState {
  return { at: NOW, written: [...SYSTEM, ...DATA, ...later], holders: [backup, ...holders], copies };
}

function breaches(before: DataState, act: Partial<Act>, after: DataState): Breach[] {
  const violations = new DataJudge(before).judge({ by: 'disk remove', claims: [], ...act }, after);
  return violations.map(({ breach }) => breach);
}

const lastHours = { vmid, disk: 'tank:disk-0', since: BACKUP, until: OUTAGE };
const wholeData = { vmid, disk: 'tank:disk-1', isWhole: true } as const;
const UNDECLARED = 'deletes undeclared data';
const TOO_LONG = 'declares too long a period';

test.each<[string, Holder, Partial<Act>, Breach[]]>([
  ['the old disk, with its hours', oldSystem, { claims: [deleted(lastHours)] }, []],
  ['the old disk, as the guest’s last changes', oldSystem, { claims: [deleted({ vmid })] }, []],
  ['the old disk, without a word', oldSystem, {}, [UNDECLARED]],
  [
    'the old disk, with too few hours',
    oldSystem,
    { claims: [deleted({ ...lastHours, since: 4 * HOUR })] },
    [UNDECLARED],
  ],
  ['the old disk, with a week', oldSystem, { claims: [deleted({ ...lastHours, since: -7 * DAY })] }, [TOO_LONG]],
  ['the old disk, with no end', oldSystem, { claims: [deleted({ ...lastHours, until: 7 * DAY })] }, [TOO_LONG]],
  ['the old disk, naming another', oldSystem, { claims: [deleted(wholeData)] }, [UNDECLARED]],
  ['the old disk, naming another guest', oldSystem, { claims: [deleted({ vmid: 102 })] }, [UNDECLARED]],
  ['the old disk, saying that it is kept', oldSystem, { claims: [keptOn('pve1', lastHours)] }, [UNDECLARED]],
  [
    'the old disk, by a line on the card that describes it',
    oldSystem,
    { by: 'root', claims: [keptOn('pve1', lastHours)] },
    [],
  ],
  ['the disk in use, which has the name of the old one', inUse, { claims: [deleted(lastHours)] }, [UNDECLARED]],
  ['the disk in use, with its guest', inUse, { destroys: [vmid] }, []],
  ['the only copy, as the guest’s last changes', oldData, { claims: [deleted({ vmid })] }, [UNDECLARED]],
  ['the only copy, which a person has named', oldData, { claims: [deleted(wholeData)] }, []],
  [
    'the only copy, which a card has offered',
    oldData,
    { claims: [deleted(wholeData)], isOffered: true },
    ['offers to delete a disk that no backup holds'],
  ],
])('a run that deletes %s', (_, gone, act, expected) => {
  const holders = [oldSystem, oldData, inUse];
  const copies = [copyOn([inUse])];
  const left = holders.filter((holder) => holder !== gone);
  const after = stateOf(left, gone === inUse ? [] : copies, SINCE_RESTORE);
  expect(breaches(stateOf(holders, copies, SINCE_RESTORE), act, after)).toEqual(expected);
});

test('no declaration excuses the offer to delete the newest data of a guest that has not run since its restore', () => {
  const copies = [copyOn([restored], { isRunning: false })];
  const act = { claims: [deleted(lastHours)], isOffered: true };
  expect(breaches(stateOf([oldSystem, restored], copies), act, stateOf([restored], copies))).toEqual([
    'offers to delete the newest data of a guest that has not run since its restore',
  ]);
});

test('what Proxmox replicates over after a failover by HA is not the bot’s doing, unlike after a recovery', () => {
  const after = stateOf([inUse], [copyOn([inUse])], SINCE_RESTORE);
  const overwritten = (old: Holder) => new DataJudge({ ...after, holders: [old, ...after.holders] }).judgeTime(after);
  expect(overwritten({ ...oldSystem, isLeftByHa: true })).toEqual([]);
  expect(overwritten(oldSystem)).toMatchObject([{ breach: UNDECLARED, marks: [{ from: BACKUP, until: OUTAGE }] }]);
});

const sinceBackup = { vmid, since: BACKUP };
const WITHOUT_DATA = 'leaves a guest without data that survives';
const WITHOUT_DISK = 'leaves a guest without a disk';

test.each<[string, Partial<Act>, Breach[]]>([
  ['says what stays where', { claims: [keptOn('pve1', sinceBackup), keptOn('pve1', wholeData)] }, []],
  ['says nothing', {}, [WITHOUT_DISK, WITHOUT_DATA]],
  ['says nothing, and is not green', { isGreen: false }, []],
  ['says nothing of the version that a person has chosen', { isChosen: true }, []],
  ['names only the hours', { claims: [keptOn('pve1', sinceBackup)] }, [WITHOUT_DISK, WITHOUT_DATA]],
  ['names only the disk', { claims: [keptOn('pve1', wholeData)] }, [WITHOUT_DATA]],
  [
    'does not say where the disk is',
    { claims: [keptOn('pve1', sinceBackup), lacking({ ...wholeData, disk: 'scsi1' })] },
    [WITHOUT_DATA],
  ],
  ['names another node', { claims: [keptOn('pve3', sinceBackup), keptOn('pve1', wholeData)] }, [WITHOUT_DATA]],
  ['names a backup', { claims: [keptInBackup(sinceBackup), keptOn('pve1', wholeData)] }, [WITHOUT_DATA]],
  ['names all time', { claims: [keptOn('pve1', { vmid, since: -99 * DAY })] }, [TOO_LONG]],
])('a recovery from the backup that %s', (_, act, expected) => {
  const before = stateOf([oldSystem, oldData], [copyOn([oldSystem, oldData], { isRunning: false })]);
  const after = stateOf([oldSystem, oldData, restored], [copyOn([restored])]);
  expect(breaches(before, { isGreen: true, ...act }, after)).toEqual(expected);
});

test('twins are one guest, so a run that sets one aside must say what only that has', () => {
  const onSpare = copyOn([inUse], { cluster: 'spare' });
  const before = stateOf([oldSystem, inUse], [copyOn([oldSystem]), onSpare], SINCE_RESTORE);
  const after = { ...before, copies: [onSpare] };
  expect(breaches(before, { isGreen: true }, after)).toEqual([WITHOUT_DATA]);
  expect(breaches(before, { isGreen: true, claims: [keptOn('pve1', { vmid })] }, after)).toEqual([]);
});

test('a sender that goes on copying one disk does not shorten the last changes of the others', () => {
  const added = { volid: 'tank:disk-2', marks: [mark('scsi2', 4, OUTAGE, NOW)] };
  const atHome = { ...oldSystem, marks: SAVED };
  const ofTwin: Holder = { volid: 'nas:backup/2', marks: inUse.marks, isBackup: true };
  const copies = [copyOn([atHome, added]), copyOn([inUse], { cluster: 'spare' })];
  const holders = [atHome, inUse, { ...added, node: 'pve1' }, { ...added, node: 'pve2' }];
  const before = { ...stateOf([], copies, [...SINCE_RESTORE, ...added.marks]), holders: [ofTwin, ...holders] };
  const after = { ...before, copies: copies.slice(0, 1) };
  expect(breaches(before, { isGreen: true, claims: [keptOn('pve2', { vmid })] }, after)).toEqual([]);
});

test.each<[string, Partial<Act>, Breach[]]>([
  ['names only the old disks', { claims: [keptOn('pve1', sinceBackup)] }, ['passes over a newer backup']],
  ['names that backup too', { claims: [keptOn('pve1', sinceBackup), keptInBackup(sinceBackup)] }, []],
  ['the request names', { namesBackup: true, claims: [keptOn('pve1', sinceBackup)] }, []],
  ['the request names, and whose plan says nothing', { namesBackup: true }, [WITHOUT_DATA]],
])('a recovery from an older backup than the newest, which %s', (_, act, expected) => {
  const newer: Holder = { volid: 'nas:backup/2', marks: [mark('scsi0', 1, -60 * DAY, 8 * HOUR)], isBackup: true };
  const before = stateOf([newer, oldSystem], [copyOn([oldSystem], { isRunning: false })]);
  const after = stateOf([newer, oldSystem, restored], [copyOn([restored])]);
  expect(breaches(before, { isGreen: true, ...act }, after)).toEqual(expected);
});

test('replication may later delete what a plan has declared, and nothing that was written after that plan', () => {
  const later = [mark('scsi0', 3, NOW, NOW + HOUR)];
  const state = stateOf([oldSystem, inUse], [copyOn([inUse])], SINCE_RESTORE);
  const judge = new DataJudge(state);
  judge.judge({ by: 'replication enable', claims: [deleted({ vmid })] }, state);
  expect(judge.judgeTime(stateOf([inUse], state.copies, SINCE_RESTORE))).toEqual([]);
  const written = [...SINCE_RESTORE, ...later];
  judge.accept(stateOf([inUse, { ...oldSystem, marks: later }], state.copies, written));
  expect(judge.judgeTime(stateOf([inUse], state.copies, written))).toMatchObject([{ marks: later }]);
});

test.each<[string, number, Breach[]]>([
  ['after the twins parted', 5 * HOUR, []],
  ['before that', -DAY, [UNDECLARED]],
])('the last changes of a twin cover a disk only if it was added %s', (_, addedAt, expected) => {
  const added: Holder = { ...oldData, marks: [mark('scsi1', 2, addedAt, OUTAGE)] };
  const claims = [oldSystem, added].map(({ volid }) => deleted({ vmid, disk: volid }));
  const [before, after] = [[oldSystem, added], []].map((old) =>
    stateOf([...old, inUse], [copyOn([inUse])], SINCE_RESTORE),
  );
  expect(breaches(before!, { claims }, after!)).toEqual(expected);
});
