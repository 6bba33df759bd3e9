import { createRequire } from 'node:module';
import { connect } from 'node:net';
import type { Duplex } from 'node:stream';
import type { Config, NodeSSH } from 'node-ssh';
import type { Client } from 'ssh2';
import type { Clock } from '../../src/core/clock.ts';
import { sshKeyFingerprint } from '../../src/core/people/ssh-key-fingerprint.ts';
import { explainLoginError, SshConnectionError } from './errors.ts';

/** A machine with sshd. */
export interface SshHost {
  readonly host: string;
  /** The default is 22. */
  readonly port?: number;
  /** The pinned fingerprints, as `ssh-keygen -lf` prints them. The host must show one of them. */
  readonly hostKeys: readonly string[];
}

/** The account, with a private key as text, or the socket of an agent that holds one. */
export interface SshCredentials {
  readonly user: string;
  readonly key?: string;
  readonly agent?: string;
}

export interface SshLoginOptions {
  readonly clock: Clock;
  /** How many milliseconds the login may take. */
  readonly timeoutMs: number;
  /** A silent connection gets a keepalive after this many milliseconds. Three without an answer end it. */
  readonly keepaliveMs: number;
  /** A stream through a jump host instead of a socket of our own. */
  readonly through?: Duplex;
  readonly signal?: AbortSignal;
  readonly onChangedKey?: (expected: readonly string[], seen: string) => void;
}

export interface LoggedInConnection {
  readonly ssh: NodeSSH;
  /** node-ssh's `connection`, which it forgets when the connection ends. Only this reports `close`. */
  readonly client: Client;
  /** False from the first error or the end of the stream, both of which come before `close`. */
  isAlive(): boolean;
  /** Ends it at once. ssh2's own `destroy` does nothing after `end`, so that a dead peer would hold it for ever. */
  drop(): void;
}

/** node-ssh is not imported, so that a bot without SSH spends no time or memory on it. */
export const loadNodeSsh = (): typeof import('node-ssh') => createRequire(import.meta.url)('node-ssh');

export const formatSshAddress = ({ host, port = 22 }: SshHost): string => (port === 22 ? host : `${host}:${port}`);

/**
 * Logs in, with the host key checked before anything of ours is shown. Throws {@link NoConnection}. The connection
 * has a listener for errors from its first moment: node-ssh takes its own away on `ready`, and an `error` without
 * listener would end the process. Callers need to listen only for `close`.
 */
export async function logInOverSsh(
  host: SshHost,
  login: SshCredentials,
  options: SshLoginOptions,
): Promise<LoggedInConnection> {
  const { NodeSSH } = loadNodeSsh();
  const where = formatSshAddress(host);
  let unexpectedKey: string | undefined;
  const hostVerifier = (key: Buffer): boolean => {
    const seen = sshKeyFingerprint(key);
    if (host.hostKeys.includes(seen)) return true;
    unexpectedKey = `${seen} (${keyType(key)})`;
    return false;
  };
  // Without noDelay each command takes 44 ms instead of 2 (Nagle and delayed acknowledgement; node-ssh 13.2).
  const stream = options.through ?? connect({ host: host.host, port: host.port ?? 22, noDelay: true });
  const ssh = new NodeSSH();
  const connecting = ssh.connect(connectConfig(stream, login, options, hostVerifier));
  // node-ssh makes the client before it first waits.
  const client = ssh.connection;
  let hasFailed = false;
  client?.on('error', () => {
    hasFailed = true;
  });
  // node-ssh adds a listener for each command that waits to start, and a slow node can keep many waiting.
  client?.setMaxListeners(0);
  client?.setNoDelay(true);

  const finished = new AbortController();
  const stopSignals = [finished.signal];
  if (options.signal) stopSignals.push(options.signal);
  const late = options.clock.wait(options.timeoutMs, AbortSignal.any(stopSignals)).then(() => 'late' as const);
  try {
    if ((await Promise.race([connecting, late])) === 'late') {
      connecting.catch(() => {}); // The timeout is reported instead.
      throw new SshConnectionError('unavailable', `${where}: no login in time`, 'check that sshd answers there');
    }
    if (!client) throw new SshConnectionError('unavailable', `${where}: the connection was lost`, 'try again');
    return { ssh, client, isAlive: () => !hasFailed && ssh.isConnected(), drop: () => stream.destroy() };
  } catch (error) {
    stream.on('error', () => {}); // The first error is reported below.
    stream.destroy();
    if (unexpectedKey !== undefined) {
      options.onChangedKey?.(host.hostKeys, unexpectedKey);
      throw changedKeyError(where, host.hostKeys, unexpectedKey);
    }
    if (error instanceof SshConnectionError) throw error;
    throw explainLoginError(error as Error, where, login.user);
  } finally {
    finished.abort();
  }
}

function connectConfig(
  stream: Duplex,
  login: SshCredentials,
  options: SshLoginOptions,
  hostVerifier: (key: Buffer) => boolean,
): Config {
  const common = {
    sock: stream as Config['sock'],
    username: login.user,
    hostVerifier,
    readyTimeout: 0, // We keep that time limit ourselves, on our own clock.
    keepaliveInterval: options.keepaliveMs,
    keepaliveCountMax: 3,
  };
  // Only the one method is tried: no password, and no asking what the server would accept.
  if (login.key === undefined) return { ...common, agent: login.agent, authHandler: ['agent'] };
  return { ...common, privateKey: login.key, authHandler: ['publickey'] };
}

function changedKeyError(where: string, expected: readonly string[], seen: string): SshConnectionError {
  return new SshConnectionError(
    'unavailable',
    `${where} has another host key than the config expects (${expected.join(' or ')}): ${seen}; nothing was sent`,
    'this may be an attack: run `ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub` on the console of that machine, and put the fingerprint into the config only if it is the same',
  );
}

/** The name at the beginning of a public key blob, such as `ssh-ed25519`. */
function keyType(key: Buffer): string {
  const name = key.length >= 4 ? key.subarray(4, 4 + Math.min(key.readUInt32BE(0), 40)).toString('latin1') : '';
  return /^[a-z0-9@.-]+$/.test(name) ? name : 'of unknown type';
}
