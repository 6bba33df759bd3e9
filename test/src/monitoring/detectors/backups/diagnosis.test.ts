import { expect, test } from 'vitest';
import { thinPoolAdvice } from '../../../../../adapters/simulator/cluster/thin-pools.ts';
import { TaskFindings } from '../../../../../src/core/pve/task-findings.ts';
import { saidOf } from '../../recorded-cases.ts';
import { bad } from '../../vzdump-lines.ts';
import { nightlyJob, textOf } from './backup-runs.ts';

const LVM_ADVICE = thinPoolAdvice({ type: 'lvmthin' }, 'snap_vm-110-disk-0_vzdump');
const TAR = "command 'set -o pipefail && lxc-usernsexec -m u:0:100000:65536 -- tar cpf -' failed: exit code 2";
// The lines of LXC are those of Telmate/terraform-provider-proxmox, issue 1286.
const ID_MAP = [
  'lxc 20250411210520.746 ERROR    idmap_utils - ../src/lxc/idmap_utils.c:lxc_map_ids:245 - newuidmap failed to write mapping "newuidmap: ' +
    'uid range [0-65536) -> [100000-165536) not allowed": newuidmap 39984 0 100000 65536',
  'lxc 20250411210520.746 ERROR    utils - ../src/lxc/utils.c:lxc_switch_uid_gid:1545 - Invalid argument - Failed to switch to gid 0',
];
const WRONG_MAP = 'Wrong id map: /etc/subuid of the node does not give root the uids 100000 to 165535';

test.each([
  [
    'hook/ping.sh',
    'Next: check the script ping.sh on ovh2',
    "command '/root/ping.sh backup-start snapshot 101' failed: exit code 7",
    ['curl: (7) Failed to connect to hc.example port 443: Connection refused'],
  ],
  ['idmap/ovh2', WRONG_MAP, TAR, ID_MAP],
  [
    'disks/ovh2/unreadable',
    'zpool status -v',
    TAR,
    ['tar: ./db: Read error at byte 0, while reading 9216 bytes: Input/output error'],
  ],
  ['disks/ovh2/full', 'in the storage of its disks', "zfs error: cannot create snapshot 'a@vzdump': out of space", []],
])('the cause %s is not laid to the backup storage', (cause, said, error, above) => {
  const news = nightlyJob().fails(error, ...LVM_ADVICE, ...above.map((line) => `INFO: ${line}`));
  expect(news).toMatchObject({ cause, text: expect.stringContaining(said) });
  expect(news.text).not.toContain('backup storage');
});

test('LVM’s advice is not quoted as the cause, even where the log has no other', () => {
  expect(nightlyJob().fails(TAR, ...LVM_ADVICE).text).toBe(nightlyJob().fails(TAR).text);
});

test('a start or a restore that fails for its id map says so', () => {
  const findings = new TaskFindings();
  for (const line of ID_MAP) findings.readLine(line);
  expect(findings.cause('unable to restore CT 101')).toEqual([
    expect.stringMatching(/^newuidmap failed to write mapping/),
    'Invalid argument - Failed to switch to gid 0',
    WRONG_MAP,
  ]);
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
    textOf('job errors', ...bad(110, ...LVM_ADVICE, ...log))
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

test('of a recorded backup the channel says which file was denied, and how to keep it elsewhere', () => {
  expect(saidOf('07')).toEqual([
    'error opens backup-failed: Backup FAILED: 153 sql on pve1\ntar: /mnt/pve/nas/dump/vzdump-lxc-153-2026_12_10-02_00_03.tmp: ' +
      'Cannot open: Permission denied\nNext: on pve1, add the line tmpdir: /var/tmp to /etc/vzdump.conf, then retry.',
  ]);
});

test.each([
  ['104 105', 'Next: remove 104, 105 from the job'],
  ['--all 1', 'Next: nothing to do'],
  ['--pool ci', 'Next: nothing to do'],
])('vzdump %s that misses destroyed guests says what ends the error', (selection, advice) => {
  const errors = [104, 105].map((vmid) => `ERROR: Backup of VM ${vmid} failed - unable to find VM '${vmid}'`);
  const text = textOf('job errors', `INFO: starting new backup job: vzdump ${selection} --storage nas`, ...errors);
  expect(text).toContain(`104, 105 no longer exist.\n${advice}`);
});

test('a guest that has only moved away during the run is not called destroyed', () => {
  expect(nightlyJob().fails("unable to find VM '101'").text).not.toMatch(/no longer|remove/);
});

// These lines are from a real NFS server.
const DUMP = '/mnt/pve/backups/dump/vzdump-lxc-101-2027_01_04-22_26_47';

test.each([
  [
    'refuses the temporary folder',
    'root may write',
    `unable to create temporary directory '${DUMP}.tmp' at /usr/share/perl5/PVE/VZDump.pm line 1048.`,
    [],
  ],
  ['refuses the archive', 'not read-only', TAR, [`INFO: /bin/bash: line 1: ${DUMP}.tar.dat: Read-only file system`]],
  [
    'squashes root',
    'tmpdir: /var/tmp',
    "command 'rsync --stats' failed: exit code 23",
    [`ERROR: rsync: [generator] chown "${DUMP}.tmp/." failed: Operation not permitted (1)`],
  ],
])('a share that %s gets the advice that worked', (_, said, error, above) => {
  expect(nightlyJob().fails(error, ...above).text).toContain(said);
});
