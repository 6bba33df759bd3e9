import { expect, test } from 'vitest';
import { DAY } from '../../../../../src/core/basics/time-units.ts';
import { iso } from '../../../../support/fakes/kubernetes.ts';
import { openKubernetes, watched } from './kubernetes-driver.ts';

test('an API without etcd is one critical alert', async () => {
  const api = await openKubernetes();
  api.instead = (_, response) => response.writeHead(500).end('[-]etcd failed: reason withheld\nreadyz check failed\n');
  const seen = watched(api);
  await seen.minutes(17);
  expect(seen.news).toMatchObject([{ severity: 'critical', incident: 'kubernetes/api' }]);
});

test('a certificate near its end and an old snapshot are posted; a failed snapshot and a defragmentation are none', async () => {
  const api = await openKubernetes();
  const seen = watched(api, api.certificateEnds - 5 * DAY);
  const job = (name: string) => ({
    metadata: { name, namespace: 'ops' },
    status: { lastSuccessfulTime: iso(seen.start) },
  });
  // After ETCDSnapshotStatus in the source of k3s.
  api.lists.etcdsnapshotfiles = [
    { status: { creationTime: iso(seen.start - 3 * DAY), readyToUse: true } },
    { status: { creationTime: iso(seen.start), readyToUse: false } },
  ];
  api.lists.cronjobs = [job('etcd-defrag'), job('db-backup')];
  await seen.minutes(2);
  api.lists.cronjobs.push(job('etcd-backup'));
  await seen.minutes(1);
  expect(seen.titles()).toEqual([
    'Kubernetes certificate EXPIRES soon',
    'Kubernetes etcd snapshot TOO OLD',
    'Kubernetes has a new etcd snapshot',
  ]);
});
