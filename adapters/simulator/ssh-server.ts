import type { Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import ssh2, { type Connection, type ServerChannel } from 'ssh2';
import { isRecord, parseJson } from '../../src/core/basics/json.ts';
import { MINUTE, toMs } from '../../src/core/basics/time-units.ts';
import { sshKeyFingerprint } from '../../src/core/people/ssh-key-fingerprint.ts';
import type { Faults, SshFault } from './cluster/faults.ts';
import { encodeAnswer, FAULT_EXIT_CODES, type FaultKind } from './node-program/answer.ts';
import { type ProgramAnswer, type SimulatedNodeProgram, splitRequestAndArchive } from './node-program/index.ts';
import { type PortOutage, SwitchablePort } from './switchable-port.ts';

/** One request that came in over SSH, for tests. */
export interface SeenSshCall {
  /** Epoch milliseconds. */
  readonly at: number;
  readonly node: string;
  /** What the client asked to run; the key's forced command is run instead. */
  readonly original: string;
  /** The request as it was sent; undefined when it was no JSON object. */
  readonly request?: { readonly verb?: string; readonly mode?: string; readonly id?: string; readonly args?: unknown };
  /** The exit code; missing when the request was never answered. */
  code?: number;
}

/** Where a node's sshd is, and what to pin. */
export interface SshAddress {
  readonly host: string;
  readonly port: number;
  /** `SHA256:…` as ssh-keygen prints it. */
  readonly hostKey: string;
}

/** A new ed25519 key in OpenSSH's form. ssh2 1.17 now and then makes one that it cannot read itself; it is made again. */
export function newSshKey(): { readonly private: string; readonly public: string } {
  for (;;) {
    const pair = ssh2.utils.generateKeyPairSync('ed25519');
    if (!(ssh2.utils.parseKey(pair.private) instanceof Error) && !(ssh2.utils.parseKey(pair.public) instanceof Error))
      return pair;
  }
}

/** OpenSSH 9.2 allows this many sessions by default, and refuses more with reason 2. */
const MAX_SESSIONS = 10;

/** These are the defaults of fail2ban. It counts a refused account, but not a key that is merely wrong. */
const BAN = { refusals: 5, withinMs: toMs(10 * MINUTE) };

/**
 * The sshd of one node: one account, one key, and behind it the forced command, whatever was asked for. Nothing but
 * `exec`: no shell, terminal, subsystem or forwarding. It goes dark and comes back on the same port.
 */
export class SshListener {
  readonly program: SimulatedNodeProgram;
  /** A test may switch it off, as an `AllowUsers` without the account does. Open connections stay. */
  allowsAccount = true;
  /** When it refused an account, in epoch milliseconds. */
  readonly refusedLogins: number[] = [];
  readonly #faults: Faults;
  readonly #seen: SeenSshCall[];
  readonly #user: string;
  readonly #authorized: ssh2.ParsedKey;
  readonly #port: SwitchablePort;
  #hostKey: string;
  #sessionsToRefuse = 0;

  constructor(parts: {
    program: SimulatedNodeProgram;
    faults: Faults;
    seen: SeenSshCall[];
    host: string;
    user: string;
    /** The public key that may log in, in OpenSSH's one-line form. */
    authorized: string;
  }) {
    this.program = parts.program;
    this.#faults = parts.faults;
    this.#seen = parts.seen;
    this.#user = parts.user;
    this.#authorized = parseKey(parts.authorized);
    this.#hostKey = newSshKey().private;
    this.#port = new SwitchablePort(parts.host, 0, (socket) => this.#accept(socket));
  }

  get address(): SshAddress {
    return { host: this.#port.host, port: this.#port.port, hostKey: simulatedKeyFingerprint(this.#hostKey) };
  }

  listen(): Promise<void> {
    return this.#port.listen();
  }

  goDark(how: PortOutage): Promise<void> {
    return this.#port.goDark(how);
  }

  comeBack(): Promise<void> {
    return this.#port.comeBack();
  }

  close(): Promise<void> {
    return this.#port.close();
  }

  /** Acts as if another machine had taken over: the host key is new, and every connection is lost. */
  changeHostKey(): void {
    this.#hostKey = newSshKey().private;
    this.#port.cut();
  }

  /** Drops every connection; the next one is served. */
  cut(): void {
    this.#port.cut();
  }

  /** Refuses the next `times` sessions, as sshd does when it has too many. */
  refuseSessions(times: number): void {
    this.#sessionsToRefuse = times;
  }

  /** ssh2 does not tell which socket a client has, and a fault may have to cut it. So each socket gets its own server. */
  #accept(socket: Socket): void {
    const server = new ssh2.Server({ hostKeys: [this.#hostKey] }, (client) => this.#connected(client, socket));
    server.injectSocket(socket);
  }

  #connected(client: Connection, socket: Socket): void {
    let openSessions = 0;
    let wasRefused = false;
    client.on('error', () => {}); // A client may disconnect at any time.
    client.on('authentication', (context) => {
      const isAllowed = this.allowsAccount && context.username === this.#user;
      if (!isAllowed && !wasRefused) this.#countRefusal();
      wasRefused ||= !isAllowed;
      const isAuthorized =
        isAllowed &&
        context.method === 'publickey' &&
        context.key.data.equals(this.#authorized.getPublicSSH()) &&
        (!context.signature ||
          (context.blob !== undefined &&
            this.#authorized.verify(context.blob, context.signature, context.hashAlgo) === true));
      if (isAuthorized) context.accept();
      else context.reject(['publickey']);
    });
    client.on('session', (accept, reject) => {
      if (this.#sessionsToRefuse > 0 || openSessions >= MAX_SESSIONS) {
        if (this.#sessionsToRefuse > 0) this.#sessionsToRefuse -= 1;
        return void reject();
      }
      openSessions += 1;
      const session = accept();
      session.on('close', () => {
        openSessions -= 1;
      });
      // Without listeners ssh2 refuses all other requests: pty, shell, subsystem, env, agent, forwarding.
      session.on('exec', (accepted, _rejected, info) => this.#exec(accepted(), info.command, socket));
    });
  }

  #countRefusal(): void {
    const { node, world } = this.program;
    const now = world.clock.now();
    this.refusedLogins.push(now);
    if (this.refusedLogins.filter((at) => now - at <= BAN.withinMs).length >= BAN.refusals)
      world.harms.note('ssh-ban', `${node} has refused so many logins that fail2ban would ban the client's address`);
  }

  #exec(channel: ServerChannel, original: string, socket: Socket): void {
    const chunks: Buffer[] = [];
    channel.on('error', () => {});
    channel.on('data', (chunk: Buffer) => chunks.push(chunk));
    channel.on('end', () => void this.#run(channel, original, Buffer.concat(chunks), () => socket.destroy()));
  }

  async #run(channel: ServerChannel, original: string, input: Buffer, cut: () => void): Promise<void> {
    if (!channel.writable) return; // the client is gone; the real program gets half a request and refuses it
    const { program } = this;
    const request = parseRequest(input);
    const { verb = '', mode = 'run' } = request ?? {};
    const seen: SeenSshCall = { at: program.world.clock.now(), node: program.node, original, request };
    this.#seen.push(seen);
    const fault = this.#faults.takeSsh(program.node, verb, mode);
    if (fault?.kind === 'drop') cut();
    if (fault?.kind === 'drop' || (fault?.kind === 'hang' && !fault.execute)) return;
    if (this.#faults.programStartMs > 0) await sleep(this.#faults.programStartMs);
    if (fault?.kind === 'delay') await sleep(fault.ms);
    const answer = await this.#answer(input, request?.id, fault);
    if (fault?.kind === 'lose-answer') cut();
    if (fault?.kind === 'hang' || fault?.kind === 'lose-answer') return;
    seen.code = answer.code;
    if (answer.stderr) channel.stderr.write(answer.stderr);
    if (answer.stdout) channel.write(answer.stdout);
    if (answer.archive) channel.write(answer.archive);
    channel.exit(answer.code);
    channel.end();
  }

  async #answer(
    input: Buffer,
    id: string | undefined,
    fault?: SshFault,
  ): Promise<ProgramAnswer & { readonly stderr?: string }> {
    const { helper } = this.program;
    if (fault?.kind === 'answer') return fault;
    if (fault?.kind === 'fail') {
      const code = FAULT_EXIT_CODES[fault.failure.kind as FaultKind] ?? FAULT_EXIT_CODES.internal;
      return { stdout: encodeAnswer({ v: 1, id, ok: false, error: fault.failure }), code };
    }
    // These messages are those of sudo 1.9.13.
    if (helper === 'missing')
      return { stdout: '', stderr: 'sudo: /usr/local/sbin/bascule-node: command not found\n', code: 1 };
    if (helper === 'no-sudo') return { stdout: '', stderr: 'sudo: a password is required\n', code: 1 };
    return this.program.answer(input);
  }
}

/** Returns the fingerprint of a public or private key, as `ssh-keygen -l` prints it. */
export function simulatedKeyFingerprint(key: string): string {
  return sshKeyFingerprint(parseKey(key).getPublicSSH());
}

function parseKey(key: string): ssh2.ParsedKey {
  const parsed = ssh2.utils.parseKey(key);
  if (parsed instanceof Error) throw parsed;
  return Array.isArray(parsed) ? parsed[0] : parsed;
}

function parseRequest(input: Buffer): SeenSshCall['request'] {
  const value = parseJson(splitRequestAndArchive(input).text.toString('utf8'));
  return isRecord(value) ? value : undefined; // The node program reports what is wrong with the request.
}
