import { createSecureContext, type SecureContext, type TLSSocket } from 'node:tls';
import { buildConnector } from 'undici';
import { fail } from '../../src/core/failure.ts';

/** How we know that we talk to the right server. Neither field: the system's certificate authorities. */
export interface Trust {
  /** SHA-256 of the server's certificate, `AA:BB…` or plain hex; one of them must match. */
  readonly fingerprints?: readonly string[];
  /** PEM. With fingerprints as well, both must hold. Outlives the leaf certificate, which Proxmox renews two weeks before its end. */
  readonly ca?: string;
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

/** `aa:bb…`, `SHA256:aabb…` or hex → `AA:BB:…`; throws Failed bad-input for anything else. */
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

/** Milliseconds after which a server has to show its certificate again. */
const RESUMED_FOR = 600_000;

/**
 * Opens verified TLS connections. undici hands a request to the socket only after the callback, so a certificate
 * that does not match is refused before the token can be sent. A resumed handshake shows no certificate: only sessions
 * of a connection that was verified are offered, to the same address. Every error is a {@link NotConnected}.
 */
export function connectorFor(trust: Trust, timeoutMs: number): buildConnector.connector {
  const pins = (trust.fingerprints ?? []).map(readFingerprint);
  const pinned = pins.length > 0;
  const common = {
    allowH2: false,
    timeout: timeoutMs,
    maxCachedSessions: 0,
    // With a pin alone the chain and the name prove nothing more: the certificate itself is what we know.
    ...(pinned ? { rejectUnauthorized: trust.ca !== undefined, checkServerIdentity: () => undefined } : {}),
  };
  let secureContext: SecureContext | undefined;
  const sessions = new Map<string, { readonly session: Buffer; readonly until: number }>();
  return (options, callback) => {
    secureContext ??= createSecureContext({ ca: trust.ca ?? (pinned ? [] : undefined) });
    const address = `${options.hostname}:${options.port}`;
    if ((sessions.get(address)?.until ?? 0) < performance.now()) sessions.delete(address);
    const kept = sessions.get(address);
    buildConnector({ ...common, secureContext, session: kept?.session })(options, (error, opened) => {
      if (error) {
        sessions.delete(address);
        return callback(new NotConnected(error), null);
      }
      const socket = opened as TLSSocket;
      const resumed = kept && socket.isSessionReused() ? kept : undefined;
      const wrong = pinned && !resumed ? mismatch(pins, socket) : undefined;
      if (wrong) {
        socket.destroy();
        return callback(wrong, null);
      }
      const until = resumed?.until ?? performance.now() + RESUMED_FOR;
      socket.once('session', (session) => sessions.set(address, { session, until }));
      callback(null, socket);
    });
  };
}

function mismatch(pins: readonly string[], socket: TLSSocket): PinMismatch | undefined {
  const seen = socket.getPeerX509Certificate()?.fingerprint256 ?? 'no certificate';
  return pins.includes(seen) ? undefined : new PinMismatch(pins, seen);
}
