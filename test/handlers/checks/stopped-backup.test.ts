import { test } from 'vitest';
import { stoppedBackupCheck } from '../../../handlers/checks/stopped-backup.ts';
import { UNREAD_LINES } from '../../../src/core/cluster/tasks.ts';
import { readUpid } from '../../../src/core/pve/upid.ts';
import { answering, guest, hidden, unanswered } from '../../support/commands/scenario.ts';
import { action, expectFindings, type Row, risk } from './findings.ts';
import { RUN_OF_SEVERAL, stopBackup } from './sample-changes.ts';

const logs = (...lines: string[]) =>
  answering({ taskWithLog: async (upid) => ({ ...readUpid(upid)!, upid, exit: undefined, lines }) });
const finished = (vmid: number) => `INFO: Finished Backup of VM ${vmid} (00:00:10)`;
const runs = (selection: string, before = [finished(101), 'ERROR: Backup of VM 102 failed - full']) =>
  logs(
    `INFO: starting new backup job: vzdump ${selection} --quiet 1`,
    ...before,
    'INFO: Starting Backup of VM 103 (lxc)',
  );
const lose = (words: string, ...later: number[]) => [
  ...[103, ...later].map((vmid) => risk('misses-backup', vmid, words)),
  ...later.map((vmid) => action('task.stop', 'disruptive', vmid, { needsPermit: true })),
];

// biome-ignore format: this is a table
test.each<Row>([
  ['names the only guest', stopBackup({ upid: RUN_OF_SEVERAL.replace('::', ':103:') }), lose('of 103 robotoff.')],
  ['names the rest of a list on this node', stopBackup(), lose('of 103 robotoff and 110 metabase.', 110), runs('101 102 103 110 117')],
  ['names nobody after the last guest', stopBackup(), lose('of 103 robotoff.'), runs('101 103')],
  ['names the rest of all', stopBackup(), lose('no backup', 110, 120), runs('--all 1')],
  ['leaves out who is excluded', stopBackup(), lose('no backup', 120), runs("--exclude '109,110' --all 1")],
  ['names the rest of a pool', stopBackup(), lose('no backup', 120), runs('--pool web')],
  ['counts who may be in an unreadable pool', stopBackup(), lose('pool cannot be read', 110), runs('--pool secret')],
  ['knows who was done in the gap of a log', stopBackup(), lose('no backup', 110, 120), runs('--all 1', [UNREAD_LINES, finished(102)])],
  ['counts the whole node without a log', stopBackup(), lose('unknown', 101, 102, 110, 120), unanswered('taskWithLog')],
  ['does so for a run that waits', stopBackup(), lose('unknown', 101, 102, 110, 120), logs('INFO: trying to get global lock - waiting...')],
  ['judges hidden guests without naming them', stopBackup(), lose('of 103 robotoff and others that you may not see.', 110, 120), runs('--all 1'), hidden(110, 120)],
  ['leaves out a vmid that is free', stopBackup(), lose('of 103 robotoff.'), runs('103 999')],
  ['counts one that the token cannot see', stopBackup(), lose('may not see', 999), runs('103 999'), answering({ vmidFree: async () => false })],
])('the check stopped-backup %s', (_name, changes, finds, ...given) =>
  expectFindings(stoppedBackupCheck, changes, finds, guest(101), guest(102), guest(120, { pool: 'web' }), ...given),
);
