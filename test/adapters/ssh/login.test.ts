import { createServer, type Server, type Socket } from 'node:net';
import { join } from 'node:path';
import ssh2 from 'ssh2';
import { describe, expect, onTestFinished, test } from 'vitest';
import { awaitedLater } from '../../support/awaited-later.ts';
import { failureOf } from '../../support/fakes/failures.ts';
import { botKey, connectTo, probe, run, startNode } from '../../support/fakes/ssh-client.ts';
import { newKey, startSshServer } from '../../support/fakes/ssh-server.ts';
import { openTempFolder } from '../../support/temp-folder.ts';
import { notSent } from './failure-kinds.ts';

describe('a host key that is not the pinned one', () => {
  test('stops everything before anything of ours is shown, with both fingerprints', async () => {
    const server = await startNode();
    const pinned = `SHA256:${'A'.repeat(43)}`;
    const { shell, logged } = connectTo({ port: server.port, hostKey: pinned });
    const failure = await failureOf(shell.ask('ovh1', run()));
    expect(failure).toMatchObject(notSent);
    expect(failure.why).toContain(pinned);
    expect(failure.why).toContain(server.hostKey);
    expect(failure.next).toContain('ssh-keygen -lf');
    expect(logged.filter(({ level }) => level === 'error')).toHaveLength(1);
    expect([server.knocks, server.logins]).toEqual([1, 0]);
  });

  test('is noticed when the connection is made anew, and trusted again when the old key is back', async () => {
    const hostKey = newKey().private;
    const first = await startNode({ hostKey });
    const { port } = first;
    const { shell } = connectTo(first);
    await shell.ask('ovh1', run());
    await first.close();
    const stranger = await startNode({ port });
    const failure = await failureOf(shell.ask('ovh1', run()));
    expect(failure).toMatchObject(notSent);
    expect(failure.why).toContain(stranger.hostKey);
    expect(stranger.logins).toBe(0);
    await stranger.close();
    await startNode({ port, hostKey });
    expect(await shell.ask('ovh1', run({ n: 3 }))).toEqual({ n: 3 });
  });

  test('one of several pinned keys is enough', async () => {
    const server = await startNode();
    const hostKeys = [`SHA256:${'A'.repeat(43)}`, server.hostKey];
    const { shell } = connectTo(server, { nodes: { ovh1: { host: '127.0.0.1', port: server.port, hostKeys } } });
    expect(await shell.ask('ovh1', run({ n: 1 }))).toEqual({ n: 1 });
  });
});

describe('no SSH there', () => {
  async function listener(onSocket: (socket: Socket) => void): Promise<number> {
    const sockets = new Set<Socket>();
    const server: Server = createServer((socket) => {
      sockets.add(socket);
      socket.on('error', () => {});
      onSocket(socket);
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    onTestFinished(() => {
      for (const socket of sockets) socket.destroy();
      server.close();
    });
    return (server.address() as { port: number }).port;
  }
  const at = (port: number) => connectTo({ port, hostKey: `SHA256:${'A'.repeat(43)}` });

  test('a failed login also answers the requests that wait for a channel', async () => {
    let logins = 0;
    const port = await listener((socket) => {
      logins += 1;
      socket.destroy();
    });
    const { shell } = at(port);
    const failures = await Promise.all(Array.from({ length: 9 }, () => failureOf(shell.ask('ovh1', probe()))));
    for (const failure of failures) expect(failure).toMatchObject(notSent);
    expect(logins).toBe(1);
  });

  test('nothing listens', async () => {
    const server = await startSshServer({ authorized: botKey.public });
    await server.close();
    const failure = await failureOf(connectTo(server).shell.ask('ovh1', run()));
    expect(failure).toMatchObject(notSent);
    expect(failure.why).toContain('connection refused');
  });

  test('something silent is given up in time, once for all who wait', async () => {
    let knocks = 0;
    const { shell, clock } = at(
      await listener(() => {
        knocks += 1;
      }),
    );
    const failures = awaitedLater(
      Promise.all(['r1', 'r2', 'r3'].map((id) => failureOf(shell.ask('ovh1', run({}, id))))),
    );
    await expect.poll(() => knocks).toBe(1);
    clock.pass(10_000);
    for (const failure of await failures) expect(failure).toMatchObject(notSent);
    expect(knocks).toBe(1);
  });

  test('a web server', async () => {
    const { shell } = at(await listener((socket) => socket.end('HTTP/1.1 400 Bad Request\r\n\r\n')));
    expect(await failureOf(shell.ask('ovh1', run()))).toMatchObject(notSent);
  });

  test('garbage, and too much of it', async () => {
    const { shell } = at(await listener((socket) => socket.write(Buffer.alloc(1 << 20, 0xff))));
    const failure = failureOf(shell.ask('ovh1', run()));
    expect(await failure).toMatchObject(notSent);
  });

  test('giving up on close waits for nobody', async () => {
    let knocks = 0;
    const { shell } = at(
      await listener(() => {
        knocks += 1;
      }),
    );
    const failure = awaitedLater(failureOf(shell.ask('ovh1', run())));
    await expect.poll(() => knocks).toBe(1);
    await shell.close();
    expect(await failure).toMatchObject({ sent: 'no' });
  });
});

describe('an agent', () => {
  /** An agent on a socket that holds these keys. */
  async function agent(...keys: readonly string[]): Promise<string> {
    const { folder } = openTempFolder();
    const path = join(folder, 'agent');
    const parsed = keys.map((key) => ssh2.utils.parseKey(key) as ssh2.ParsedKey);
    const server = createServer((socket) => {
      const protocol = new ssh2.AgentProtocol(false);
      protocol.on('identities', (request) => protocol.getIdentitiesReply(request, [...parsed]));
      protocol.on('sign', (request, wanted, data, options) => {
        const key = parsed.find((one) => one.getPublicSSH().equals((wanted as ssh2.ParsedKey).getPublicSSH()));
        protocol.signReply(request, key!.sign(data, options.hash));
      });
      socket.pipe(protocol).pipe(socket);
      socket.on('error', () => {});
    });
    await new Promise<void>((resolve) => server.listen(path, resolve));
    onTestFinished(() => void server.close());
    return path;
  }

  test('signs for us, and the key never comes here', async () => {
    const server = await startNode();
    const { shell } = connectTo(server, { agent: await agent(newKey().private, botKey.private) });
    expect(await shell.ask('ovh1', run({ n: 1 }))).toEqual({ n: 1 });
  });

  test('that is not there is told as such', async () => {
    const server = await startNode();
    const failure = await failureOf(connectTo(server, { agent: '/nowhere/agent' }).shell.ask('ovh1', run()));
    expect(failure).toMatchObject({ sent: 'no' });
  });

  test('without the right key lets nobody in', async () => {
    const server = await startNode();
    const { shell } = connectTo(server, { agent: await agent(newKey().private) });
    expect(await failureOf(shell.ask('ovh1', run()))).toMatchObject({ kind: 'no-privilege', sent: 'no' });
  });
});

test('a key the node does not know is told as such, and that the reason is in its log', async () => {
  const server = await startNode({ authorized: newKey().public });
  const failure = await failureOf(connectTo(server).shell.ask('ovh1', run()));
  expect(failure).toMatchObject({ kind: 'no-privilege', sent: 'no' });
  expect(failure.next).toContain('journalctl');
});
