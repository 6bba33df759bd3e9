import { expect, test } from 'vitest';
import { HUNG_READS_ENDPOINT } from '../../../../src/monitoring/conditions/hung-reads.ts';
import { NOW, PolledCluster } from '../alert-state.ts';

const upid = `UPID:ovh1:00000001:00000001:${NOW.toString(16).toUpperCase()}:vzdump::root@pam:`;
const BACKUP = { upid, node: 'ovh1', type: 'vzdump', id: '', user: 'root@pam', starttime: NOW };

// biome-ignore format: this is a table
test.each([
  ['a pool',                         'zfs',         [],                                                    'error'],
  ['a pool during a backup',         'zfs',         [BACKUP],                                              'warning'],
  ['a pool after a backup has ended', 'zfs',         [{ ...BACKUP, endtime: NOW + 1, status: 'OK' }],       'error'],
  ['a storage',                      'storage/nas', [],                                                    'warning'],
])('without SSH, %s that stays slow is posted after ten minutes, and is an error at last', (_, subject, tasks, afterAnHour) => {
  const cluster = new PolledCluster().lists([{}]);
  const read = { node: 'ovh1', subject, path: '', query: {}, since: cluster.at, workers: 0, isMeasured: true };
  const severities = [1, 11, 48, 370].map((minutes) => {
    cluster.waits(minutes * 60).sees('/cluster/tasks', tasks).sees(HUNG_READS_ENDPOINT, [{ ...read, at: cluster.at }]);
    return cluster.watch.news.findLast(({ text }) => text.includes('NOT ANSWER on'))?.severity;
  });
  expect(severities).toEqual([undefined, 'warning', afterAnHour, 'error']);
});
