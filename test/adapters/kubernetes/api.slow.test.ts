import type { ServerResponse } from 'node:http';
import { expect, test } from 'vitest';
import { ClusterCertificates } from '../../../adapters/simulator/certificate.ts';
import { connected, openKubernetes } from '../../src/monitoring/systems/kubernetes/kubernetes-driver.ts';
import type { FakeKubernetes } from '../../support/fakes/kubernetes.ts';

test.each<[string, (path: string, response: ServerResponse, api: FakeKubernetes) => unknown, number]>([
  ['nothing', (_, response) => response.end(), 502],
  ['half an answer', (_, response) => response.end('{"metadata":{},"items":['), 502],
  ['another format', (_, response) => response.end('{"metadata":{},"items":[{"name":"k1"}]}'), 502],
  ['a second page that expired', (path, response) => path.includes('continue') && response.writeHead(410).end(), 410],
  ['pages without end', (_, response) => response.end('{"metadata":{"continue":"x"},"items":[]}'), 502],
  ['too much', (_, response) => response.end(Buffer.alloc(33 * 1024 * 1024)), 0],
  ['a redirect', (_, response, { url }) => response.writeHead(302, { location: `${url}/other` }).end(), 302],
  ['the token', (_, response, { token }) => response.writeHead(401).end(`{"message":"bad ${token}"}`), 401],
])('a server that answers with %s gives an error and no part of a list', async (_, instead, status) => {
  const api = await openKubernetes();
  api.instead = (path, response) => instead(path, response, api);
  expect(await connected(api).read('nodes')).toEqual({ status, error: expect.not.stringContaining(api.token) });
});

test('an answer that hangs halfway is given up', async () => {
  const api = await openKubernetes();
  api.instead = (_, response) => response.write('{');
  expect(await connected(api, { patience: 100 }).read('pods')).toEqual({ status: 0, error: 'no answer within 0.1 s' });
});

test('a server of another authority never gets the token', async () => {
  const api = await openKubernetes();
  for (const ca of [undefined, new ClusterCertificates([], []).authority])
    expect(await connected(api, { ca }).read('pods')).toEqual({
      status: 0,
      error: expect.stringContaining('certificate'),
    });
  expect(api.requests).toEqual([]);
});
