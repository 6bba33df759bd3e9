import { connect, isIP, type Socket } from 'node:net';
import { connect as connectTls, type TLSSocket } from 'node:tls';
import { type Address, type AskAddress, readAddress, type Visit } from '../../src/core/web.ts';

/** Asks a site or a port once. Of an answer only the status line is read: no redirect is followed, and no body is kept. */

type Answer = Awaited<ReturnType<AskAddress>>;
type Outcome = Pick<Visit, 'status' | 'failure'>;

/** Milliseconds from the look-up of the name to the status, however slowly that drips. */
const PATIENCE = 10_000;

const STATUS = /^HTTP\/1\.[01] ([1-5]\d\d)/;
const STATUS_LENGTH = 'HTTP/1.1 200'.length;

export function askAddress(text: string, patience = PATIENCE): Promise<Answer> {
  // The config has been checked.
  const address = readAddress(text)!;
  const { promise, resolve } = Promise.withResolvers<Answer>();
  const socket = open(address).unref();
  let shown: Pick<Answer, 'certificate' | 'untrusted'> = {};
  let head = '';
  const timer = setTimeout(() => end({ failure: 'silent' }), patience).unref();
  const end = (outcome: Outcome) => {
    clearTimeout(timer);
    socket.destroy();
    resolve({ address: address.shown, ...outcome, ...shown });
  };
  socket.on('error', (error) => end({ failure: failureOf(error) }));
  socket.on('close', () => end({ failure: 'closed' }));
  socket.once(address.protocol === 'https' ? 'secureConnect' : 'connect', () => {
    if (address.protocol === 'tcp') return end({});
    if (address.protocol === 'https') shown = certificateOf(socket as TLSSocket);
    socket.write(requestFor(address));
  });
  socket.on('data', (bytes: Buffer) => {
    head += bytes.toString('latin1', 0, STATUS_LENGTH);
    if (head.length < STATUS_LENGTH) return;
    const status = STATUS.exec(head)?.[1];
    end(status ? { status: Number(status) } : { failure: 'closed' });
  });
  return promise;
}

/** A certificate that is self-signed or has expired must be read all the same. No password is sent. */
function open({ protocol, host, port }: Address): Socket {
  if (protocol !== 'https') return connect({ host, port });
  return connectTls({ host, port, servername: isIP(host) ? undefined : host, rejectUnauthorized: false });
}

const requestFor = ({ path, shown }: Address): string =>
  `GET ${path} HTTP/1.1\r\nHost: ${new URL(shown).host}\r\nUser-Agent: bascule\r\nConnection: close\r\n\r\n`;

function certificateOf(socket: TLSSocket): Pick<Answer, 'certificate' | 'untrusted'> {
  const { valid_from, valid_to } = socket.getPeerCertificate();
  const [starts, ends] = [valid_from, valid_to].map((time) => new Date(time).toJSON());
  return {
    ...(starts && ends ? { certificate: { starts, ends } } : {}),
    ...(socket.authorized ? {} : { untrusted: String(socket.authorizationError).slice(0, 60) }),
  };
}

function failureOf({ code = '', syscall }: NodeJS.ErrnoException): Outcome['failure'] {
  if (syscall === 'getaddrinfo') return 'unresolved';
  if (code === 'ECONNREFUSED') return 'refused';
  if (code === 'ETIMEDOUT') return 'silent';
  if (/^E(HOST|NET)(UNREACH|DOWN)$|^EADDRNOTAVAIL$/.test(code)) return 'unreachable';
  return /^ERR_(SSL|TLS)_|^EPROTO$/.test(code) ? 'handshake' : 'closed';
}
