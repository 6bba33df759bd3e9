import type { Clock } from '../../src/core/clock.ts';
import { fail } from '../../src/core/failure.ts';
import type { ChangedHostKey, NodeProgramTransport } from '../../src/core/node-program/nodes.ts';
import { DEFAULT_SSH_TIMINGS, PersistentSshConnection, type SshLog, type SshTimings, tunnelTo } from './connection.ts';
import type { SshCredentials, SshHost } from './login.ts';
import { NodeProgramClient } from './node-program-client.ts';
import { Timeouts } from './timeouts.ts';

export { FORCED_COMMAND } from './forced-command.ts';
export { NODE_PROGRAM_PATH } from './node-paths.ts';
export type { NodeProgramTransport };

export interface SshAccessOptions extends SshCredentials {
  /** The keys are the nodes' own names. */
  readonly nodes: Readonly<Record<string, SshHost>>;
  /** The jump host for all nodes. The same key or agent logs in there, as `jump.user`. */
  readonly jump?: SshHost & { readonly user: string };
  /** The node program's SHA-256 in hex. It is compared once per connection, before the first request. */
  readonly sha256?: string;
  readonly clock: Clock;
  /** It times the pause after a refused login, which is no timeout of the network. The default is `clock`. */
  readonly pauseClock?: Clock;
  readonly log: SshLog;
  readonly timings?: Partial<SshTimings>;
}

/** Connections are made when they are first needed. Throws Failed bad-input for options that cannot be right. */
export function openSsh(options: SshAccessOptions): NodeProgramTransport {
  assertValidOptions(options);
  const { clock, log, user, key, agent, jump, sha256 } = options;
  const timings = { ...DEFAULT_SSH_TIMINGS, ...options.timings };
  const alarms = new Timeouts(clock);
  let changedKeyListener = (_changed: ChangedHostKey): void => undefined;
  const common = {
    clock,
    pauseClock: options.pauseClock ?? clock,
    alarms,
    log,
    timings,
    onChangedKey: (changed: ChangedHostKey) => changedKeyListener(changed),
  };
  const jumpHost =
    jump &&
    new PersistentSshConnection({
      ...common,
      name: 'the jump host',
      host: jump,
      login: { user: jump.user, key, agent },
    });
  const nodes = new Map(
    Object.entries(options.nodes).map(([name, host]) => {
      const through = jumpHost && (() => jumpHost.openChannel(tunnelTo(host)));
      return [name, new NodeProgramClient({ ...common, name, host, login: { user, key, agent }, through, sha256 })];
    }),
  );
  const findNode = (name: string): NodeProgramClient => nodes.get(name) ?? failUnknownNode(name, [...nodes.keys()]);
  return {
    has: (name) => nodes.has(name),
    ask: async (name, request, limits, archive) => findNode(name).ask(request, limits, archive),
    pull: async function* (name, request, seconds) {
      yield* findNode(name).pull(request, seconds);
    },
    hello: async (name) => findNode(name).hello(),
    onChangedKey: (listener) => {
      changedKeyListener = listener;
    },
    close: async () => {
      await Promise.all([...nodes.values()].map((node) => node.close()));
      await jumpHost?.close();
      alarms.close();
    },
  };
}

function failUnknownNode(name: string, nodeNames: readonly string[]): never {
  let next = 'name the nodes under shell in the config';
  if (nodeNames.length > 0) next = `nodes that have one: ${nodeNames.join(', ')}`;
  return fail('not-found', {
    what: 'The node was not asked',
    why: `the bot has no node account on ${JSON.stringify(name.slice(0, 100))}`,
    next,
    sent: 'no',
  });
}

function assertValidOptions({ nodes, user, key, agent, jump, sha256 }: SshAccessOptions): void {
  for (const [name, host] of Object.entries(nodes)) assertValidHost(name, host);
  if (jump) assertValidHost('the jump host', jump);
  const accounts = [user];
  if (jump) accounts.push(jump.user);
  for (const name of accounts)
    if (!/^[a-z_][a-z0-9_-]{0,31}$/.test(name))
      failBadOptions(`${JSON.stringify(name)} is not a valid account name`, 'write it like bascule');
  if ((key === undefined) === (agent === undefined))
    failBadOptions('either a key or an agent is needed', 'give one of them');
  if (key !== undefined && !key.includes('PRIVATE KEY-----'))
    failBadOptions(
      'the key is not a private key',
      'give the text of the key file, for example ${file:/etc/bascule/id_ed25519}',
    );
  if (sha256 !== undefined && !/^[0-9a-f]{64}$/.test(sha256))
    failBadOptions('the expected sha256 is not valid', 'give 64 hex digits');
}

function assertValidHost(name: string, { host, port = 22, hostKeys }: SshHost): void {
  if (!/^[A-Za-z0-9][A-Za-z0-9.:_-]*$/.test(host))
    failBadOptions(`${name} has no usable address`, 'give a name or an address');
  if (!Number.isInteger(port) || port < 1 || port > 65_535)
    failBadOptions(`${name} has no usable port`, 'leave it out for 22');
  if (hostKeys.length === 0)
    failBadOptions(
      `no host key is pinned for ${name}`,
      'read it on its console: ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub',
    );
  for (const hostKey of hostKeys)
    if (!/^SHA256:[A-Za-z0-9+/]{43}$/.test(hostKey))
      failBadOptions(`a host key of ${name} is not a fingerprint`, 'write it as ssh-keygen -lf prints it: SHA256:…');
}

function failBadOptions(why: string, next: string): never {
  return fail('bad-input', { what: 'The node account (SSH) does not work', why, next, sent: 'no' });
}
