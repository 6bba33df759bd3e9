import { expect, test } from 'vitest';
import { HOUR } from '../../../../src/core/basics/time-units.ts';
import { lastBackupTime } from '../../../../src/monitoring/detectors/backups/last-backups.ts';
import { nightlyJobOf, PolledCluster } from '../alert-state.ts';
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
