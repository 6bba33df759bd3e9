import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { freePort } from './postgres.ts';

/** Debian's HAProxy and PgBouncer, and a line that breaks, before a PostgreSQL of a test. They end with that test. */

const HAPROXY = '/usr/sbin/haproxy';
const PGBOUNCER = '/usr/sbin/pgbouncer';
export const hasHaproxy = existsSync(HAPROXY);
export const hasPgbouncer = existsSync(PGBOUNCER);

export interface DatabaseProxy {
  /** The URL of the database, with the port of the proxy. */
  readonly url: string;
  stop(): Promise<void>;
}

/** It cuts every connection that carries nothing for so many milliseconds. */
export async function startHaproxy(database: string, idleMs: number, port?: number): Promise<DatabaseProxy> {
  port ??= await freePort();
  const config = `listen postgres
  mode tcp
  bind 127.0.0.1:${port}
  timeout connect 10s
  timeout client ${idleMs}
  timeout server ${idleMs}
  server one ${new URL(database).host}
`;
  return startProgram(HAPROXY, ['-db', '-f'], database, port, () => config);
}

export async function startPgbouncer(database: string, settings: string): Promise<DatabaseProxy> {
  const port = await freePort();
  const { hostname, port: serverPort, username, password } = new URL(database);
  // It refuses to run as root.
  const account = process.getuid?.() === 0 ? ['-u', 'postgres'] : [];
  return startProgram(PGBOUNCER, ['-q', ...account], database, port, (folder) => {
    writeFileSync(join(folder, 'users'), `"${username}" "${password}"\n`);
    return `[databases]
* = host=${hostname} port=${serverPort}
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = ${port}
unix_socket_dir =
auth_type = plain
auth_file = ${join(folder, 'users')}
${settings}
`;
  });
}

/** What becomes of a line that breaks: it is closed, with all the others or alone, or it carries nothing more. */
export type LineFault = 'all are cut' | 'it is cut' | 'it falls silent';

/** Passes everything on until a client sends the statement that `breakAt` names. That resolves when it has happened. */
export async function startBreakingLine(database: string) {
  const url = new URL(database);
  const server = { host: url.hostname, port: Number(url.port) };
  const sockets = new Set<Socket>();
  const cutAll = () => {
    for (const socket of sockets) socket.destroy();
  };
  let due: { statement: string; fault: LineFault; happened(): void } | undefined;
  const line = createServer((client) => {
    const upstream = connect(server);
    for (const socket of [client, upstream]) {
      sockets.add(socket);
      // A socket that fails is closed as well.
      socket.on('error', () => undefined);
      socket.on('close', () => {
        sockets.delete(socket);
        client.destroy();
        upstream.destroy();
      });
    }
    upstream.pipe(client);
    let isSilent = false;
    client.on('data', (data) => {
      if (isSilent) return;
      if (!due || !data.includes(due.statement)) return void upstream.write(data);
      if (due.fault === 'all are cut') cutAll();
      if (due.fault === 'it is cut') client.destroy();
      isSilent = true;
      due.happened();
      due = undefined;
    });
  });
  await once(line.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => {
    line.close();
    cutAll();
  });
  url.port = String((line.address() as AddressInfo).port);
  return {
    url: url.href,
    breakAt: (statement: string, fault: LineFault) =>
      new Promise<void>((happened) => {
        due = { statement, fault, happened };
      }),
  };
}

async function startProgram(
  program: string,
  args: readonly string[],
  database: string,
  port: number,
  configIn: (folder: string) => string,
): Promise<DatabaseProxy> {
  const folder = mkdtempSync(join(tmpdir(), 'bascule-pg-proxy-'));
  chmodSync(folder, 0o755);
  writeFileSync(join(folder, 'config'), configIn(folder));
  const child = spawn(program, [...args, join(folder, 'config')], { stdio: ['ignore', 'ignore', 'inherit'] });
  const ended = once(child, 'exit');
  const stop = async () => {
    child.kill('SIGKILL');
    await ended;
    rmSync(folder, { recursive: true, force: true });
  };
  onTestFinished(stop);
  await expect.poll(() => listens(port)).toBe(true);
  const url = new URL(database);
  url.port = String(port);
  return { url: url.href, stop };
}

function listens(port: number): Promise<boolean> {
  const socket = connect(port, '127.0.0.1');
  return once(socket, 'connect')
    .then(
      () => true,
      () => false,
    )
    .finally(() => socket.destroy());
}
