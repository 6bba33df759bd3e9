import { expect, test } from 'vitest';
import { finalNews, readRecording, replay } from '../../../../../src/cli/replay.ts';
import { aNode, anAttachment, aPod, aVolume, iso } from '../../../../support/fakes/kubernetes.ts';
import { looping, openKubernetes, watched } from './kubernetes-driver.ts';

test('a node that is ready but short of disk space is posted', async () => {
  const api = await openKubernetes();
  const short = aNode('k1');
  short.status.conditions.push({ type: 'DiskPressure', status: 'True' }, { type: 'MemoryPressure', status: 'False' });
  api.lists.nodes![0] = short;
  const seen = watched(api);
  await seen.minutes(16);
  api.lists.nodes![0] = aNode('k1');
  await seen.minutes(1);
  expect(seen.titles()).toEqual(['Kubernetes node k1 LACKS disk space', 'Kubernetes node k1 lacks nothing any more']);
});

test('a node in a guest of a dead Proxmox node is left to that alert, and has time to start afterwards', async () => {
  const api = await openKubernetes();
  api.lists.nodes![0] = aNode('k1', 'Unknown');
  const seen = watched(api);
  const hostIs = (online: number) =>
    seen.sees('/cluster/status', [
      { type: 'cluster', name: 'off', quorate: 1, nodes: 3 },
      ...[1, 1, online].map((is, n) => ({ type: 'node', name: `ovh${n + 1}`, online: is })),
    ]);
  seen.sees('/cluster/resources', [{ type: 'qemu', vmid: 201, name: 'k1', node: 'ovh3', status: 'running' }]);
  hostIs(0);
  await seen.minutes(20);
  hostIs(1);
  await seen.minutes(3);
  expect(seen.titles()).toEqual([]);
  await seen.minutes(3);
  expect(seen.titles()).toEqual(['Kubernetes node NOT READY: k1']);
});

test('a dead node is one alert that counts its pods, also in a replay, and one that is removed is not called ready', async () => {
  const api = await openKubernetes();
  api.lists.nodes![0] = aNode('k1', 'Unknown');
  api.lists.pods = ['a', 'b', 'c'].map((name) => aPod(name, looping));
  const seen = watched(api);
  await seen.minutes(14);
  expect(seen.news).toEqual([]);
  await seen.minutes(3);
  expect(seen.news[0]!.text).toContain('3 pods on it');
  api.lists.nodes!.shift();
  api.lists.pods = [];
  await seen.minutes(1);
  expect(seen.titles()).toEqual(['Kubernetes node NOT READY: k1', 'Kubernetes node k1 was removed']);
  const rows = finalNews(replay(readRecording(JSON.stringify({ timeline: seen.timeline }), 'kubernetes')));
  expect(rows.filter(({ kind }) => kind.startsWith('kubernetes')).map(({ text }) => text)).toEqual(
    seen.news.map(({ text }) => text),
  );
});

test.each([
  ['waits elsewhere', 'ReadWriteOnce', ['critical']],
  ['cannot end', 'ReadWriteOnce', ['critical']],
  ['waits elsewhere', 'ReadWriteMany', []],
])(
  'a pod that %s with a %s volume on a dead node gives %j, and no advice to force it',
  async (how, mode, severities) => {
    const api = await openKubernetes();
    const volumes = [{ persistentVolumeClaim: { claimName: 'data' } }];
    api.lists.nodes![2] = aNode('k3', 'Unknown');
    api.lists.persistentvolumes = [aVolume(mode)];
    api.lists.volumeattachments = [anAttachment('k3')];
    api.lists.pods = [
      how === 'cannot end'
        ? aPod('db-0', {}, { volumes, nodeName: 'k3' }, { deletionTimestamp: iso(1) })
        : aPod('db', { phase: 'Pending' }, { volumes }),
    ];
    const seen = watched(api);
    await seen.minutes(13);
    expect(seen.news.map(({ severity }) => severity)).toEqual(severities);
    for (const { text } of seen.news) expect(text).toMatch(/STUCK on k3.*shop\/data.*Do not force/s);
  },
);
