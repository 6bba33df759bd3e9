import { createServer as createHttpsServer } from 'node:https';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { ProxmoxClient } from '../../../adapters/proxmox/client.ts';
import { makeCertificate } from '../../../adapters/simulator/certificate.ts';
import { apiReads } from '../../../src/core/pve/api-reads.ts';
import { token } from '../../support/fakes/proxmox-connection.ts';

test('questions to an address that never answers do not wait for each other’s timeouts', async () => {
  const sockets: Socket[] = [];
  const server = createServer((socket) => sockets.push(socket));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const client = new ProxmoxClient({
    name: 'lab',
    urls: [`https://127.0.0.1:${(server.address() as AddressInfo).port}`],
    token: 'bascule@pve!watch=00000000-0000-0000-0000-000000000000',
    tls: {},
    timings: { connect: 600_000 },
  });
  const asked = Promise.allSettled([1, 2, 3].map(() => client.get(apiReads.version())));
  onTestFinished(async () => {
    for (const socket of sockets) socket.destroy();
    server.close();
    await client.close();
    await asked;
  });
  await expect.poll(() => sockets.length).toBe(3);
});

test('a late answer does not lead back to an address that was left meanwhile', async () => {
  const { key, cert, fingerprint } = makeCertificate(['localhost'], ['127.0.0.1']);
  const server = createHttpsServer({ key, cert }, (_, response) => {
    client.prefer(other);
    response.writeHead(200).end('{"data":1}');
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  const urls = [`https://127.0.0.1:${port}`, `https://localhost:${port}`];
  const client = new ProxmoxClient({ name: 'lab', urls, token, tls: { fingerprints: [fingerprint] } });
  const other = client.urls[1]!;
  onTestFinished(() => client.close().then(() => void server.close()));
  await client.get(apiReads.version());
  expect(client.urls[0]).toBe(other);
});
