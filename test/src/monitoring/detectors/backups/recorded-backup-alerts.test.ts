import { describe, expect, test } from 'vitest';
import { BACKUP_FAILED } from '../../../../../src/core/text/common-words.ts';
import { followUpEndpoints } from '../../../../../src/monitoring/detectors/detector-list.ts';
import { DetectorDriver, gistOf } from '../../detector-driver.ts';
import { saidOf } from '../../recorded-cases.ts';
import { good, lines } from '../../vzdump-lines.ts';

const NOW = 1_795_000_000;
const HOUR = 3600;
const DAY = 24 * HOUR;
const upid = (start: number) => `UPID:ovh2:0019BF7F:0D94BA38:${start.toString(16).toUpperCase()}:vzdump::root@pam:`;
const log = (start: number) => `/nodes/ovh2/tasks/${encodeURIComponent(upid(start))}/log?start=0&limit=500`;
const row = (start: number, status?: string) => ({
  upid: upid(start),
  type: 'vzdump',
  starttime: start,
  ...(status ? { status, endtime: start + 60 } : { status: 'RUNNING' }),
});
function ran(watch: DetectorDriver, start: number, status: string, text: readonly string[]) {
  watch.sees('/cluster/tasks', [row(start, status)], start + 70);
  return watch.sees(log(start), lines(...text), start + 75);
}

describe('of a recorded trouble the channel says', () => {
  test('that a VM which only ran for its backup is not down', () => {
    expect(saidOf('10').filter((said) => !said.startsWith('info'))).toEqual([]);
  });

  test('each failed job of a backup server with its datastore, and which way it syncs', () => {
    const bad = saidOf('14').filter((said) => said.startsWith('error'));
    expect(bad.map((said) => said.split(/: |\n/).slice(1, 4).join(': '))).toEqual([
      "Garbage collection FAILED: datastore backups: Chunk iterator on chunk store 'backups' failed - unable to read subdir '17a2' - ESTALE",
      'Sync FAILED: datastore backups to offsite/backup: Permission check failed.',
      'Verification FAILED: datastore backups: Verification failed - please check the log for details',
    ]);
  });

  test('that a backup by hand failed, and that its guests are backed up again', () => {
    const said = saidOf('24');
    expect(said[0]).toMatch(
      new RegExp(
        String.raw`^error opens backup-failed: ${BACKUP_FAILED} on pve1: no guest was backed up\nStorage 'nas' is not online`,
      ),
    );
    expect(said.filter((one) => one.startsWith('info ends'))).toEqual([
      'info ends backup-succeeded: Backed up again: 101 mail, 102 files',
    ]);
  });

  test('that a backup hangs, at whom, and what it holds up', () => {
    const said = saidOf('26').find((one) => one.includes('backup-hangs'));
    expect(said).toMatch(
      /^error opens backup-hangs: Backup still RUNNING: 101 mail on pve1\nIt began .*\. Until this backup ends, nothing else is backed up on pve1\./,
    );
  });

  test('that a backup was cut short, and that the next night is fine', () => {
    const said = saidOf('27');
    expect(said[0]).toMatch(/^error opens backup-aborted: Backup ABORTED on pve1/);
    expect(said.filter((one) => one.startsWith('info ends'))).toHaveLength(1);
  });
});

test('a failed backup to one storage is not over by a good one to another', () => {
  const watch = new DetectorDriver();
  const guests = [101, 103].map((vmid) => ({ type: 'lxc', vmid, node: 'ovh2', status: 'running', name: `ct${vmid}` }));
  watch.sees('/cluster/resources', guests, NOW);
  const all = (storage: string) => `INFO: starting new backup job: vzdump --all 1 --storage ${storage} --mode snapshot`;
  const away = "could not activate storage 'offsite': storage 'offsite' is not online";
  expect(gistOf(ran(watch, NOW, away, [all('offsite'), `TASK ERROR: ${away}`]))).toEqual(['backup-failed error opens']);
  const one = (vmid: number, storage: string) => [
    `INFO: starting new backup job: vzdump ${vmid} --storage ${storage}`,
    ...good(vmid),
    'TASK OK',
  ];
  expect(gistOf(ran(watch, NOW + HOUR, 'OK', one(101, 'local')))).toEqual(['backup-succeeded info note']);
  expect(gistOf(ran(watch, NOW + 2 * HOUR, 'OK', one(103, 'local')))).toEqual(['backup-succeeded info note']);
  expect(gistOf(ran(watch, NOW + 3 * HOUR, 'OK', one(101, 'offsite')))).toEqual(['backup-succeeded info note']);
  expect(gistOf(ran(watch, NOW + 4 * HOUR, 'OK', one(103, 'offsite')))).toEqual(['backup-succeeded info ends']);
});

test('a long backup that gets on is told after a day, and when it ends', () => {
  const watch = new DetectorDriver();
  watch.sees('/cluster/tasks', [row(NOW)], NOW + 60);
  watch.sees('/cluster/resources', [{ type: 'lxc', vmid: 101, node: 'ovh2', status: 'running' }], NOW + HOUR);
  const asked = followUpEndpoints(watch.memory.parts, NOW + HOUR).filter((endpoint) => endpoint.includes('/log?'));
  expect(asked).toEqual([log(NOW).replace('limit=500', 'limit=2000')]);
  for (let hour = 1; hour < 24; hour += 1) {
    watch.sees('/cluster/tasks', [row(NOW)], NOW + hour * HOUR);
    watch.sees(
      log(NOW).replace('start=0', `start=${hour - 1}`),
      [{ n: hour, t: `INFO:  ${hour}% (1 GiB of 9 TiB)` }],
      NOW + hour * HOUR,
    );
  }
  expect(watch.news).toEqual([]);
  expect(gistOf(watch.sees('/cluster/tasks', [row(NOW)], NOW + DAY))).toEqual(['backup-hangs error opens']);
  watch.sees('/cluster/tasks', [row(NOW, 'OK')], NOW + DAY + HOUR);
  expect(gistOf(watch.waits(NOW + DAY + 2 * HOUR))).toContain('backup-recent info ends');
});

test('a backup that nobody has seen for a day is not said to run still', () => {
  const watch = new DetectorDriver();
  watch.sees('/cluster/tasks', [row(NOW)], NOW + 60);
  expect(watch.waits(NOW + DAY + HOUR)).toEqual([]);
  expect(gistOf(watch.sees('/cluster/tasks', [row(NOW)], NOW + DAY + 2 * HOUR))).toEqual(['backup-hangs error opens']);
});
