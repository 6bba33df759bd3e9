import { expect, test } from 'vitest';
import { noteStrayAlerts, settleStrayAlerts } from '../../../../src/monitoring/polling/stray-alerts.ts';
import { alertStateOf, PolledCluster } from '../alert-state.ts';
import { PlainDetectorDriver } from '../detector-driver.ts';

test.each([
  ['answers', 200, ['no longer seen after 60 min']],
  ['is silent', 0, []],
])('an alert that its detector has forgotten ends only after an hour of checks: the cluster %s', (_, status, ends) => {
  const problem = new PolledCluster().lists([{ status: 'io-error' }], 2).last('guest/201/halted');
  const watch = new PlainDetectorDriver();
  noteStrayAlerts(watch.memory, [{ state: 'open', news: [problem] }] as never);
  const cluster = new PolledCluster(watch);
  const said = Array.from({ length: 62 }, (_, minute) => {
    if (status === 200) cluster.lists([{}]);
    else cluster.waits(60);
    cluster.sees('/cluster/status', [{ type: 'node', name: 'ovh1', online: 1 }], status);
    const news = settleStrayAlerts(watch.memory, cluster.at, watch.limits);
    return news.map((one) => `${alertStateOf(one)} after ${minute} min`);
  });
  expect(said.flat()).toEqual(ends);
});
