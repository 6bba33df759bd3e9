import { describe, expect, test } from 'vitest';
import { readVzdumpLog } from '../../../../../src/core/pve/vzdump-log.ts';
import { reportHangingBackups } from '../../../../../src/monitoring/detectors/backups/long-running.ts';
import { backupRunNews, classifyBackupRun } from '../../../../../src/monitoring/detectors/backups/news.ts';
import { DetectorDriver } from '../../detector-driver.ts';
import { bad, command, good, lines } from '../../vzdump-lines.ts';

const NOW = 1_795_000_000;
const upid = (start: number) => `UPID:ovh2:0019BF7F:0D94BA38:${start.toString(16).toUpperCase()}:vzdump::root@pam:`;

/** A run that ended so, with that log. */
function ran(watch: DetectorDriver, start: number, status: string, log: readonly string[]) {
  const row = { upid: upid(start), starttime: start, endtime: start + 60, type: 'vzdump', status };
  watch.sees('/cluster/tasks', [row], start + 70);
  return watch.sees(
    `/nodes/ovh2/tasks/${encodeURIComponent(upid(start))}/log?start=0&limit=500`,
    lines(...log),
    start + 75,
  );
}

const frozen = (vmid: number, ...said: string[]) => [
  `INFO: Starting Backup of VM ${vmid} (qemu)`,
  'INFO: VM Name: erp',
  "INFO: issuing guest-agent 'fs-freeze' command",
  "INFO: issuing guest-agent 'fs-thaw' command",
  ...said,
  `INFO: Finished Backup of VM ${vmid} (00:00:41)`,
];

/** The text of a run with that log. */
function textOf(exit: string, ...log: string[]): string {
  const read = readVzdumpLog(log);
  return backupRunNews(classifyBackupRun(read, exit), read, { node: 'ovh2' }, { guests: {} }).text;
}

describe('a guest that a backup left frozen', () => {
  const thaw = "ERROR: VM 201 qmp command 'guest-fsfreeze-thaw' failed - got timeout";

  test('is an alarm though the task ends OK, until a later backup thaws it', () => {
    const watch = new DetectorDriver();
    const [, alarm] = ran(watch, NOW, 'OK', [...frozen(201, thaw), 'TASK OK']);
    expect(alarm).toMatchObject({
      kind: 'guest-locked',
      severity: 'critical',
      phase: 'opens',
      incident: 'guest/201/frozen',
    });
    expect(alarm!.text).toContain('Guest may HANG since its backup: 201 erp on ovh2');
    expect(alarm!.text).toContain('Next: run on ovh2: qm guest cmd 201 fsfreeze-thaw');
    expect(ran(watch, NOW + 86_400, 'OK', [...frozen(201), 'TASK OK'])[1]).toMatchObject({
      kind: 'guest-up',
      phase: 'ends',
      incident: 'guest/201/frozen',
    });
  });

  test('is an alarm also when the freeze timed out: it may have frozen after that', () => {
    const late = "ERROR: VM 201 qmp command 'guest-fsfreeze-freeze' failed - got timeout";
    const told = ran(new DetectorDriver(), NOW, 'OK', [...frozen(201, late, thaw), 'TASK OK']);
    expect(told.at(-1)!.text).toContain('Guest may HANG since its backup: 201 erp on ovh2');
  });

  test('is none when it could not be frozen in the first place', () => {
    const agent = "ERROR: VM 201 qmp command 'guest-fsfreeze-freeze' failed - No QEMU guest agent configured";
    const told = ran(new DetectorDriver(), NOW, 'OK', [...frozen(201, agent, thaw), 'TASK OK']);
    expect(told.map(({ kind }) => kind)).toEqual(['backup-succeeded-with-warnings']);
    expect(told[0]!.text).toContain('201 erp was backed up without being frozen');
  });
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

test.each([
  ['INFO: tar: ./srv/My Files/a.txt: Cannot open: Permission denied', '/srv/My Files/a.txt'],
  ["INFO: cannot open '/mnt/nas/dump/x.dat': Read-only file system", '/mnt/nas/dump/x.dat'],
  ['INFO: zstd: error 70 : Write error : No space left on device', undefined],
])('“%s” is quoted, and its file is known where it matters', (above, path) => {
  const noise = Array.from({ length: 30 }, (_, n) => `INFO: tar: ./log/${n}: file changed as we read it`);
  const error = "ERROR: Backup of VM 110 failed - command 'set -o pipefail && tar cpf - | zstd' failed: exit code 2";
  const [guest] = readVzdumpLog(bad(110, above, ...noise, error)).guests;
  expect(guest?.error).toBe(above.replace('INFO: ', ''));
  expect(guest?.cause?.file?.path).toBe(path);
});

test.each([
  [
    'rsync: write failed on "/var/tmp/vzdumptmp12_110/srv/big": No space left on device (28)',
    'Next: free space on ovh2, where /var/tmp/vzdumptmp12_110/srv/big is, then retry.',
    'INFO: rsync: write failed on "/var/tmp/vzdumptmp12_110/srv/big": No space left on device (28)',
    "ERROR: Backup of VM 110 failed - command 'rsync --stats /proc/1/root// /var/tmp/vzdumptmp12_110' failed: exit code 11",
  ],
  [
    'zstd: error 70 : Write error : cannot write block : Host is down',
    'Next: check the server of the backup storage, then retry.',
    'INFO: zstd: error 70 : Write error : cannot write block : Host is down',
    "ERROR: Backup of VM 110 failed - command 'tar cpf - | zstd' failed: exit code 70",
  ],
  [
    "unable to open file '/etc/pve/nodes/ovh2/lxc/110.conf.tmp.12' - Permission denied",
    '',
    "ERROR: Backup of VM 110 failed - unable to open file '/etc/pve/nodes/ovh2/lxc/110.conf.tmp.12' - Permission denied",
  ],
])('the cause “%s” has the remedy of that place', (cause, next, ...log) => {
  expect(
    textOf('job errors', ...bad(110, ...log))
      .split('\n')
      .slice(1),
  ).toEqual(next ? [cause, next] : [cause]);
});

test.each([
  ["500 Can't connect to 192.0.2.9:8007 (Connection timed out)", 'check the server of storage PBS-1'],
  ['401 Unauthorized', 'check the user, password or token of storage PBS-1'],
])('a backup server that does not let the job begin (%s) is named as it is written', (why, next) => {
  const error = `could not activate storage 'PBS-1': PBS-1: error fetching datastores - ${why}`;
  expect(textOf(error, `ERROR: Backup job failed - ${error}`, `TASK ERROR: ${error}`)).toBe(
    [
      'Backup FAILED on ovh2: no guest was backed up',
      `Could not activate storage 'PBS-1': PBS-1: error fetching datastores - ${why}`,
      `Next: ${next}, then start that backup again.`,
    ].join('\n'),
  );
});

describe('the news of a backup holds no secret', () => {
  const said = 'cannot reach https://bob:hunter2secret@example.org/';
  const started = 'INFO: Starting Backup of VM 102 (lxc)';
  const failed = "ERROR: Backup of VM 102 failed - command '/usr/bin/hook backup-start stop 102' failed: exit code 7";
  const jobFailed = "command '/usr/bin/hook job-start' failed: exit code 7";
  const key = ['-----BEGIN PRIVATE KEY-----', 'hunter2secret'].map((line) => `INFO: ${line}`);

  test.each<[string, string, readonly string[]]>([
    ['that the hook of a guest printed', 'job errors', [started, `INFO: ${said}`, failed]],
    ['of a key that it printed', 'job errors', [started, ...key, failed]],
    ['that the hook of the job printed', jobFailed, [`INFO: ${said}`, `ERROR: ${jobFailed}`]],
    ['of a key that the hook of the job printed', jobFailed, [...key, `ERROR: ${jobFailed}`]],
    ['of the error of a guest', 'job errors', [started, `ERROR: Backup of VM 102 failed - ${said}`]],
    ['of the error of the job', 'job errors', [`ERROR: ${said}`]],
    ['of a warning', 'WARNINGS: 1', frozen(102, `WARN: ${said}`)],
  ])('%s', (_, exit, log) => {
    const last = exit.startsWith('WARNINGS') ? `TASK ${exit}` : `TASK ERROR: ${exit}`;
    const news = JSON.stringify(ran(new DetectorDriver(), NOW, exit, [...log, last]));
    expect(news).toContain('***secret-1***');
    expect(news).not.toContain('hunter2');
  });
});

test.each([
  [['ovh2'], 'backup', 'task stop'],
  [[], 'backup', undefined],
  [['ovh2'], undefined, undefined],
])('with SSH to %j and the lock %s, a backup that hangs offers %s', (withAgent, lock, offered) => {
  const task = { upid: upid(0), node: 'ovh2', start: 0, runsAt: NOW, lines: { 1: good(101)[0] } };
  const world = { trouble: {}, nodes: {}, power: {}, guests: { 101: { lock } }, limits: { withAgent } };
  const news = reportHangingBackups({ tasks: { task } } as never, NOW, world as never);
  expect(news.map(({ offers }) => offers?.[0]?.command)).toEqual([offered]);
});

describe('files that the client of a Backup Server could not read', () => {
  const denied = 'INFO: failed to open file: "db": access denied';

  test.each([
    denied,
    'INFO: warning: stale file handle encountered while reading: "db"',
    'INFO: warning: file size shrunk while reading: "db", file will be padded with zeros!',
    'INFO: warning: file size increased while reading: "db", file will be truncated!',
  ])('are a warning that names them: %s', (line) => {
    expect(textOf('OK', ...frozen(201, line))).toMatch(/^Backup done with warnings.*\n.*incomplete: "db"/);
  });

  test.each(['INFO: skipping mount point: "proc"', 'INFO: warning: file vanished while reading: "tmp/a"'])(
    'do not include this: %s',
    (line) => expect(textOf('OK', ...frozen(201, line))).toMatch(/^Backup OK/),
  );

  test('are said to be more than the card of a failed run shows', () => {
    const many = [...'abcd'].flatMap((name, n) => frozen(201 + n, `WARN: ${name} is odd`));
    expect(textOf('job errors', ...many, 'ERROR: Backup of VM 209 failed - locked')).toContain('has more warnings');
  });

  test('are named although another guest failed', () => {
    const text = textOf('job errors', ...frozen(201, denied), 'ERROR: Backup of VM 202 failed - locked');
    expect(text).toContain('Warning for 201 erp: The backup is incomplete: "db"');
  });
});
