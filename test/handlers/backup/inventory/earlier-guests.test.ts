import { expect, test } from 'vitest';
import { markEarlierGuest, markEarlierGuests } from '../../../../handlers/backup/inventory/earlier-guests.ts';
import { isBackedUp } from '../../../../handlers/backup/inventory/known-backups.ts';
import { backupRun } from '../../../../handlers/backup/run.ts';
import type { ShownOutcome } from '../../../../src/core/alerts/outcome.ts';
import type { Backup } from '../../../../src/core/backups/backups.ts';
import { answerOf, noAlerts, planContext, planOf } from '../../../support/commands/call-command.ts';
import { backup, backupJob, type FakeWorld, fourNodes } from '../../../support/commands/fake-cluster-reader.ts';
import { pageOf } from '../../recovery/sample-cluster.ts';

const { volid, at } = backup(103, 10);
const EARLIER = { archived: { [volid]: { name: 'tools', mac: 'BC:24:11:99:99:99' } } };
const MADE_SINCE = { madeAt: { 103: at + 60 } };
const CLOSED = { broken: { backupGuest: 'no permission' } };
const MISSED: ShownOutcome = { question: 'backup', guest: { vmid: 103 }, state: 'bad', why: 'no backup was found' };
const worldWith = (marks: Partial<Backup>, parts: Partial<FakeWorld> = {}) => ({
  ...fourNodes(),
  backups: [backup(103, 10, marks), backup(103, 34, marks)],
  ...parts,
});

// biome-ignore format: this is a table
test.each<[string, string | undefined, Partial<FakeWorld>, ShownOutcome[], { opened: number; earlier: number }]>([
  ['opens no backup with the guest’s name', 'robotoff', {}, [], { opened: 0, earlier: 0 }],
  ['opens none without notes', undefined, {}, [], { opened: 0, earlier: 0 }],
  ['keeps those of a renamed guest', 'old', {}, [], { opened: 1, earlier: 0 }],
  ['finds an earlier guest by the notes', 'tools', EARLIER, [], { opened: 1, earlier: 2 }],
  ['finds one by monitoring', undefined, EARLIER, [MISSED], { opened: 1, earlier: 2 }],
  ['keeps those of a restored guest', 'robotoff', MADE_SINCE, [MISSED], { opened: 1, earlier: 0 }],
  ['goes by the guest’s age where it may open none', 'tools', { ...CLOSED, ...MADE_SINCE }, [], { opened: 1, earlier: 2 }],
  ['keeps those of an old guest where it may open none', 'old', CLOSED, [], { opened: 1, earlier: 0 }],
  ['opens none of a job whose notes name no guest', undefined, { backups: [backup(103, 10, { notes: 'nightly' })], backupJobs: [backupJob('j', [103, 110], { hasNamelessNotes: true })] }, [], { opened: 0, earlier: 0 }],
])('a list %s', async (_name, notes, parts, outcomes, expected) => {
  const world = worldWith({ notes }, parts);
  const { reader } = planContext(world);
  const guests = await Promise.all((await reader.guests()).map((guest) => reader.guestDetail(guest)));
  const marked = await markEarlierGuests(await reader.storedBackups('ovh1', 'backups'), guests, reader, outcomes);
  const opened = world.asked.filter((method) => method === 'backupGuest').length;
  expect({ opened, earlier: marked.filter(({ owner }) => owner === 'earlier-guest').length }).toEqual(expected);
});

test('only the backups up to that of an earlier guest count as its own, and none whose notes name today’s guest', async () => {
  const backups = [
    backup(103, 1),
    backup(103, 10, { notes: 'tools' }),
    backup(103, 34),
    backup(103, 58, { notes: 'robotoff' }),
    backup(103, 82, { owner: 'another-cluster' }),
  ];
  const { reader } = planContext(worldWith({}, { ...EARLIER, backups }));
  const marked = await markEarlierGuest(
    backups,
    backups[1]!,
    await reader.guestDetail(await reader.findGuest('103')),
    reader,
  );
  expect(marked.map(({ owner }) => owner ?? 'ours')).toEqual([
    'ours',
    'earlier-guest',
    'earlier-guest',
    'ours',
    'another-cluster',
  ]);
});

test('a guest that a failed restore has left without name and disks keeps its backups', async () => {
  const { reader } = planContext(worldWith({}, EARLIER));
  const backups = await reader.storedBackups('ovh1', 'backups');
  const emptied = { ...(await reader.guestDetail(await reader.findGuest('103'))), volumes: [] };
  expect(await markEarlierGuest(backups, backups[0]!, emptied, reader)).toEqual(backups);
});

test('no card gives a new guest the backups of an earlier one', async () => {
  const world = worldWith({ notes: 'tools' }, EARLIER);
  const shown = await answerOf('ct show', { vmid: '103' }, world);
  expect(shown.tone).toBe('plain');
  expect(shown.facts).toContainEqual({ label: 'Backup', value: 'none found, only those of an earlier guest' });
  expect((await answerOf('backup list', { vmid: '103' }, world)).title).toMatch(/^NO backup found/);
  expect((await answerOf('backup list', {}, world)).table?.claims).toEqual([]);
  expect(await pageOf(world)).toMatch(/103 robotoff \| \W*none found/);
  expect(await pageOf(world)).not.toContain('another cluster');
});

test.each([
  ['an earlier guest', EARLIER, /not known yet for 103/, /^none found/],
  ['a renamed guest', {}, /^Backups OK/, /^10 h ago/],
])('the calendar and the plan for a backup recognise %s', async (_name, parts, title, last) => {
  const world = worldWith({ notes: 'tools' }, parts);
  const guests = Object.fromEntries(world.guests.map(({ vmid }) => [vmid, 'f']));
  const alerts = { ...noAlerts, backupNights: async () => ({ last: '2026-11-15', guests }) };
  expect((await answerOf('backup calendar', {}, world, { alerts })).title).toMatch(title);
  const { observations } = await planOf('backup run', { vmid: '103', storage: 'backups' }, world);
  expect(observations.find(({ label }) => label === 'Last backup')?.value).toMatch(last);
});

test('the plan for a backup recognises an earlier guest that only monitoring suspects', async () => {
  const monitored = { alerts: { ...noAlerts, outcomes: async () => [MISSED] } };
  const context = { ...planContext(worldWith({ notes: undefined }, EARLIER)), monitored } as never;
  const { observations } = await backupRun.plan({ vmid: '103', storage: 'backups' } as never, context);
  expect(observations?.find(({ label }) => label === 'Last backup')?.value).toMatch(/^none found/);
});

test('show says why a guest with a damaged newest backup has no tick', async () => {
  const world = worldWith({});
  expect((await answerOf('ct show', { vmid: '103' }, world)).tone).toBe('good');
  world.backups.push(backup(103, 1, { verified: 'failed' }));
  const { tone, facts } = await answerOf('ct show', { vmid: '103' }, world);
  expect(tone).toBe('plain');
  expect(facts?.find(({ label }) => label === 'Backup')?.value).toMatch(/^10 h ago.*; a newer one is damaged$/);
});

test('the list and the recovery plan say what a backup lacks', async () => {
  const world = worldWith({ skipped: ['mysql'] });
  const volumes = [
    {
      key: 'scsi0',
      volid: 'local-zfs:vm-200-disk-0',
      storage: 'local-zfs',
      replicate: true,
      notBackedUp: true,
    } as const,
  ];
  world.guests = world.guests.map((guest) => (guest.vmid === 200 ? { ...guest, volumes } : guest));
  world.backups.push(backup(200, 10));
  expect(String((await answerOf('backup list', {}, world)).table?.rows)).toContain('incomplete');
  expect(await pageOf(world)).toMatch(/103 .*incomplete[\s\S]*200 .*without the system disk scsi0/);
});

test('the recovery plan names a mount point that Proxmox’s default leaves out of backups', async () => {
  const world = worldWith({});
  expect(await pageOf(world)).not.toContain('without mp0');
  const mp0 = { key: 'mp0', volid: 'local-zfs:subvol-103-disk-1', storage: 'local-zfs', replicate: true };
  const forgotten = { ...mp0, notBackedUp: true, isLeftOutByDefault: true } as const;
  world.guests = world.guests.map((guest) => (guest.vmid === 103 ? { ...guest, volumes: [forgotten] } : guest));
  expect(await pageOf(world)).toMatch(/103 .*without mp0/);
});

test.each<[string, boolean, Partial<Backup>[], ShownOutcome[]]>([
  ['a sound backup', true, [{}], []],
  ['no backup', false, [], []],
  ['no backup on purpose', true, [], [{ ...MISSED, isAccepted: true }]],
  ['an overdue backup', false, [{}], [MISSED]],
  ['an overdue backup on one of two storages', false, [{}], [{ ...MISSED, state: 'good' }, MISSED]],
  [
    'good outcomes on two storages',
    true,
    [{}],
    [
      { ...MISSED, state: 'good' },
      { ...MISSED, state: 'good' },
    ],
  ],
  ['no backup, and an unknown outcome', false, [], [{ ...MISSED, state: 'unknown' }]],
  ['an overdue neighbour', true, [{}], [{ ...MISSED, guest: { vmid: 110 } }]],
  ['a damaged newest backup', false, [{ verified: 'failed' }, {}], []],
  ['an incomplete backup', false, [{ skipped: ['mysql'] }], []],
  ['a backup without the system disk', false, [{ missingDisk: 'scsi0' }], []],
])('that a guest with %s may have a tick is %s', async (_name, expected, marks, outcomes) => {
  const guest = await planContext(fourNodes()).reader.findGuest('103');
  const backups = marks.map((one, index) => backup(103, 10 + index, one));
  expect(isBackedUp(guest, backups, outcomes)).toBe(expected);
});
