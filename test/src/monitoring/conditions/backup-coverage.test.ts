import { expect, test } from 'vitest';
import { HOUR } from '../../../../src/core/basics/time-units.ts';
import { lastBackupTime } from '../../../../src/monitoring/detectors/backups/last-backups.ts';
import { nightlyJobOf, PolledCluster } from '../alert-state.ts';
import { PlainDetectorDriver } from '../detector-driver.ts';
import { NOW } from '../sample-resources.ts';

const DESTROYED_AT = NOW + HOUR;
const upid = `UPID:ovh1:00000001:00000001:${DESTROYED_AT.toString(16).toUpperCase()}:qmdestroy:201:root@pam:`;

test.each([
  ['does not inherit a backup', NOW, 'OK', undefined],
  ['keeps a backup of its own', DESTROYED_AT + 600, 'OK', DESTROYED_AT + 600],
  ['keeps its backup if the destroy has failed', NOW, 'VM is locked', NOW],
])('a guest that is rebuilt between two polls %s', (_name, ctime, status, expected) => {
  const cluster = new PolledCluster().lists([{}]).sees('/cluster/backup', [nightlyJobOf('201')]);
  cluster.waits(2 * HOUR);
  cluster.sees('/nodes/ovh1/storage/nas/content?content=backup', [
    { volid: `nas:backup/201/${ctime}`, vmid: 201, ctime },
  ]);
  cluster.sees('/cluster/tasks', [{ upid, status, endtime: DESTROYED_AT + 5 }]);
  expect(lastBackupTime(cluster.watch.memory, 201)).toBe(expected);
});

const taskOf = (type: string, start: number) => ({
  upid: `UPID:ovh1:00000001:00000001:${start.toString(16).toUpperCase()}:${type}:201:root@pam:`,
  status: 'OK',
  endtime: start + 5,
});

test.each([
  ['has its backup again after a restore', 'qmrestore', 600, 'web', NOW],
  ['inherits none that bears another name', 'qmrestore', 600, 'db', undefined],
  ['inherits none if it was created anew', 'qmcreate', 600, 'web', undefined],
  ['inherits none through a restore before that', 'qmrestore', -600, 'web', undefined],
])('the successor of a destroyed guest %s', (_name, type, later, notes, expected) => {
  const cluster = new PolledCluster().lists([{ name: 'web' }]).sees('/cluster/backup', [nightlyJobOf('201')]);
  cluster.waits(2 * HOUR);
  cluster.sees('/cluster/tasks', [taskOf('qmdestroy', DESTROYED_AT), taskOf(type, DESTROYED_AT + later)]);
  cluster.sees('/nodes/ovh1/storage/nas/content?content=backup', [
    { volid: `nas:backup/201/${NOW}`, vmid: 201, ctime: NOW, notes },
  ]);
  expect(lastBackupTime(cluster.watch.memory, 201)).toBe(expected);
});

test.each([
  ['keeps its backup, although its record has ended before it is listed again', [201], NOW],
  ['inherits none if it was not set aside', undefined, undefined],
])('a guest that was gone and is back %s', (_name, away, expected) => {
  const cluster = new PolledCluster(new PlainDetectorDriver())
    .lists([{}])
    .sees('/cluster/backup', [nightlyJobOf('201')]);
  cluster.sees('/nodes/ovh1/storage/nas/content?content=backup', [
    { volid: 'nas:backup/201/1', vmid: 201, ctime: NOW },
  ]);
  cluster.watch.memory.world.away = away;
  cluster.lists([], 3);
  cluster.watch.memory.world.away = undefined;
  cluster.lists([{}]);
  expect(lastBackupTime(cluster.watch.memory, 201)).toBe(expected);
});
