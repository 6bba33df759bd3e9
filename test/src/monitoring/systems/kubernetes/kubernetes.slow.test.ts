import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import type { ServerResponse } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, onTestFinished, test } from 'vitest';
import { connectKubernetes, type KubernetesOptions } from '../../../../../adapters/kubernetes/index.ts';
import { ClusterCertificates } from '../../../../../adapters/simulator/certificate.ts';
import { kubernetesChecks } from '../../../../../src/cli/doctor/kubernetes.ts';
import { runDoctorChecks } from '../../../../../src/cli/doctor/run-and-print.ts';
import { finalNews, readRecording, replay } from '../../../../../src/cli/replay.ts';
import { readConfig } from '../../../../../src/config/read.ts';
import { systemsSchema } from '../../../../../src/config/schema-systems.ts';
import type { News } from '../../../../../src/core/alerts/news.ts';
import { kubernetesTopic } from '../../../../../src/core/systems/kubernetes.ts';
import {
  blankDetectorMemory,
  DEFAULT_MONITORING_LIMITS,
  detectNews,
  detectTimedNews,
  systemQuestionsToAsk,
} from '../../../../../src/monitoring/detectors/index.ts';
import { systemReports } from '../../../../../src/monitoring/systems/index.ts';
import { asRead } from '../../../../support/commands/fake-systems.ts';
import { openWorld } from '../../../../support/fakes/bot-world.ts';
import {
  aNode,
  anAttachment,
  aPod,
  aVolume,
  crashed,
  type FakeKubernetes,
  iso,
  PASSWORD,
  startKubernetes,
} from '../../../../support/fakes/kubernetes.ts';
import { startPostgres } from '../../../../support/fakes/postgres.ts';

const DAY = 86_400;
let api: FakeKubernetes;
beforeEach(async () => {
  api = await startKubernetes();
});
afterEach(() => api.close());

function connected(options: Partial<KubernetesOptions> = {}) {
  const connection = connectKubernetes({ ...api, ...options });
  onTestFinished(() => connection.close());
  return connection;
}

/** The adapter and the detectors, with a look each minute. */
function watched(start = Math.floor(Date.now() / 1000)) {
  const connection = connected();
  const memory = blankDetectorMemory('off');
  const limits = {
    ...DEFAULT_MONITORING_LIMITS,
    systems: { ...DEFAULT_MONITORING_LIMITS.systems, hasKubernetes: true },
  };
  const news: News[] = [];
  const timeline: object[] = [];
  let at = start;
  return {
    start,
    limits,
    news,
    timeline,
    sees: (endpoint: string, data: unknown) =>
      detectNews(memory, { cluster: 'off', via: 'ovh1', endpoint, at, status: 200, data }, limits),
    titles: () => news.map(({ text }) => text.split('\n')[0]),
    report: () =>
      systemReports(memory.parts)
        .map(asRead)
        .find(({ system }) => system === 'kubernetes')!,
    async minutes(many: number) {
      for (const end = at + many * 60; at < end; at += 60) {
        for (const { endpoint } of systemQuestionsToAsk(memory, at, limits).filter((ask) =>
          kubernetesTopic(ask.endpoint),
        )) {
          const answer = await connection.read(kubernetesTopic(endpoint)!);
          timeline.push({ at, endpoint, status: answer.status, body: { data: answer.data } });
          detectNews(memory, { cluster: 'off', via: endpoint, endpoint, at, ...answer }, limits);
        }
        news.push(...detectTimedNews(memory, at, limits).news.filter(({ kind }) => kind.startsWith('kubernetes')));
      }
    },
  };
}

const looping = { containerStatuses: crashed(9, 'CrashLoopBackOff') };
const unplaced = (reason: string) => ({
  phase: 'Pending',
  conditions: [{ type: 'PodScheduled', status: 'False', reason }],
});
const oneNamespace = (path: string, response: ServerResponse) =>
  !/readyz|namespaces\/shop/.test(path) && response.writeHead(403).end();

test('pods that ended, leave, are gated or restarted long ago, and a cordoned node, are no alert', async () => {
  api.lists.nodes![2] = aNode('k3', 'Unknown', { unschedulable: true });
  api.lists.pods = [
    aPod('done', { ...looping, phase: 'Succeeded' }),
    aPod('leaves', looping, {}, { deletionTimestamp: iso(1) }),
    aPod('gated', unplaced('SchedulingGated')),
    aPod('old', { containerStatuses: crashed(40) }),
  ];
  const seen = watched();
  await seen.minutes(17);
  expect(seen.news).toEqual([]);
  expect(seen.report().state).toBe('OK, 3 nodes, 2 pods');
});

test.each([
  [3, []],
  [20, ['Kubernetes pods FAIL: shop/web', 'No Kubernetes pod of shop/web fails any more']],
])('pods of a Deployment that run at every look, but restart for %i minutes, give %j', async (minutes, titles) => {
  const seen = watched();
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
  api.lists.pods = [webPod('a', UNREADY), webPod('b')];
  const seen = watched();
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
  const jobs = [aPod('job', UNREADY, {}, ownedBy('Job')), aPod('step', UNREADY, { restartPolicy: 'Never' })];
  api.lists.pods = [...jobs, aPod('db', UNREADY)];
  const seen = watched();
  await seen.minutes(16);
  api.lists.pods = jobs;
  await seen.minutes(1);
  expect(seen.news).toMatchObject([{ incident: 'kubernetes/pods/shop/db' }, { phase: 'ends', unseen: true }]);
});

test('a node that is ready but short of disk space is posted', async () => {
  const short = aNode('k1');
  short.status.conditions.push({ type: 'DiskPressure', status: 'True' }, { type: 'MemoryPressure', status: 'False' });
  api.lists.nodes![0] = short;
  const seen = watched();
  await seen.minutes(16);
  api.lists.nodes![0] = aNode('k1');
  await seen.minutes(1);
  expect(seen.titles()).toEqual(['Kubernetes node k1 LACKS disk space', 'Kubernetes node k1 lacks nothing any more']);
});

test('a pod that does not start says why, and an odd name gets no line to paste', async () => {
  api.lists.pods = [
    aPod('init', { phase: 'Pending', initContainerStatuses: crashed(0, 'ImagePullBackOff') }),
    aPod('crème brûlée', unplaced('Unschedulable'), { nodeName: undefined }),
  ];
  const seen = watched();
  await seen.minutes(16);
  expect(seen.news.map(({ text }) => text)).toEqual([
    expect.stringMatching(/ImagePullBackOff.*kubectl -n shop describe pod init$/s),
    'Kubernetes pods FAIL: shop/crème brûlée\n1 pod cannot start: Unschedulable.\nNext: read the events of the pod.',
  ]);
});

test('a node in a guest of a dead Proxmox node is left to that alert, and has time to start afterwards', async () => {
  api.lists.nodes![0] = aNode('k1', 'Unknown');
  const seen = watched();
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
  api.lists.nodes![0] = aNode('k1', 'Unknown');
  api.lists.pods = ['a', 'b', 'c'].map((name) => aPod(name, looping));
  const seen = watched();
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
    const volumes = [{ persistentVolumeClaim: { claimName: 'data' } }];
    api.lists.nodes![2] = aNode('k3', 'Unknown');
    api.lists.persistentvolumes = [aVolume(mode)];
    api.lists.volumeattachments = [anAttachment('k3')];
    api.lists.pods = [
      how === 'cannot end'
        ? aPod('db-0', {}, { volumes, nodeName: 'k3' }, { deletionTimestamp: iso(1) })
        : aPod('db', { phase: 'Pending' }, { volumes }),
    ];
    const seen = watched();
    await seen.minutes(13);
    expect(seen.news.map(({ severity }) => severity)).toEqual(severities);
    for (const { text } of seen.news) expect(text).toMatch(/STUCK on k3.*shop\/data.*Do not force/s);
  },
);

test('an API without etcd is one critical alert', async () => {
  api.instead = (_, response) => response.writeHead(500).end('[-]etcd failed: reason withheld\nreadyz check failed\n');
  const seen = watched();
  await seen.minutes(17);
  expect(seen.news).toMatchObject([{ severity: 'critical', incident: 'kubernetes/api' }]);
});

test('a certificate near its end and an old snapshot are posted; a failed snapshot and a defragmentation are none', async () => {
  const seen = watched(api.certificateEnds - 5 * DAY);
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

test('a token for one namespace monitors that one, and the rest is unknown', async () => {
  api.instead = oneNamespace;
  const seen = watched();
  await seen.minutes(17);
  expect(seen.news).toEqual([]);
  expect(seen.report()).toMatchObject({
    state: '1 pod OK, nodes unknown',
    unknown: ['Nodes, snapshots: the token has no right to read this'],
    lines: expect.arrayContaining(['Only pods in shop are monitored.']),
  });
});

test('an API that falls silent resolves nothing; taking it out of the config ends all', async () => {
  api.lists.pods = [aPod('web', looping)];
  const seen = watched();
  await seen.minutes(16);
  api.instead = (_, response) => response.writeHead(503).end();
  await seen.minutes(20);
  expect(seen.titles()).toEqual(['Kubernetes pods FAIL: shop/web', 'Kubernetes CANNOT be read']);
  seen.limits.systems.hasKubernetes = false;
  await seen.minutes(1);
  expect(seen.news.slice(2).map(({ phase }) => phase)).toEqual(['ends', 'ends']);
  expect(seen.report()).toBeUndefined();
});

test.each<[string, FakeKubernetes['instead'], number]>([
  ['nothing', (_, response) => response.end(), 502],
  ['half an answer', (_, response) => response.end('{"metadata":{},"items":['), 502],
  ['another format', (_, response) => response.end('{"metadata":{},"items":[{"name":"k1"}]}'), 502],
  ['a second page that expired', (path, response) => path.includes('continue') && response.writeHead(410).end(), 410],
  ['pages without end', (_, response) => response.end('{"metadata":{"continue":"x"},"items":[]}'), 502],
  ['too much', (_, response) => response.end(Buffer.alloc(33 * 1024 * 1024)), 0],
  ['a redirect', (_, response) => response.writeHead(302, { location: `${api.url}/other` }).end(), 302],
  ['the token', (_, response) => response.writeHead(401).end(`{"message":"bad ${api.token}"}`), 401],
])('a server that answers with %s gives an error and no part of a list', async (_, instead, status) => {
  api.instead = instead;
  expect(await connected().read('nodes')).toEqual({ status, error: expect.not.stringContaining(api.token) });
});

test('an answer that hangs halfway is given up', async () => {
  api.instead = (_, response) => response.write('{');
  expect(await connected({ patience: 100 }).read('pods')).toEqual({ status: 0, error: 'no answer within 0.1 s' });
});

test('a server of another authority never gets the token', async () => {
  for (const ca of [undefined, new ClusterCertificates([], []).authority])
    expect(await connected({ ca }).read('pods')).toEqual({ status: 0, error: expect.stringContaining('certificate') });
  expect(api.requests).toEqual([]);
});

test('the config refuses plain HTTP, a password in the address, and a missing address or token', () => {
  const { url, token } = api;
  const takes = (change: object) => systemsSchema.safeParse({ kubernetes: { url, token, ...change } }).success;
  const changes = [
    { url: url.replace('https', 'http') },
    { url: url.replace('//', '//a:b@') },
    { url: undefined },
    { token: undefined },
    { token: `${token}\nx` },
    { namespaces: ['../secrets'] },
  ];
  expect([{}, ...changes].filter(takes)).toEqual([{}]);
});

/** Read from a file, with its CA beside it. */
function configured(token = api.token) {
  const folder = mkdtempSync(join(tmpdir(), 'bascule-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, 'ca.pem'), api.ca);
  const off = {
    urls: [api.url],
    token: 'bascule@pve!watch=secret',
    systems: { kubernetes: { url: api.url, token, ca: 'ca.pem' } },
  };
  writeFileSync(join(folder, 'bascule.yaml'), JSON.stringify({ clusters: { off } }));
  return readConfig(join(folder, 'bascule.yaml'), {}).clusters.off!;
}

test('doctor warns of a narrow token, and fails a wrong one', async () => {
  const lines: string[] = [];
  const examined = (token?: string) =>
    runDoctorChecks(kubernetesChecks('off', configured(token)), (line) => lines.push(line));
  expect(await examined('a-token-that-was-deleted')).toBe(false);
  api.instead = oneNamespace;
  expect(await examined()).toBe(true);
  expect(lines.join('\n')).toMatch(/^FAIL.*new token.*\nok.*1 pod in shop.*\nWARN.*nodes cannot be read/);
});

test('the bot posts a crash loop once, also over a restart, resolves it, and keeps neither token nor password', async () => {
  const world = await openWorld({
    watch: true,
    automations: [],
    simulator: { speed: 1 },
    cluster: { systems: configured().systems },
  });
  onTestFinished(() => world.close());
  const minutes = async (many: number) => {
    for (let passed = 0; passed < many; passed += 2) {
      world.clock.passes(120_000);
      world.tasks.passes(120_000);
      world.simulator.haRound();
      await world.polls();
    }
  };
  await minutes(6);
  api.lists.pods = [aPod('web', looping)];
  await minutes(18);
  await world.vera.reads('Kubernetes pods FAIL: shop/web', 'OOMKilled');
  await world.restart();
  await minutes(2);
  expect(world.vera.sees().filter((text) => text.includes('pods FAIL'))).toHaveLength(1);
  await world.alice.says('system show kubernetes');
  await world.alice.reads('API certificate');
  const kept = JSON.stringify([await world.store.loadMonitoring('off'), world.logged, world.alice.sees()]);
  for (const secret of [api.token, PASSWORD]) expect(kept).not.toContain(secret);
  api.lists.pods = [aPod('web')];
  await minutes(4);
  await world.vera.reads('Resolved', 'shop/web');
  expect(api.requests.filter((line) => !line.startsWith('GET '))).toEqual([]);
});

test('with spread, the owner of the cluster reads its Kubernetes, and the leader shows it', async ({ skip }) => {
  const postgres = (await startPostgres()) ?? skip('there is no PostgreSQL');
  onTestFinished(() => postgres.stop());
  const world = await openWorld({
    watch: true,
    automations: [],
    store: { url: await postgres.fresh() },
    polls: 'always',
    config: { spread: true },
    cluster: { systems: configured().systems },
  });
  onTestFinished(() => world.close());
  const states = async () => {
    world.clock.passes(10_000);
    return (await world.bot.incidents.systems('off'))?.map(({ state }) => state);
  };
  await expect.poll(states, { timeout: 30_000, interval: 200 }).toContain('OK, 3 nodes, 1 pod');
});
