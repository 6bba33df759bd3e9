import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import type { ServerResponse } from 'node:http';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { ClusterCertificates } from '../../../adapters/simulator/certificate.ts';

/** Objects made after the API of Kubernetes; test/system/systems/kubernetes.test.ts has a real server take and list them. */

export const iso = (at: number): string => new Date(at * 1000).toISOString().replace(/\.\d+/, '');

export const PASSWORD = 'password-of-the-shop';

export const aNode = (name: string, status = 'True', spec = {}) => ({
  metadata: { name },
  spec,
  status: { conditions: [{ type: 'Ready', status }] },
});

export const aPod = (name: string, status: object = {}, spec: object = {}, metadata: object = {}) => ({
  metadata: { name, namespace: 'shop', ...metadata },
  spec: {
    nodeName: 'k1',
    containers: [{ name: 'main', image: 'shop', env: [{ name: 'PASSWORD', value: PASSWORD }] }],
    ...spec,
  },
  status: { phase: 'Running', ...status },
});

export const crashed = (restartCount: number, reason?: string) => [
  {
    name: 'main',
    restartCount,
    state: reason ? { waiting: { reason } } : { running: {} },
    lastState: { terminated: { reason: 'OOMKilled', exitCode: 137, message: PASSWORD } },
  },
];

export const aVolume = (mode = 'ReadWriteOnce') => ({
  metadata: { name: 'pvc-7f3a' },
  spec: {
    accessModes: [mode],
    capacity: { storage: '1Gi' },
    csi: { driver: 'rbd.csi.ceph.com', volumeHandle: '7f3a' },
    claimRef: { namespace: 'shop', name: 'data' },
  },
});

export const anAttachment = (nodeName: string) => ({
  metadata: { name: 'csi-1' },
  spec: { attacher: 'rbd.csi.ceph.com', nodeName, source: { persistentVolumeName: 'pvc-7f3a' } },
  status: { attached: true },
});

export type FakeKubernetes = Awaited<ReturnType<typeof startKubernetes>>;

/** An API server on loopback, with pages of two. */
export async function startKubernetes() {
  const { authority, node } = new ClusterCertificates(['localhost'], ['127.0.0.1']);
  const token = `head.${Buffer.from('{"sub":"system:serviceaccount:shop:bascule"}').toString('base64url')}.signature`;
  const lists: Record<string, object[]> = {
    nodes: [aNode('k1'), aNode('k2'), aNode('k3')],
    pods: [aPod('web')],
    volumeattachments: [],
    persistentvolumes: [],
    cronjobs: [],
  };
  const state = {
    lists,
    requests: [] as string[],
    /** Returns something where it has taken the request. */
    instead: (_path: string, _response: ServerResponse): unknown => false,
  };
  const server = createServer(node, ({ url = '', method, headers }, response) => {
    state.requests.push(`${method} ${url}`);
    if (state.instead(url, response)) return;
    const { pathname, searchParams } = new URL(url, 'https://localhost');
    const list = lists[pathname.split('/').at(-1)!];
    const to = Number(searchParams.get('continue')) + 2;
    if (headers.authorization !== `Bearer ${token}`) response.writeHead(401).end('{"message":"Unauthorized"}');
    else if (pathname === '/readyz') response.end('[+]etcd ok\nreadyz check passed\n');
    else if (!list) response.writeHead(404).end('404 page not found');
    else
      response.end(
        JSON.stringify({ metadata: to < list.length ? { continue: `${to}` } : {}, items: list.slice(to - 2, to) }),
      );
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return Object.assign(state, {
    url: `https://127.0.0.1:${(server.address() as AddressInfo).port}`,
    token,
    ca: authority,
    /** Epoch seconds. */
    certificateEnds: Date.parse(new X509Certificate(node.cert).validTo) / 1000,
    close: () => server.close().closeAllConnections(),
  });
}
