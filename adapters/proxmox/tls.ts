import {
  checkServerIdentity,
  createSecureContext,
  type PeerCertificate,
  type SecureContext,
  type TLSSocket,
} from 'node:tls';
import type { buildConnector } from 'undici';
import { MINUTE, toMs } from '../../src/core/basics/time-units.ts';
import { fail } from '../../src/core/failure.ts';
import { siteConnector } from '../../src/core/network/connectors.ts';

/** How the right server is recognised. With neither field, the system's certificate authorities decide. */
export interface TlsTrust {
  /** Each is a SHA-256 of the server's certificate, as `AA:BB…` or plain hex. One of them must match. */
  readonly fingerprints?: readonly string[];
  /**
   * The authority is given as PEM. With fingerprints as well, both must hold. It outlives the leaf certificate, which
   * Proxmox renews two weeks before its end.
   */
  readonly ca?: string;
  /** The certificate at such an address is verified against its name instead, which is never looked up in DNS. */
  readonly certificateNames?: Readonly<Record<string, string>>;
  /** The connection goes through the proxy of the environment. The checks above hold inside its tunnel too. */
  readonly viaProxy?: boolean;
}

/** The request never left: nothing of it was written to any socket. */
export class NotConnected extends Error {
  readonly code: string;
  constructor(cause: Error) {
    super(cause.message, { cause });
    this.name = 'NotConnected';
    this.code = (cause as NodeJS.ErrnoException).code ?? cause.name;
  }
}

/** The server showed another certificate than the pinned ones; the connection was closed before any byte of ours. */
export class PinMismatch extends NotConnected {
  readonly expected: readonly string[];
  readonly seen: string;
  constructor(expected: readonly string[], seen: string) {
    super(new Error(`expected certificate ${expected.join(' or ')}, seen ${seen}`));
    this.name = 'PinMismatch';
    this.expected = expected;
    this.seen = seen;
  }
}

/** This turns `aa:bb…`, `SHA256:aabb…` or hex into `AA:BB:…`, and throws Failed (bad-input) for anything else. */
function readFingerprint(text: string): string {
  const hex = text
    .trim()
    .replace(/^sha-?256[:=\s]/i, '')
    .replaceAll(/[:\s]/g, '')
    .toUpperCase();
  if (!/^[0-9A-F]{64}$/.test(hex))
    fail('bad-input', {
      what: 'the certificate fingerprint cannot be used',
      why: `${JSON.stringify(text.slice(0, 100))} is not a SHA-256 fingerprint (32 bytes in hex)`,
      next: 'on the node: pvenode cert info --output-format yaml | grep fingerprint',
    });
  return hex.match(/../g)?.join(':') ?? hex;
}

/** Node calls this only for a certificate whose chain it has verified. */
export const nameCheck = (host: string, names: TlsTrust['certificateNames']) => ({
  checkServerIdentity: (_: string, shown: PeerCertificate) => checkServerIdentity(names?.[host] ?? host, shown),
});

/** After this time a server has to show its certificate again. */
const SESSION_LIFETIME_MS = toMs(10 * MINUTE);

/**
 * The connector opens verified TLS connections. undici hands a request to the socket only after the callback, so a
 * certificate that does not match is refused before the token can be sent. A resumed handshake shows no certificate:
 * only sessions of a connection that was verified are offered, to the same address. Every error is a {@link
 * NotConnected}.
 */
export function createTlsConnector(trust: TlsTrust, timeoutMs: number): buildConnector.connector {
  const pins = (trust.fingerprints ?? []).map(readFingerprint);
  const pinned = pins.length > 0;
  const common = { allowH2: false, timeout: timeoutMs, maxCachedSessions: 0 };
  if (pinned) {
    // With a pin alone the chain and the name prove nothing more: the certificate itself is what we know.
    Object.assign(common, { rejectUnauthorized: trust.ca !== undefined, checkServerIdentity: () => undefined });
  }
  let secureContext: SecureContext | undefined;
  const sessions = new Map<string, { readonly session: Buffer; readonly until: number }>();
  return (options, callback) => {
    // Without a context of our own the default CAs count, which those of the machine may join later.
    if (pinned || trust.ca !== undefined) secureContext ??= createSecureContext({ ca: trust.ca ?? [] });
    const address = `${options.hostname}:${options.port}`;
    if ((sessions.get(address)?.until ?? 0) < performance.now()) sessions.delete(address);
    const cached = sessions.get(address);
    const identity = nameCheck(options.hostname, trust.certificateNames);
    const connect = siteConnector({ ...identity, ...common, secureContext, session: cached?.session }, trust.viaProxy);
    connect(options, (error, opened) => {
      if (error) {
        sessions.delete(address);
        return callback(new NotConnected(error), null);
      }
      const socket = opened as TLSSocket;
      const resumed = cached && socket.isSessionReused() ? cached : undefined;
      const mismatch = pinned && !resumed ? checkPins(pins, socket) : undefined;
      if (mismatch) {
        socket.destroy();
        return callback(mismatch, null);
      }
      const until = resumed?.until ?? performance.now() + SESSION_LIFETIME_MS;
      socket.once('session', (session) => sessions.set(address, { session, until }));
      callback(null, socket);
    });
  };
}

function checkPins(pins: readonly string[], socket: TLSSocket): PinMismatch | undefined {
  const seen = socket.getPeerX509Certificate()?.fingerprint256 ?? 'no certificate';
  if (pins.includes(seen)) return undefined;
  return new PinMismatch(pins, seen);
}
