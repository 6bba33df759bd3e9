import { writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test, vi } from 'vitest';
import { ClusterCertificates } from '../../../adapters/simulator/certificate.ts';
import { startProxy } from '../../support/fakes/proxy.ts';
import { PAGER_PASSWORD, PAGER_TOKEN } from '../../support/platforms/pager-services.ts';
import { openTempFolder } from '../../support/temp-folder.ts';
import { answering, send, startService } from './pagers/pager-calls.ts';

test('a login works as a header, as user and password in the address, and as a parameter', async () => {
  const ntfy = await startService('ntfy');
  const gotify = await startService('gotify');
  const fields = { topic: 'night', priority: '5' };
  const results = [
    await send({ url: ntfy.origin, fields }),
    await send({ url: ntfy.origin.replace('//', `//bot:${encodeURIComponent(PAGER_PASSWORD)}@`), fields }),
    await send({ url: `${ntfy.origin}?auth=${Buffer.from(`Bearer ${PAGER_TOKEN}`).toString('base64url')}`, fields }),
    await send({ url: `${gotify.origin}/message`, headers: { 'X-Gotify-Key': PAGER_TOKEN } }),
    await send({ url: `${gotify.origin}/message?token=wrong` }),
  ];
  expect(results.map(({ says }) => says)).toEqual([
    'it answered HTTP 403 "forbidden"',
    'it answered HTTP 200 "message W3KstzbOeeaG"',
    'it answered HTTP 200 "message W3KstzbOeeaG"',
    'it answered HTTP 200 "message 25"',
    'it answered HTTP 401 "Unauthorized: you need to provide a valid access token"',
  ]);
});

test('a service with a private CA needs ca:, and is reached through the proxy like the others', async () => {
  const { authority, node } = new ClusterCertificates(['localhost'], ['127.0.0.1']);
  const server = createServer(node, (_request, response) => response.end());
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { at } = openTempFolder();
  onTestFinished(() => void server.close());
  const ca = at('ca.pem');
  const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  expect((await send({ url })).says).toContain('so it needs ca:');
  expect((await send({ url, ca })).says).toContain('its CA cannot be read');
  writeFileSync(ca, authority);
  expect((await send({ url, ca })).says).toBe('it answered HTTP 200');

  const proxy = await startProxy();
  onTestFinished(async () => {
    vi.unstubAllEnvs();
    await proxy.close();
  });
  for (const [name, value] of Object.entries(proxy.env)) vi.stubEnv(name, value);
  const plain = await answering(() => ({ status: 200 }));
  expect([await send({ url, ca }), await send({ url: plain })]).toMatchObject([{ isTaken: true }, { isTaken: true }]);
  expect([proxy.countTo(url), proxy.countTo(plain)]).toEqual([1, 1]);
  proxy.refuses = () => true;
  expect((await send({ url: `${url}/marked`, ca })).says).toMatch(/^(?!.*marked).* refuses .*HTTP 403/);
});
