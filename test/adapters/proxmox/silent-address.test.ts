import { type AddressInfo, createServer, type Socket } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { ProxmoxClient } from '../../../adapters/proxmox/client.ts';
import { apiReads } from '../../../src/core/pve/api-reads.ts';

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
