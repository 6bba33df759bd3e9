import { describe, expect, test } from 'vitest';
import { readVzdumpLog } from '../../../../../src/core/pve/vzdump-log.ts';
import { dailyReportCard } from '../../../../../src/incidents/daily-report/card.ts';
import { addToDailyNotes, emptyDailyNotes } from '../../../../../src/incidents/daily-report/notes.ts';
import { classifyBackupRun } from '../../../../../src/monitoring/detectors/backups/news.ts';
import { DetectorDriver } from '../../detector-driver.ts';
import { saidOf } from '../../recorded-cases.ts';
import { NOW } from '../../sample-resources.ts';
import { bad, command, good } from '../../vzdump-lines.ts';
import { nightlyJob, ran, textOf } from './backup-runs.ts';

test('a backup run that a person interrupts is aborted: the guest in work failed, the others were never tried', () => {
  const [told] = ran(new DetectorDriver(), NOW, 'interrupted by signal', [
    command,
    ...good(101),
    ...bad(110, 'ERROR: Backup of VM 110 failed - interrupted by signal'),
    'ERROR: Backup job failed - interrupted by signal',
    'TASK ERROR: interrupted by signal',
  ]);
  expect(told).toMatchObject({ kind: 'backup-aborted', severity: 'warning', facts: { backupMode: 'stop' } });
  expect(told!.guests!.map(({ vmid, result }) => `${vmid} ${result}`)).toEqual(['101 ok', '110 failed', '120 todo']);
});

test('a backup run whose node lost its power is said to be cut off, not to be fine', () => {
  const [told] = ran(new DetectorDriver(), NOW, 'unexpected status', [
    command,
    ...good(101),
    'INFO: Starting Backup of VM 110 (lxc)',
    'INFO: Backup started at 2026-11-12 02:00:43',
  ]);
  expect(told).toMatchObject({
    kind: 'backup-aborted',
    severity: 'error',
    facts: { nodeDied: true, okCount: 1, failedCount: 1 },
  });
});

test('the daily report has each warning of a backup in its own words', () => {
  const warned = (vmid: number, words: string) => good(vmid).toSpliced(3, 0, `WARN: ${words}`);
  const log = [...warned(101, 'old EFI disk'), ...warned(102, 'no notes'), 'TASK WARNINGS: 2'];
  const notes = addToDailyNotes(emptyDailyNotes(0), ran(nightlyJob().watch, NOW, 'WARNINGS: 2', log));
  const cardContext = { cluster: 'off', zone: 'UTC', now: NOW * 1000, incidents: [], silences: [], nameOf: String };
  expect(dailyReportCard({ ...cardContext, notes }).lines).toEqual([
    'Backup warning (101 proxy): old EFI disk',
    'Backup warning (102 proxy): no notes',
  ]);
});

test.each([
  ['the bot’s own', "--notes-template 'safety-backup bascule:abcd1234'", '400 Bad Request', 'backup-succeeded'],
  ['a job’s', '--quiet 1', '400 Bad Request', 'backup-succeeded-with-warnings'],
  ['the bot’s own', "--notes-template 'bascule:abcd1234'", 'not supported', 'backup-succeeded-with-warnings'],
])('%s backup (%s) whose protection fails with “%s” is %s', (_, option, error, kind) => {
  const log = readVzdumpLog([
    `INFO: starting new backup job: vzdump 110 --protected 1 ${option}`,
    ...bad(110, `ERROR: Backup of VM 110 failed - unable to set protected flag - ${error}`),
  ]);
  expect(classifyBackupRun(log, 'job errors').kind).toBe(kind);
});

describe('a backup whose archive was written', () => {
  test.each([
    [
      'error pruning backups - check log',
      'old ones NOT deleted',
      "error when removing backup 'nas:backup/a' - Read-only file system",
    ],
    ['unable to set protected flag - not supported', 'but NOT protected', ''],
    ["command '/root/hook.sh backup-end snapshot 110' failed: exit code 3", 'but the hook script FAILED', ''],
  ])('is good, also when it ends with “%s”', (error, title, above) => {
    const log = [
      command,
      ...good(101),
      ...bad(110, `ERROR: ${above}`, `ERROR: Backup of VM 110 failed - ${error}`),
      ...good(120),
    ];
    expect(textOf('job errors', ...log)).toContain(`Backup OK, ${title}: 3 of 3 guests on ovh2`);
    const other = [...log, ...bad(130, 'ERROR: Backup of VM 130 failed - CT is locked (disk)')];
    expect(textOf('job errors', ...other)).toContain('Backup FAILED: 130 (1 of 4 on ovh2)');
  });

  test('is not good by a hook script that failed before', () => {
    const hook = "command '/root/hook.sh backup-start snapshot 110' failed: exit code 3";
    expect(textOf('job errors', ...bad(110, 'INFO: no tape', `ERROR: Backup of VM 110 failed - ${hook}`))).toBe(
      'Backup FAILED: 110 on ovh2\nHook script hook.sh failed: no tape\nNext: check the script hook.sh on ovh2, then retry.',
    );
  });
});

describe('of a recorded backup the channel says', () => {
  test('that the hook script after the job failed, not a backup', () => {
    expect(saidOf('01')).toEqual([
      'warning opens backup-succeeded-with-warnings: Backup OK, but the hook script FAILED: 3 of 3 guests on pve1\n' +
        'Hook script copy-away.sh failed: exit code 1\nNext: check the script on pve1, and do what it did not do.',
    ]);
  });

  test('which guest the hook script kept from its backup, and what the script missed', () => {
    expect(saidOf('02')).toEqual([
      'error opens backup-partial: Backup FAILED: 102 files (1 of 3 on pve1)\n' +
        "Hook script hook.pl failed: mount: /mnt/usb: can't find UUID=1111-2222.\nNext: check the script hook.pl on pve1, then retry.",
    ]);
  });

  test('in the daily report that a guest was not frozen', () => {
    const [said, ...more] = saidOf('03');
    expect(more).toEqual([]);
    expect(said).toMatch(
      /^warning note backup-succeeded-with-warnings: .*\n101 mail was backed up without being frozen/,
    );
    expect(said).not.toContain('102');
  });

  test('that QEMU did not answer in time, and for whom', () => {
    expect(saidOf('04')).toEqual([
      "error opens backup-partial: Backup FAILED: 101 mail (1 of 2 on pve1)\nVM 101 qmp command 'backup' failed - got timeout",
    ]);
  });

  test('the one of 64 guests that failed', () => {
    const said = saidOf('18');
    expect(said).toHaveLength(1);
    expect(said[0]).toContain('Backup FAILED: 157 guest-57 (1 of 64 on pve1)\nCT is locked (snapshot-delete)');
  });

  test('a warning once, however many guests have it, and no alarm', () => {
    const [said, ...more] = saidOf('19');
    expect(more).toEqual([]);
    expect(said).toMatch(/^warning note /);
    expect(said!.match(/EFI disk/g)).toHaveLength(1);
  });

  test('nothing bad of a good one whose notice has no severity', () => {
    expect(saidOf('23')).toEqual(['info note backup-succeeded: Backup OK: 2 guests on pve1, in 7 min 57 s']);
  });

  test('that old backups were not deleted, and why, of guests that are backed up', () => {
    expect(saidOf('28')).toEqual([
      "warning opens backup-succeeded-with-warnings: Backup OK, old ones NOT deleted: 2 of 2 guests on pve1\nPrune 'vm/101': " +
        'proxmox-backup-client failed: Error: permission check failed - missing Datastore.Modify|Datastore.Prune on /datastore/main\n' +
        'Next: give the user or token of this storage the right to prune.',
    ]);
  });

  test('no negative time when the clocks went back', () => {
    const said = saidOf('29');
    expect(said).toHaveLength(1);
    expect(said[0]).toContain('Backup FAILED: 102 files (1 of 2 on pve1)\nCT is locked (snapshot)');
    expect(said[0]).not.toMatch(/-\d+ (s|min)|1 h 35/);
  });
});
