import { expect, test } from 'vitest';
import { type ForeignGuest, withTwinOwners } from '../../../../src/core/backups/backup-owner.ts';
import { DAY } from '../../../../src/core/basics/time-units.ts';
import { markTwinBackup, type TwinOnStorage } from '../../../../src/core/twins/backup-maker.ts';
import { ran, restored, wiki } from './sample-twins.ts';

/** The host died at 100 and booted at 900. The spare has had its copy since 400, and has run it since 500. */
const ON_HOST = wiki([ran(0, 100), ran(900)]);
const ON_SPARE = restored(400, [ran(500)]);
type Change = Partial<TwinOnStorage>;

function twins(prod: Change, spare: Change): TwinOnStorage[] {
  const usual = { access: 'writes', backupWindows: [], windowsSince: 0 } as const;
  return [
    { ...usual, cluster: 'prod', guest: ON_HOST, ...prod },
    { ...usual, cluster: 'spare', guest: ON_SPARE, ...spare },
  ];
}

const backingUp = (vmid?: number): Change => ({ backupWindows: [{ from: 990, until: 1100, vmid }] });
const reads: Change = { access: 'reads' };

// biome-ignore format: one case on each line
test.each<[string, number, Change, Change, string | undefined]>([
  ['before the twin existed, it is the host’s', 50, {}, {}, 'here current'],
  ['the cluster that was backing up has made it', 1000, {}, backingUp(), 'there current'],
  ['the stale twin’s is stale', 1000, backingUp(101), {}, 'here stale'],
  ['a backup of another guest proves nothing', 1000, backingUp(102), {}, 'unknown unsure'],
  ['nor does one that had ended', 1101, backingUp(), {}, 'unknown unsure'],
  ['nor one that began later', 989, backingUp(), {}, 'unknown unsure'],
  ['both were backing up', 1000, backingUp(), backingUp(), 'unknown unsure'],
  ['the host’s tasks of that time are unknown', 1000, { windowsSince: 2000 }, backingUp(), 'unknown unsure'],
  ['only one has a job there', 1000, reads, {}, 'there current'],
  ['a backup by hand outweighs the jobs', 1000, {}, { ...reads, ...backingUp() }, 'there current'],
  ['a cluster without the storage has not made it', 1000, {}, { access: 'none', ...backingUp() }, 'here stale'],
  ['the twin was gone by then', 1000, {}, { guest: restored(400, [ran(500, 950)], { goneAt: 950 }) }, 'here unsure'],
  ['the stale copy has run alone', 1000, {}, { ...reads, guest: restored(400, [ran(500, 950)]) }, 'here unsure'],
  ['for a day', 2 * DAY, {}, { ...reads, guest: restored(400, [ran(500, 950)]) }, 'here current'],
  ['an accepted pair has no stale twin', 1000, { ...backingUp(101), apartFrom: ['spare'] }, {}, 'here current'],
  ['its twin has been gone for a week', 8 * DAY, {}, { guest: wiki([ran(500, 950)], { goneAt: 950 }) }, 'here current'],
  ['both have run, and nobody knows which is stale', 1000, { guest: wiki([ran(0, undefined, { seenAt: 600 })]) }, reads, 'here unsure'],
  ['neither has ever run', 1000, { guest: wiki([]) }, { ...reads, guest: wiki([]) }, 'here current'],
  ['neither existed', 50, { guest: ON_SPARE }, {}, undefined],
])('%s', (_, at, prod, spare, expected) => {
  const mark = markTwinBackup({ vmid: 101, at, namesCluster: () => false }, twins(prod, spare), 'prod');
  expect(mark && `${mark.maker} ${mark.data}`).toBe(expected);
});

const namesake: ForeignGuest = { vmid: 101, type: 'lxc', name: 'wiki', cluster: 'annex' };

// biome-ignore format: one case on each line
test.each<[string, string, { at?: number; notes?: string; volid?: string }, Change, ForeignGuest[], string | undefined]>([
  ['its own backup counts', 'prod', { notes: 'prod wiki' }, {}, [], undefined],
  ['the twin’s does not', 'prod', { notes: 'spare wiki' }, {}, [], 'another-cluster'],
  ['one that either may have made stays in doubt', 'prod', {}, {}, [], 'unknown'],
  ['the one from which the spare’s copy came is left to its notes', 'spare', { at: 50 }, {}, [], 'unknown'],
  ['but not one that the host has made while it was stale', 'spare', { notes: 'prod wiki' }, {}, [], 'another-cluster'],
  ['nor one that it has made after the copy came', 'spare', { at: 450, notes: 'prod wiki' }, {}, [], 'another-cluster'],
  ['any is left to its notes under a number that is free', 'prod', { notes: 'spare wiki' }, { guest: { ...ON_HOST, goneAt: 990 } }, [], 'unknown'],
  ['and one that a third cluster’s namesake may have made', 'prod', { at: 50 }, {}, [namesake], 'unknown'],
  ['or whose notes name no twin, beside any such guest', 'prod', { at: 50, notes: 'nightly' }, {}, [{ ...namesake, name: 'shop' }], 'unknown'],
  ['which a VM of that name has not', 'prod', { at: 50 }, {}, [{ ...namesake, type: 'qemu' }], undefined],
  ['which a guest of another name has not', 'prod', { at: 50 }, {}, [{ ...namesake, name: 'shop' }], undefined],
  ['a VM’s backup is not the container’s', 'prod', { at: 50, volid: 'pbs:backup/vm/101/x' }, {}, [], 'unknown'],
])('among twins, %s', (_, cluster, backup, prod, foreign, owner) => {
  const twin = { ...namesake, cluster: cluster === 'prod' ? 'spare' : 'prod' };
  const listed = { volid: 'pbs:backup/ct/101/x', at: 1000, notes: 'wiki', owner: 'unknown' as const, ...backup };
  expect(withTwinOwners([listed], { vmid: 101, cluster }, twins(prod, {}), [...foreign, twin])[0]?.owner).toBe(owner);
});

test('the other guest of an accepted pair keeps its backups, also where the number is free', () => {
  const pair = twins({ guest: { ...ON_HOST, goneAt: 990 } }, { apartFrom: ['prod'] });
  const ofLab = { volid: 'pbs:backup/ct/101/x', at: 950, notes: 'spare wiki' };
  expect(withTwinOwners([ofLab], { vmid: 101, cluster: 'prod' }, pair)).toMatchObject([{ owner: 'another-cluster' }]);
});

test('a doubt stays that the twin cannot have raised, since it lacks the storage', () => {
  const stray = { volid: 'nas:backup/vzdump-lxc-101-x', at: 1000, notes: 'shop', owner: 'unknown' as const };
  expect(withTwinOwners([stray], { vmid: 101, cluster: 'prod' }, twins({}, { access: 'none' }))).toEqual([stray]);
});
