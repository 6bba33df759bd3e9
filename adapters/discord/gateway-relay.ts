import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { WebSocket, WebSocketServer } from 'ws';
import { webSocketConnection } from '../../src/core/network/connectors.ts';

/**
 * discord.js opens its WebSocket itself and has no option for a proxy. So behind one it connects to this relay on
 * loopback, which passes messages and close codes on. The relay serves only paths that it has handed out.
 */
export interface GatewayRelay {
  /** Returns the address on loopback that leads to this one of Discord. Its own addresses stay as they are. */
  addressFor(gateway: string): string;
  close(): void;
}

const HANDSHAKE_TIMEOUT_MS = 20_000;
const FIRST_PAUSE_MS = 500;
const LONGEST_PAUSE_MS = 20_000;
const NORMAL_CLOSURE = 1000;
/** These stand for "no code was sent" and "the connection broke", and cannot be sent themselves. */
const UNSENDABLE_CODES = [1005, 1006];

export async function openGatewayRelay(onError: (error: Error) => void): Promise<GatewayRelay> {
  const gatewayByPath = new Map<string, string>();
  let failures = 0;
  const server = new WebSocketServer({ host: '127.0.0.1', port: 0 });
  await once(server, 'listening');
  const origin = `ws://127.0.0.1:${(server.address() as AddressInfo).port}`;

  function passOn(local: WebSocket, address: string): void {
    const remote = new WebSocket(address, {
      createConnection: webSocketConnection(address),
      handshakeTimeout: HANDSHAKE_TIMEOUT_MS,
      perMessageDeflate: false,
    });
    remote.on('error', (error) => {
      if (local.readyState === WebSocket.OPEN) onError(error);
    });
    let wasOpen = false;
    remote.on('open', () => {
      wasOpen = true;
      failures = 0;
      // discord.js says nothing before Discord's hello, so nothing is lost until here.
      local.on('message', (data, binary) => remote.send(data, { binary }));
    });
    remote.on('message', (data, binary) => local.send(data, { binary }));
    local.on('close', (code) => closeWith(remote, code));
    remote.on('close', (code) => {
      if (wasOpen) return closeWith(local, code);
      // discord.js would try twice a second, and a proxy may lock an account for that. After this code it begins at the
      // first address again, since the proxy may refuse only the one for resuming.
      const pauseMs = Math.min(FIRST_PAUSE_MS * 2 ** failures++, LONGEST_PAUSE_MS);
      setTimeout(() => local.close(NORMAL_CLOSURE), pauseMs).unref();
    });
  }

  server.on('connection', (local, request) => {
    local.on('error', () => local.terminate());
    const [path = '', query = ''] = (request.url ?? '').split('?');
    const gateway = gatewayByPath.get(path);
    if (gateway === undefined) local.terminate();
    else passOn(local, `${gateway}?${query.replaceAll('#', '')}`);
  });

  return {
    addressFor(gateway) {
      if (gateway.startsWith(`${origin}/`)) return gateway;
      const [path = `/${randomUUID()}`] = [...gatewayByPath].find(([, known]) => known === gateway) ?? [];
      gatewayByPath.set(path, gateway);
      return `${origin}${path}`;
    },
    close() {
      server.close();
      for (const local of server.clients) local.terminate();
    },
  };
}

function closeWith(socket: WebSocket, code: number): void {
  if (UNSENDABLE_CODES.includes(code)) socket.terminate();
  else socket.close(code);
}
