import { expect, test } from 'vitest';
import { aNode, aPod, crashed, iso } from '../../../../support/fakes/kubernetes.ts';
import { looping, openKubernetes, watched } from './kubernetes-driver.ts';

const unplaced = (reason: string) => ({
  phase: 'Pending',
  conditions: [{ type: 'PodScheduled', status: 'False', reason }],
});

test('pods that ended, leave, are gated or restarted long ago, and a cordoned node, are no alert', async () => {
  const api = await openKubernetes();
  api.lists.nodes![2] = aNode('k3', 'Unknown', { unschedulable: true });
  api.lists.pods = [
    aPod('done', { ...looping, phase: 'Succeeded' }),
    aPod('leaves', looping, {}, { deletionTimestamp: iso(1) }),
    aPod('gated', unplaced('SchedulingGated')),
    aPod('old', { containerStatuses: crashed(40) }),
  ];
  const seen = watched(api);
  await seen.minutes(17);
  expect(seen.news).toEqual([]);
  expect(seen.report().state).toBe('OK, 3 nodes, 2 pods');
});

test.each([
  [3, []],
  [20, ['Kubernetes pods FAIL: shop/web', 'No Kubernetes pod of shop/web fails any more']],
])('pods of a Deployment that run at every look, but restart for %i minutes, give %j', async (minutes, titles) => {
  const api = await openKubernetes();
  const seen = watched(api);
  const owned = {
    labels: { 'pod-template-hash': '5d8f' },
    ownerReferences: [{ kind: 'ReplicaSet', name: 'web-5d8f' }],
  };
  for (let restarts = 0; restarts <= minutes; restarts += 1) {
    api.lists.pods = ['a', 'b', 'c'].map((id) =>
      aPod(`web-5d8f-${id}`, { containerStatuses: crashed(restarts) }, {}, owned),
    );
    await seen.minutes(1);
  }
  await seen.minutes(17);
  expect(seen.titles()).toEqual(titles);
});

const UNREADY = { conditions: [{ type: 'Ready', status: 'False' }] };
const ownedBy = (kind: string) => ({ ownerReferences: [{ kind, name: 'web' }] });
const webPod = (name: string, status = {}) => aPod(name, status, {}, ownedBy('StatefulSet'));

test('pods that run and are never ready are one alert, which is worse when none is, and outlasts their replacement', async () => {
  const api = await openKubernetes();
  api.lists.pods = [webPod('a', UNREADY), webPod('b')];
  const seen = watched(api);
  await seen.minutes(15);
  expect(seen.news).toEqual([]);
  await seen.minutes(1);
  api.lists.pods = [webPod('a', UNREADY), webPod('b', UNREADY)];
  await seen.minutes(1);
  api.lists.pods = [webPod('c', UNREADY)];
  await seen.minutes(3);
  api.lists.pods = [webPod('c')];
  await seen.minutes(1);
  expect(seen.news.map(({ severity, text, unseen }) => [severity, text.split('\n')[0], unseen])).toEqual([
    ['warning', 'Kubernetes pods NOT READY: shop/web', undefined],
    ['error', 'Kubernetes pods NOT READY: shop/web', undefined],
    ['info', 'No Kubernetes pod of shop/web fails any more', undefined],
  ]);
});

test('pods of jobs need not be ready, and a workload that is deleted is not called well', async () => {
  const api = await openKubernetes();
  const jobs = [aPod('job', UNREADY, {}, ownedBy('Job')), aPod('step', UNREADY, { restartPolicy: 'Never' })];
  api.lists.pods = [...jobs, aPod('db', UNREADY)];
  const seen = watched(api);
  await seen.minutes(16);
  api.lists.pods = jobs;
  await seen.minutes(1);
  expect(seen.news).toMatchObject([{ incident: 'kubernetes/pods/shop/db' }, { phase: 'ends', unseen: true }]);
});

test('a pod that does not start says why, and an odd name gets no line to paste', async () => {
  const api = await openKubernetes();
  api.lists.pods = [
    aPod('init', { phase: 'Pending', initContainerStatuses: crashed(0, 'ImagePullBackOff') }),
    aPod('crème brûlée', unplaced('Unschedulable'), { nodeName: undefined }),
  ];
  const seen = watched(api);
  await seen.minutes(16);
  expect(seen.news.map(({ text }) => text)).toEqual([
    expect.stringMatching(/ImagePullBackOff.*kubectl -n shop describe pod init$/s),
    'Kubernetes pods FAIL: shop/crème brûlée\n1 pod cannot start: Unschedulable.\nNext: read the events of the pod.',
  ]);
});
