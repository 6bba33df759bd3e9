import { expect, test } from 'vitest';
import { parseGuestSetup } from '../../../src/core/pve/guest-config.ts';
import { withTableDetails } from '../../../src/core/text/table.ts';
import { answerOf, noAlerts } from '../../support/commands/call-command.ts';
import { backup, backupJob, fourNodes, NOW } from '../../support/commands/fake-cluster-reader.ts';

/** It is 14:02 in Paris, and the job runs at 02:30. */
function madeHoursAgo(hours: number | undefined) {
  const world = fourNodes();
  const vmids = world.guests.map(({ vmid }) => vmid);
  world.backupJobs = [backupJob('nightly', vmids)];
  world.backups = vmids.filter((vmid) => vmid !== 103).map((vmid) => backup(vmid, 11));
  if (hours !== undefined) world.madeAt = { 103: NOW / 1000 - hours * 3600 };
  return world;
}

test('a guest that was made after the last run of its job is not overdue', async () => {
  const all = await answerOf('backup list', {}, madeHoursAgo(11));
  expect(all).toMatchObject({
    title: expect.stringMatching(/^No backup is overdue, 1 of \d+ guests waits for one/),
    tone: 'plain',
  });
  expect(all.table?.rows[0]?.slice(1, 3)).toEqual(['none found', 'waiting']);
  const one = await answerOf('backup list', { vmid: '103' }, madeHoursAgo(11));
  expect(one).toMatchObject({ title: expect.stringMatching(/^No backup due yet: CT 103/), tone: 'plain' });
});

test('a job to another storage that has made nothing does not hide behind one that works', async () => {
  const world = madeHoursAgo(undefined);
  world.backups = world.guests.map(({ vmid }) => backup(vmid, 11));
  expect(await answerOf('backup list', {}, world)).toMatchObject({ tone: 'good' });
  world.backupJobs = [...world.backupJobs!, { ...backupJob('away', [103]), storage: 'offsite' }];
  const card = await answerOf('backup list', {}, world);
  expect(card.title).toMatch(/^Backup OVERDUE for 1 of/);
  expect(card.lines).toContainEqual(expect.stringMatching(/^No recent backup on offsite: 103 /));
});

test.each([
  ['that the last run has missed', 12],
  ['whose age is not known', undefined],
])('a guest %s is overdue', async (_, hours) => {
  expect((await answerOf('backup list', {}, madeHoursAgo(hours))).title).toMatch(/^Backup OVERDUE for 1 of/);
});

test('backup list shows the age of each last backup, and counts the guests without a job', async () => {
  const card = await answerOf('backup list', {}, { ...madeHoursAgo(11), backupJobs: [backupJob('nightly', [117])] });
  expect(card.title).toMatch(/guests have no backup job/);
  expect(card.table?.rows.join('\n')).toMatch(/117 .*11 h ago/);
});

test.each([
  ['beside a job', [backupJob('nightly', [117])], 'backup cover'],
  ['without any job', [], 'backup add'],
])('backup list says how guests get a job %s', async (_, backupJobs, command) => {
  const { lines } = await answerOf('backup list', {}, { ...madeHoursAgo(11), backupJobs });
  expect(lines?.at(-1)).toContain(command);
});

test('backup list shows the problems and counts the rest, with every row under Details', async () => {
  const world = madeHoursAgo(undefined);
  const { table, details } = withTableDetails(await answerOf('backup list', {}, world));
  expect(table?.rows).toEqual([
    ['103 robotoff', 'none found', 'overdue'],
    [`${world.guests.length - 1} others`, 'at most 11 h ago'],
  ]);
  for (const { vmid, name } of world.guests) expect(details).toContainEqual(expect.stringContaining(`${vmid} ${name}`));
});

test('backup list says UNKNOWN if a storage does not answer', async () => {
  const world = madeHoursAgo(undefined);
  for (const [node, all] of Object.entries(world.storages))
    world.storages[node] = all.map((one) => ({ ...one, active: false }));
  expect((await answerOf('backup list', {}, world)).title).toMatch(/^Backup UNKNOWN/);
});

test.each([
  [
    'doubts a backup that cannot be opened',
    { broken: { backupGuest: 'no permission' } },
    'may lack the system disk scsi0',
    0,
  ],
  ['counts a backup that is seen to hold it', {}, '', 1],
])('the list of a VM whose system disk is left out %s', async (_, parts, note, usable) => {
  const scsi0 = 'local-zfs:vm-200-disk-0';
  const volid = 'backups:backup/vzdump-qemu-200-2026_11_15-02_30_00.vma.zst';
  const world = { ...fourNodes(), ...parts, backups: [backup(200, 11, { volid })] };
  world.guests[3] = { ...world.guests[3]!, ...parseGuestSetup({ scsi0: `${scsi0},backup=0` }) };
  world.archived = { [volid]: { setup: parseGuestSetup({ scsi0 }) } };
  const { table } = await answerOf('backup list', { vmid: '200' }, world);
  expect(table?.rows[0]?.[2]).toBe(note);
  expect(table?.claims).toHaveLength(usable);
});

test.each([
  ['failed last night', 'fx', 35, /^Last backup FAILED for 1 of/],
  ['failed, and has no result since', 'x ', 59, /^Last backup FAILED for 1 of/],
  ['failed, and was backed up afterwards', 'fx', 3, /no backup job/],
  ['failed only the night before', 'xf', 11, /no backup job/],
])('where others have no job, a guest that %s decides the title', async (_, nights, hours, title) => {
  const world = { ...fourNodes(), backupJobs: [backupJob('nightly', [103])], backups: [backup(103, hours)] };
  const backupNights = async () => ({ last: '2026-11-15', guests: { 103: nights } });
  const card = await answerOf('backup list', {}, world, { alerts: { ...noAlerts, backupNights } });
  expect(card.title).toMatch(title);
  if (!card.title.includes('FAILED')) return;
  expect(card.lines?.slice(0, 2)).toEqual([
    'The last backup failed: 103 robotoff',
    expect.stringMatching(/^No backup job: /),
  ]);
  expect(card.lines).toContainEqual(expect.stringMatching(/^Next: find the cause with .*task list/));
});
