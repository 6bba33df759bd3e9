import { connect, isIP, type Socket } from 'node:net';
import { checkServerIdentity, connect as connectTls, type TLSSocket } from 'node:tls';
import { toMs } from '../../src/core/basics/time-units.ts';
import { trustMachineCas } from '../../src/core/network/machine-cas.ts';
import {
  type ProbeAddress,
  parseWebAddress,
  type WebAddress,
  type WebVisit,
} from '../../src/core/systems/web-probes.ts';

/**
 * Checks a site or a port once. It reads only the status line of an answer, so it follows no redirect and keeps no
 * body. It uses a socket and not the HTTP client, because it also checks bare ports and reads certificates that are not
 * trusted.
 */

type Answer = Awaited<ReturnType<ProbeAddress>>;
type Outcome = Pick<WebVisit, 'status' | 'failure'>;

/** It covers everything from the look-up of the name to the status line, however slowly the bytes come. */
const TIMEOUT_MS = toMs(10);

const STATUS = /^HTTP\/1\.[01] ([1-5]\d\d)/;
const STATUS_LENGTH = 'HTTP/1.1 200'.length;

export function probeAddress(text: string, timeoutMs = TIMEOUT_MS): Promise<Answer> {
  const address = parseWebAddress(text);
  if (!address) throw new Error('the config let through an address that cannot be read');
  const { promise, resolve } = Promise.withResolvers<Answer>();
  const socket = open(address).unref();
  let tlsFacts: TlsFacts = {};
  let head = '';
  const timer = setTimeout(() => end({ failure: 'silent' }), timeoutMs).unref();
  const end = (outcome: Outcome) => {
    clearTimeout(timer);
    socket.destroy();
    resolve({ address: address.shown, ...outcome, ...tlsFacts });
  };
  socket.on('error', (error) => end({ failure: failureOf(error) }));
  socket.on('close', () => end({ failure: 'closed' }));
  socket.once(address.protocol === 'https' ? 'secureConnect' : 'connect', () => {
    if (address.protocol === 'tcp') return end({});
    if (address.protocol === 'https') tlsFacts = certificateOf(socket as TLSSocket, address.host);
    socket.write(requestFor(address));
  });
  socket.on('data', (bytes: Buffer) => {
    head += bytes.toString('latin1', 0, STATUS_LENGTH);
    if (head.length < STATUS_LENGTH) return;
    const status = STATUS.exec(head)?.[1];
    if (status) end({ status: Number(status) });
    else end({ failure: 'closed' });
  });
  return promise;
}

/** A certificate that is self-signed or has expired must be read all the same. No password is sent. */
function open({ protocol, host, port }: WebAddress): Socket {
  if (protocol !== 'https') return connect({ host, port });
  trustMachineCas();
  const servername = isIP(host) ? undefined : host;
  return connectTls({ host, port, servername, rejectUnauthorized: false });
}

const requestFor = ({ path, shown }: WebAddress): string =>
  `GET ${path} HTTP/1.1\r\nHost: ${new URL(shown).host}\r\nUser-Agent: bascule\r\nConnection: close\r\n\r\n`;

type TlsFacts = Pick<Answer, 'certificate' | 'untrusted' | 'otherName'>;

function certificateOf(socket: TLSSocket, host: string): TlsFacts {
  const served = socket.getPeerCertificate();
  const { valid_from, valid_to } = served;
  const [starts, ends] = [valid_from, valid_to].map((time) => new Date(time).toJSON());
  let facts: TlsFacts = {};
  if (starts && ends) facts = { certificate: { starts, ends } };
  // Node compares the name only where it trusts the issuer.
  if (facts.certificate && !isIP(host) && checkServerIdentity(host, served)) facts = { ...facts, otherName: true };
  if (!socket.authorized) facts = { ...facts, untrusted: String(socket.authorizationError).slice(0, 60) };
  return facts;
}

function failureOf({ code = '', syscall }: NodeJS.ErrnoException): Outcome['failure'] {
  if (syscall === 'getaddrinfo') return 'unresolved';
  if (code === 'ECONNREFUSED') return 'refused';
  if (code === 'ETIMEDOUT') return 'silent';
  if (/^E(HOST|NET)(UNREACH|DOWN)$|^EADDRNOTAVAIL$/.test(code)) return 'unreachable';
  if (/^ERR_(SSL|TLS)_|^EPROTO$/.test(code)) return 'handshake';
  return 'closed';
}
