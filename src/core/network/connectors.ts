import type { Socket } from 'node:net';
import { buildConnector } from 'undici';
import { isUnknownCaCode } from '../text/tls-problem.ts';
import { areMachineCasTrusted, trustMachineCas } from './machine-cas.ts';
import { openTunnel } from './proxy-client.ts';
import { findProxy, isSecureTarget, portOfTarget, withoutBrackets } from './proxy-settings.ts';

/** A connector is undici's function that opens a connection. These wrap one, which still checks the certificate. */

type Connector = buildConnector.connector;

function openWith(connect: Connector, options: buildConnector.Options): Promise<Socket> {
  return new Promise((resolve, reject) => {
    connect(options, (error, socket) => (error ? reject(error) : resolve(socket)));
  });
}

/** Goes through the proxy that the environment names for each target. TLS runs inside the tunnel, from end to end. */
function withProxy(connect: Connector): Connector {
  async function open(options: buildConnector.Options): Promise<Socket> {
    const proxy = findProxy(options);
    if (!proxy) return openWith(connect, options);
    const tunnel = await openTunnel(proxy, options);
    if (!isSecureTarget(options)) return tunnel;
    try {
      return await openWith(connect, { ...options, httpSocket: tunnel });
    } catch (error) {
      tunnel.destroy();
      throw error;
    }
  }
  return (options, callback) =>
    void open(options).then(
      (socket) => callback(null, socket),
      (error: Error) => callback(error, null),
    );
}

/** Loads the machine's CAs at the first certificate that Node does not know, and connects again. Most sites never do. */
function withMachineCas(connect: Connector): Connector {
  return (options, callback) => {
    if (areMachineCasTrusted()) return connect(options, callback);
    connect(options, (...result) => {
      const [error] = result;
      if (!error || !isUnknownCaCode((error as NodeJS.ErrnoException).code ?? '')) return callback(...result);
      try {
        trustMachineCas();
      } catch (unreadable) {
        return callback(unreadable as Error, null);
      }
      connect(options, callback);
    });
  };
}

/** Proxmox VE, Backup Server and Kubernetes are reached directly, unless `viaProxy` is set for them. */
export function siteConnector(options: buildConnector.BuildOptions, viaProxy = false): Connector {
  const connect = buildConnector({ allowH2: false, ...options });
  return withMachineCas(viaProxy ? withProxy(connect) : connect);
}

/** What is outside the site, such as the chat and GitHub, uses the HTTP proxy unless `NO_PROXY` names it. */
export const outsideConnector = (options: buildConnector.BuildOptions = {}): Connector => siteConnector(options, true);

/** Opens one connection to the host of an address, with TLS for https and wss. */
export function openConnection(connect: Connector, address: string): Promise<Socket> {
  const url = new URL(address);
  return openWith(connect, {
    protocol: isSecureTarget(url) ? 'https:' : 'http:',
    host: url.host,
    hostname: withoutBrackets(url.hostname),
    port: String(portOfTarget(url)),
  });
}

/** Returns the option `createConnection` for a WebSocket to this address. */
export function webSocketConnection(address: string) {
  return (_options: unknown, callback: (error: Error | null, socket: Socket) => void): undefined => {
    openConnection(outsideConnector(), address).then(
      (socket) => callback(null, socket),
      // Node's type wants a socket beside an error too, but does not look at it.
      (error: Error) => callback(error, undefined as never),
    );
  };
}
