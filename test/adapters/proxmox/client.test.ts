import { createServer as createHttpsServer } from 'node:https';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { describe, expect, onTestFinished, test } from 'vitest';
import { ProxmoxClient } from '../../../adapters/proxmox/client.ts';
import { makeCertificate } from '../../../adapters/simulator/certificate.ts';
import { apiReads } from '../../../src/core/pve/api-reads.ts';
import { awaitedLater } from '../../support/awaited-later.ts';
import { failureOf } from '../../support/fakes/failures.ts';
import { connect, nobody, pinned, read, replay, token, write } from '../../support/fakes/proxmox-connection.ts';
import { json, refusal } from '../../support/fakes/proxmox-recordings.ts';

test('the token and clean forms are what is sent', async () => {
  const server = await replay(() => json({ data: null }));
  const client = connect([server], pinned(server));
  await client.send({ method: 'POST', path: '/nodes/ovh1/lxc', params: { a: true, b: false, c: 7, d: 'ä & =' } });
  await client.send({ method: 'DELETE', path: '/nodes/ovh1/lxc/103', params: { purge: 1 } });
  await client.get({ says: 'tasks', path: '/nodes/ovh1/tasks', query: { limit: 5 } });
  expect(server.heard.map(({ method, path, body }) => ({ method, path, body }))).toEqual([
    { method: 'POST', path: '/api2/json/nodes/ovh1/lxc', body: 'a=1&b=0&c=7&d=%C3%A4+%26+%3D' },
    { method: 'DELETE', path: '/api2/json/nodes/ovh1/lxc/103?purge=1', body: '' },
    { method: 'GET', path: '/api2/json/nodes/ovh1/tasks?limit=5', body: '' },
  ]);
  for (const { headers } of server.heard) {
    expect(headers['authorization']).toBe(`PVEAPIToken=${token}`);
    expect(headers).not.toHaveProperty('transfer-encoding');
  }
  expect(server.heard[0]!.headers['content-length']).toBe('28');
});

test('each write has a connection of its own, reads share theirs', async () => {
  const server = await replay(() => json({ data: null }));
  const client = connect([server], pinned(server));
  for (let count = 0; count < 9; count++) await client.get(read);
  const forReads = server.connections;
  expect(forReads).toBeLessThan(9);
  for (let count = 0; count < 9; count++) await client.send(write);
  expect(server.connections - forReads).toBe(9);
});

describe('fail-over', () => {
  test('reads and writes go on where somebody listens, and stay there', async () => {
    const [dead, server] = [await nobody(), await replay(() => json({ data: 'yes' }))];
    const client = connect([dead, server], pinned(server));
    expect((await client.send(write)).data).toBe('yes');
    expect((await client.get(read)).url).toBe(server.url);
    expect(client.urls).toEqual([server.url, dead.url]);
  });

  test('without anybody listening a write has certainly not been sent', async () => {
    const failure = await failureOf(connect([await nobody(), await nobody()], {}).send(write));
    expect(failure).toMatchObject({ kind: 'unavailable', sent: 'no' });
    expect(failure.why).toContain('connection refused');
  });

  test('a write that lost its answer is never sent elsewhere', async () => {
    const [first, second] = [await replay(() => 'cut'), await replay(() => json({ data: 'yes' }))];
    const client = connect([first, second], pinned(first, second));
    expect(await failureOf(client.send(write))).toMatchObject({ kind: 'in-doubt', sent: 'unknown' });
    expect(first.heard).toHaveLength(1);
    expect(second.heard).toHaveLength(0);
  });

  test('a read is asked again once when the connection is cut, then elsewhere', async () => {
    let cuts = 1;
    const server = await replay(() => (cuts-- > 0 ? 'cut' : json({ data: 'yes' })));
    expect((await connect([server], pinned(server)).get(read)).data).toBe('yes');
    expect(server.heard).toHaveLength(2);
    const [broken, good] = [await replay(() => 'cut'), await replay(() => json({ data: 'good' }))];
    expect((await connect([broken, good], pinned(broken, good)).get(read)).data).toBe('good');
    expect(broken.heard).toHaveLength(2);
  });

  test('an entry node whose own daemon is down is left for another', async () => {
    const [down, good] = [
      await replay(() => refusal(595, 'Connection refused', '')),
      await replay(() => json({ data: 'good' })),
    ];
    expect((await connect([down, good], pinned(down, good)).get(read)).data).toBe('good');
  });

  test('a node that cannot read the cluster file system begins nothing: reads and writes go elsewhere', async () => {
    const words = 'RPCEnvironment init request failed: Unable to load access control list: Connection refused';
    const [down, good] = [await replay(() => refusal(500, words, '')), await replay(() => json({ data: 'good' }))];
    expect((await connect([down, good], pinned(down, good)).get(read)).data).toBe('good');
    expect((await connect([down, good], pinned(down, good)).send(write)).data).toBe('good');
    const raw = await connect([down, good], pinned(down, good)).raw(read, new Set(), 5_000);
    expect(raw).toMatchObject({ url: good.url, answer: { status: 200 } });
    const alone = await failureOf(connect([down], pinned(down)).send(write));
    expect(alone).toMatchObject({ kind: 'unavailable', sent: 'refused', next: expect.stringContaining('pve-cluster') });
  });

  test('a dead node behind a healthy entry is not asked for twice', async () => {
    const [entry, other] = [await replay(() => refusal(595, 'No route to host', '')), await replay()];
    const question = connect([entry, other], pinned(entry, other)).get({ ...read, path: '/nodes/ovh3/status' });
    expect(await failureOf(question)).toMatchObject({ kind: 'unavailable', status: 595 });
    expect(other.heard).toHaveLength(0);
  });

  test('a refusal is an answer: nobody else is asked', async () => {
    const [first, second] = [await replay(() => refusal(403, 'Permission check failed')), await replay()];
    expect(await failureOf(connect([first, second], pinned(first, second)).get(read))).toMatchObject({ status: 403 });
    expect(second.heard).toHaveLength(0);
  });

  test('one wrong certificate does not stop the other addresses', async () => {
    const [wrong, good] = [await replay(), await replay(() => json({ data: 'good' }))];
    expect((await connect([wrong, good], pinned(good)).send(write)).data).toBe('good');
    expect(wrong.received).toBe('');
  });
});

test('a connection that we close ourselves fails what still waits', async () => {
  const server = await replay(() => 'hang');
  const client = connect([server], pinned(server));
  const question = awaitedLater(failureOf(client.get(read)));
  await expect.poll(() => server.heard.length).toBe(1);
  await client.close();
  expect(await question).toMatchObject({ kind: 'internal' });
  expect(client.closing.aborted).toBe(true);
});

test('a read after an error finds a fresh connection', async () => {
  let first = true;
  const server = await replay(() => {
    if (!first) return json({ data: 'yes' });
    first = false;
    return refusal(500, 'no');
  });
  const client = connect([server], pinned(server));
  await failureOf(client.get(read));
  expect((await client.get(read)).data).toBe('yes');
});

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
