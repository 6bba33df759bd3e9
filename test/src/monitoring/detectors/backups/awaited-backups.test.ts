import { expect, test } from 'vitest';
import { TaskFindings } from '../../../../../src/core/pve/task-findings.ts';
import { dailyReportCard } from '../../../../../src/incidents/daily-report/card.ts';
import { addToDailyNotes, emptyDailyNotes } from '../../../../../src/incidents/daily-report/notes.ts';
import { DetectorDriver } from '../../detector-driver.ts';
import { bad, good, lines } from '../../vzdump-lines.ts';

/** What a failed backup waits for, and what it is blamed on. */
const NOW = 1_795_000_000;
const HOUR = 3600;

function cluster() {
  const watch = new DetectorDriver();
  const has = (vmids: number[], at: number) => {
    const rows = vmids.map((vmid) => ({ type: 'lxc', vmid, node: 'ovh2', status: 'running', name: 'proxy' }));
    watch.sees('/cluster/resources', rows, at);
  };
  has([101, 102, 103], NOW);
  watch.sees('/cluster/backup', [{ id: 'night', storage: 'nas', vmid: '101,102', 'next-run': NOW + 24 * HOUR }], NOW);
  function ran(start: number, status: string, log: readonly string[]) {
    const upid = `UPID:ovh2:0019BF7F:0D94BA38:${start.toString(16).toUpperCase()}:vzdump::root@pam:`;
    watch.sees('/cluster/tasks', [{ upid, type: 'vzdump', starttime: start, endtime: start + 60, status }], start + 70);
    return watch.sees(`/nodes/ovh2/tasks/${encodeURIComponent(upid)}/log?limit=500`, lines(...log), start + 75);
  }
  const backsUp = (hours: number, vmid: number, where = '--storage nas') =>
    ran(NOW + hours * HOUR, 'OK', [`INFO: starting new backup job: vzdump ${vmid} ${where}`, ...good(vmid), 'TASK OK']);
  const fails = (error: string, ...above: string[]) =>
    ran(NOW, 'job errors', [
      'INFO: starting new backup job: vzdump 101 --storage nas',
      ...bad(101, ...above, `ERROR: Backup of VM 101 failed - ${error}`),
      'TASK ERROR: job errors',
    ])[0]!;
  return { watch, has, ran, backsUp, fails };
}

test('a backup that waited in vain for the lock is over when the guests of its job are on its storage', () => {
  const { ran, backsUp } = cluster();
  const [failed] = ran(NOW, 'unexpected status', ["ERROR: can't acquire lock '/var/run/vzdump.lock' - got timeout"]);
  expect(failed).toMatchObject({ kind: 'backup-failed', incident: 'backup/night', cause: 'vzdump/ovh2' });
  const others = [backsUp(1, 103), backsUp(2, 101), backsUp(3, 102, '--dumpdir /tmp'), backsUp(4, 102, '--storage b')];
  expect(others.flat().map(({ phase }) => phase)).toEqual(['note', 'note', 'note', 'note']);
  expect(backsUp(5, 102)).toMatchObject([{ incident: 'backup/night', phase: 'ends' }]);
});

test('tasks that are seen out of their order neither end a later failure nor open an earlier one', () => {
  const first = cluster();
  first.fails('got timeout');
  expect(first.backsUp(-2, 101)).toMatchObject([{ phase: 'note' }]);
  const second = cluster();
  second.backsUp(2, 101);
  expect(second.fails('got timeout').phase).toBe('note');
});

test('the failed backup of a guest that is destroyed is no longer seen', () => {
  const { watch, has, fails } = cluster();
  fails('got timeout');
  for (const at of [NOW + 100, NOW + 130]) has([102], at);
  expect(watch.waits(NOW + 200)).toMatchObject([{ incident: 'backup/101', phase: 'ends', unseen: true }]);
});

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
  const news = cluster().fails(error, ...above.map((line) => `INFO: ${line}`));
  expect(news).toMatchObject({ cause, text: expect.stringContaining(said) });
  expect(news.text).not.toContain('backup storage');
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

test('the daily report has each warning of a backup in its own words', () => {
  const warned = (vmid: number, words: string) => good(vmid).toSpliced(3, 0, `WARN: ${words}`);
  const log = [...warned(101, 'old EFI disk'), ...warned(102, 'no notes'), 'TASK WARNINGS: 2'];
  const notes = addToDailyNotes(emptyDailyNotes(0), cluster().ran(NOW, 'WARNINGS: 2', log));
  const cardContext = { cluster: 'off', zone: 'UTC', now: NOW * 1000, incidents: [], silences: [], nameOf: String };
  expect(dailyReportCard({ ...cardContext, notes }).lines).toEqual([
    'Backups: 2 guests OK',
    'Backup warning (101 proxy): old EFI disk',
    'Backup warning (102 proxy): no notes',
  ]);
});
