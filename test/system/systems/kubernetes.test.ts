import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Agent, request } from 'undici';
import { expect, onTestFinished, test } from 'vitest';
import { connectKubernetes } from '../../../adapters/kubernetes/index.ts';
import { ClusterCertificates } from '../../../adapters/simulator/certificate.ts';
import { aNode, anAttachment, aPod, aVolume, crashed, iso } from '../../support/fakes/kubernetes.ts';

const isThere = ['etcd', 'kube-apiserver'].every((program) => spawnSync(program, ['--version']).status === 0);
if (!isThere) console.warn('Skipped: a real Kubernetes API needs etcd and kube-apiserver in PATH.');

const ADMIN = 'token-of-the-test-admin';
const RBAC = '/apis/rbac.authorization.k8s.io/v1';
const SHOP = '/api/v1/namespaces/shop';
const SLOWLY = { timeout: 120_000, interval: 500 };
/** The ClusterRole of the manual. */
const rules = [
  { apiGroups: [''], resources: ['nodes', 'pods', 'persistentvolumes'], verbs: ['list'] },
  { apiGroups: ['storage.k8s.io'], resources: ['volumeattachments'], verbs: ['list'] },
  { apiGroups: ['batch'], resources: ['cronjobs'], verbs: ['list'] },
  { apiGroups: ['k3s.cattle.io'], resources: ['etcdsnapshotfiles'], verbs: ['list'] },
];

async function freePort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  await once(server.close(), 'close');
  return port;
}

function started(program: string, cwd: string, flags: Record<string, unknown>) {
  const words = Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`);
  const child = spawn(program, words, { cwd, env: { PATH: process.env.PATH }, stdio: 'ignore' });
  const ended = once(child, 'exit');
  onTestFinished(async () => {
    child.kill('SIGKILL');
    await ended;
  });
  return child;
}

async function realServer() {
  const folder = mkdtempSync(join(tmpdir(), 'bascule-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const { authority: ca, node } = new ClusterCertificates(['localhost'], ['127.0.0.1']);
  for (const [name, text] of Object.entries({ ...node, tokens: `${ADMIN},admin,1,system:masters` }))
    writeFileSync(join(folder, name), text);
  const [port, clients, peers] = await Promise.all([freePort(), freePort(), freePort()]);
  const [url, store, peer] = [`https://127.0.0.1:${port}`, `http://127.0.0.1:${clients}`, `http://127.0.0.1:${peers}`];
  const etcd = started('etcd', folder, {
    'listen-client-urls': store,
    'advertise-client-urls': store,
    'listen-peer-urls': peer,
    'initial-advertise-peer-urls': peer,
    'initial-cluster': `default=${peer}`,
  });
  started('kube-apiserver', folder, {
    'etcd-servers': store,
    'bind-address': '127.0.0.1',
    'advertise-address': '127.0.0.1',
    'secure-port': port,
    'endpoint-reconciler-type': 'none',
    'tls-cert-file': 'cert',
    'tls-private-key-file': 'key',
    'token-auth-file': 'tokens',
    'authorization-mode': 'RBAC',
    'service-account-issuer': url,
    'service-account-key-file': 'cert',
    'service-account-signing-key-file': 'key',
    'disable-admission-plugins': 'ServiceAccount',
  });
  const dispatcher = new Agent({ connect: { ca } });
  onTestFinished(() => dispatcher.destroy());
  const send = async (path: string, object: object, method = 'POST') => {
    const headers = {
      authorization: `Bearer ${ADMIN}`,
      'content-type': `application/${method === 'PATCH' ? 'merge-patch+' : ''}json`,
    };
    const { statusCode, body } = await request(url + path, {
      dispatcher,
      method,
      headers,
      body: JSON.stringify(object),
    });
    const text = await body.text();
    expect(statusCode, text).toBeLessThan(300);
    return JSON.parse(text);
  };
  const connected = (token: string) => {
    const connection = connectKubernetes({ url, token, ca });
    onTestFinished(() => connection.close());
    return connection;
  };
  const admin = connected(ADMIN);
  await expect.poll(() => admin.read('health'), SLOWLY).toMatchObject({ data: { failing: [] } });
  return { etcd, send, connected };
}

test.skipIf(!isThere)(
  'a real API server is read with the least role, with one namespace, and without its etcd',
  async () => {
    const { etcd, send, connected } = await realServer();
    const put = async (path: string, object: { metadata: { name: string }; spec: object; status: object }) => {
      await send(path, object);
      await send(`${path}/${object.metadata.name}/status`, { status: object.status }, 'PATCH');
    };
    const account = async (name: string, bindings: string) => {
      await send(`${SHOP}/serviceaccounts`, { metadata: { name } });
      const subjects = [{ kind: 'ServiceAccount', name, namespace: 'shop' }];
      await send(`${RBAC}/${bindings}`, {
        metadata: { name },
        subjects,
        roleRef: { kind: 'ClusterRole', name: 'bascule' },
      });
      return connected((await send(`${SHOP}/serviceaccounts/${name}/token`, { spec: {} })).status.token);
    };
    await send('/api/v1/namespaces', { metadata: { name: 'shop' } });
    await send(`${RBAC}/clusterroles`, { metadata: { name: 'bascule' }, rules });
    const wide = await account('wide', 'clusterrolebindings');
    const narrow = await account('narrow', 'namespaces/shop/rolebindings');
    await put('/api/v1/nodes', aNode('k1', 'Unknown'));
    await put(`${SHOP}/pods`, aPod('web', { containerStatuses: crashed(9, 'CrashLoopBackOff') }));
    const gated = { nodeName: undefined, schedulingGates: [{ name: 'later' }] };
    // They fill the first page.
    for (let pod = 0; pod < 500; pod += 1) await send(`${SHOP}/pods`, aPod(`gated-${pod}`, {}, gated));
    await send('/api/v1/persistentvolumes', aVolume());
    await put('/apis/storage.k8s.io/v1/volumeattachments', anAttachment('k1'));
    expect(await wide.read('snapshots')).toEqual({ status: 200, data: {} });
    const template = { spec: aPod('job', {}, { restartPolicy: 'Never' }).spec };
    await put('/apis/batch/v1/namespaces/shop/cronjobs', {
      metadata: { name: 'etcd-backup' },
      spec: { schedule: '@daily', jobTemplate: { spec: { template } } },
      status: { lastSuccessfulTime: iso(1_700_000_000) },
    });

    const pods = { total: 1, notable: [{ name: 'shop/web', waits: 'CrashLoopBackOff', restarts: 9 }] };
    expect(await wide.read('pods')).toMatchObject({ data: pods });
    expect(await wide.read('nodes')).toMatchObject({ data: [{ name: 'k1', ready: 'Unknown', cordoned: false }] });
    expect(await wide.read('volumes')).toMatchObject({ data: [{ claim: 'shop/data', node: 'k1' }] });
    expect(await wide.read('snapshots')).toMatchObject({ data: { newest: 1_700_000_000 } });
    expect(await narrow.read('pods')).toMatchObject({ data: { ...pods, namespaces: ['shop'] } });
    expect(await narrow.read('nodes')).toMatchObject({ status: 403 });
    expect(await connected('a-token-that-was-deleted').read('pods')).toEqual({ status: 401, error: 'Unauthorized' });
    etcd.kill('SIGKILL');
    await expect
      .poll(() => wide.read('health'), SLOWLY)
      .toMatchObject({ data: { failing: expect.arrayContaining(['etcd']) } });
  },
);
