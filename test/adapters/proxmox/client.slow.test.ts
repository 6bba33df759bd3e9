import { type AddressInfo, createServer, type Socket } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { failureOf } from '../../support/fakes/failures.ts';
import { connect, IMPATIENT, pinned, read, replay, write } from '../../support/fakes/proxmox-connection.ts';
import { json } from '../../support/fakes/proxmox-recordings.ts';

/** These wait for real timeouts. */

test('a write that hangs is in doubt and not repeated', async () => {
  const server = await replay(() => 'hang');
  const client = connect([server], pinned(server), undefined, IMPATIENT);
  expect(await failureOf(client.send(write))).toMatchObject({ sent: 'unknown' });
  expect(server.heard).toHaveLength(1);
});

test('a read that hangs is asked elsewhere', async () => {
  const [stuck, good] = [await replay(() => 'hang'), await replay(() => json({ data: 'good' }))];
  expect((await connect([stuck, good], pinned(stuck, good), undefined, IMPATIENT).get(read)).data).toBe('good');
});

test('a server that accepts but never shakes hands has certainly not got a write', async () => {
  const server = createServer();
  const sockets: Socket[] = [];
  server.on('connection', (socket) => sockets.push(socket));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  onTestFinished(async () => {
    for (const socket of sockets) socket.destroy();
    await new Promise((resolve) => server.close(resolve));
  });
  const { port } = server.address() as AddressInfo;
  const client = connect([{ url: `https://127.0.0.1:${port}` }], {}, undefined, { ...IMPATIENT, connect: 800 });
  expect(await failureOf(client.send(write))).toMatchObject({ kind: 'unavailable', sent: 'no' });
});
