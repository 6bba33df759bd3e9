import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import ssh2 from 'ssh2';
import { nodeVerbs } from '../../../adapters/ssh/agent/program.ts';
import { checkNodeSetup } from '../../../adapters/ssh/doctor.ts';
import { type NodeSetupOptions, nodeSetup } from '../../../adapters/ssh/setup.ts';
import { publicKeyOf } from '../../../adapters/ssh/setup-text.ts';
import { connectClusters } from '../../app.ts';
import { readConfig } from '../../config/read.ts';
import type { ClusterConfig } from '../../config/schema.ts';
import { wantedScriptHashes } from '../../config/wanted-allowances.ts';
import { systemClock } from '../../core/clock.ts';
import { Failed, fail } from '../../core/failure.ts';
import { makeLog } from '../../core/log.ts';
import { ClusterStatusRow } from '../../core/pve/answers/cluster.ts';
import { allowVmsLine } from '../../core/vm-allowance.ts';
import { readableRows } from '../../monitoring/detectors/read-answers.ts';
import { openClusterSsh } from '../connect-ssh.ts';
import { commandReadingBotFile, howToCall } from '../how-to-call.ts';
import { jumpDestination } from '../setup/root-login.ts';
import { chooseConfiguredCluster } from './changes.ts';
import { askForJumpHost, askForPeopleJumpNode, hostKeyIn, type JumpHost } from './jump-hosts.ts';
import { explainInitError } from './proxmox.ts';
import type { InitStep, MeantCluster, Prompter } from './types.ts';

/** `bascule init --ssh` sets up the bot's account on the nodes, for what the API of Proxmox cannot do. */

const KEY_FILE = 'bascule_ed25519';
const SCRIPT_FILE = 'bascule-node.sh';

type Nodes = Readonly<Record<string, { readonly host: string; readonly port: number; readonly hostKeys: [string] }>>;

/** `isJumpHostNamed` says that `--ssh-jump` was given. `vms` are those of `--ssh-vms`. */
export const sshStep = (
  file: string,
  isJumpHostNamed: boolean,
  vms?: readonly string[],
  meant: MeantCluster = {},
): InitStep => ({
  name: 'ssh',
  heading: 'SSH access to the nodes',
  isDone: () => false,
  async run(prompter, draft) {
    const { name, entry } = await chooseConfiguredCluster(prompter, file, meant);
    const folder = dirname(file);
    const addresses = await readNodeAddresses(file, name);
    const key = readOrCreateKey(join(folder, KEY_FILE));
    let jump = entry.shell?.jump;
    if (isJumpHostNamed || !reachesNodesDirectly(entry.urls, addresses)) jump = await askForJumpHost(prompter, key);
    const peopleJump = entry.house.ssh.jump ? undefined : await askForPeopleJumpNode(prompter, addresses);
    const account = entry.house.ssh.jump?.account ?? (peopleJump && JUMP_ACCOUNT);
    const script = join(folder, SCRIPT_FILE);
    const scripts = wantedScriptHashes({ clusters: { [name]: entry } }, name);
    writeFileSync(script, scriptFor(key, entry, { jump: account, vms, scripts }), { mode: 0o644 });
    const nodes = await askForHostKeys(prompter, { addresses, entry, jump, key, script });
    const written = Object.entries(nodes).map(([node, host]) => [node, withoutUsualPort(host)]);
    const shell: Record<string, unknown> = { key: `\${file:${KEY_FILE}}`, nodes: Object.fromEntries(written) };
    if (jump && jump !== entry.shell?.jump) shell['jump'] = withoutUsualPort(jump);
    draft.set(['clusters', name, 'shell'], shell);
    if (peopleJump) draft.set(['clusters', name, 'house', 'ssh', 'jump'], peopleJump);
    draft.save();
    prompter.say(`The bot can log in to ${Object.keys(nodes).sort().join(', ')}.`);
    if (peopleJump)
      prompter.say(`People log in to containers through ${peopleJump.node}: cards show them the whole line.`);
    if (!vms)
      prompter.say(`To allow SSH access and files in VMs too, for each node: ${allowVmsLine('200-299', 'NODE')}`);
  },
});

const withoutUsualPort = <T extends { readonly port: number }>({ port, ...more }: T) =>
  port === 22 ? more : { ...more, port };

/** This is the default of `house.ssh.jump.account`. */
const JUMP_ACCOUNT = 'bascule-jump';

/** The bot reaches Proxmox at an address of a node, and not through a tunnel or a proxy. */
const reachesNodesDirectly = (urls: readonly string[], addresses: ReadonlyMap<string, string>): boolean =>
  urls.some((url) => {
    const host = new URL(url).hostname.replace(/^\[|\]$/g, '');
    return [...addresses].some(([node, address]) => [node, address].includes(host) || host.startsWith(`${node}.`));
  });

interface NodeSetup {
  readonly addresses: ReadonlyMap<string, string>;
  readonly entry: ClusterConfig;
  readonly jump: JumpHost | undefined;
  readonly key: string;
  readonly script: string;
}

/** Has the script run on each node, and takes the host keys that it prints. */
async function askForHostKeys(prompter: Prompter, { addresses, entry, jump, key, script }: NodeSetup): Promise<Nodes> {
  const jumpOption = jump ? `-J ${jumpDestination(jump)} ` : '';
  const lines = [...addresses.values()].map(
    (host) => `  ${commandReadingBotFile(script, `ssh ${jumpOption}root@${host} sh`)}`,
  );
  let nodes: Nodes = {};
  // Each command prints one line, so people paste them one by one. A later line of a node replaces its earlier one.
  let pastedSoFar = '';
  await prompter.text({
    name: 'ssh-host-keys',
    asks: `Paste the lines with SHA256, one for each node (${[...addresses.keys()].join(', ')})`,
    help: `
The bot gets an account on each node that may run one program and nothing else. ${SCRIPT_FILE} makes that account, one
line for sudo and a few for sshd; the rest of it is the program. docs/reference/rights.md says what the account can do.
A node needs sudo, which Proxmox does not install: apt-get install sudo
Type this here, or run the script in your own way as root on each node. It prints the host key of the node.

${lines.join('\n')}`,
    check: async (typed, isFlag) => {
      const text = isFlag && existsSync(typed) ? readFileSync(typed, 'utf8') : typed;
      pastedSoFar += `${text}\n`;
      const read = readHostKeys(pastedSoFar, addresses);
      if ('problem' in read) return read.problem;
      nodes = read.nodes;
      return describeLoginProblems(nodes, { key, jump, entry });
    },
  });
  return nodes;
}

/** Asks the cluster for the address of each node, by the node's name. */
async function readNodeAddresses(file: string, name: string): Promise<ReadonlyMap<string, string>> {
  const config = readConfig(file);
  const entry = config.clusters[name];
  if (!entry) throw new Error(`the config has no cluster ${name}`);
  const [connection] = connectClusters({ ...config, clusters: { [name]: entry } }, systemClock, makeLog('silent'));
  if (!connection) throw new Error(`there is no connection to cluster ${name}`);
  try {
    const { data, error } = await connection.observe('/cluster/status');
    const addresses = new Map<string, string>();
    for (const row of readableRows(ClusterStatusRow, data)) {
      if (row.type === 'node' && row.name) addresses.set(row.name, row.ip ?? row.name);
    }
    if (addresses.size > 0) return addresses;
    return fail('unavailable', {
      what: 'Nothing was changed',
      why: `cluster ${name} did not name its nodes: ${error ?? 'an empty answer'}`,
      next: 'bascule doctor shows what is wrong',
    });
  } finally {
    await connection.close();
  }
}

/** The key is made only once: a second run must not lock the bot out of the nodes that have the first key. */
function readOrCreateKey(file: string): string {
  if (!existsSync(file)) writeFileSync(file, newKey(), { mode: 0o600 });
  return readFileSync(file, 'utf8');
}

/** ssh2 1.17 writes some keys that it cannot read again. */
function newKey(): string {
  for (;;) {
    const { private: key } = ssh2.utils.generateKeyPairSync('ed25519', { comment: 'bascule' });
    if (!(ssh2.utils.parseKey(key) instanceof Error)) return key;
  }
}

function scriptFor(
  key: string,
  { house, shell }: ClusterConfig,
  allowed: Pick<NodeSetupOptions, 'jump' | 'vms' | 'scripts'>,
): string {
  const { script } = nodeSetup({
    publicKey: publicKeyOf(key),
    account: shell?.user,
    ...allowed,
    vmids: ['100-999999999'],
    verbs: nodeVerbs(),
    sudo: house.ssh.sudo,
  });
  return `${script}
# How the bot knows this node again: the line to paste into bascule init.
echo "$(hostname) $(ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub)"
`;
}

/**
 * Reads lines of the form `NODE … SHA256:…`. `HOST:PORT` stands between them where SSH has another address than
 * Proxmox.
 */
export function readHostKeys(
  text: string,
  addresses: ReadonlyMap<string, string>,
): { readonly nodes: Nodes } | { readonly problem: string } {
  const lines = text.split('\n').flatMap((line) => {
    const key = hostKeyIn(line);
    const firstWord = line.trim().split(/[\s.]/, 1)[0];
    const match = [...addresses].find(([name]) => name === firstWord);
    if (!key || !match) return [];
    const [node, address] = match;
    const [, host = address, port = '22'] = /\s([\w.-]+|\[[0-9a-f:]+\]):(\d{2,5})\s/i.exec(line) ?? [];
    const hostKeys: [string] = [key];
    return [[node, { host, port: Number(port), hostKeys }] as const];
  });
  const nodes = Object.fromEntries(lines);
  const missing = [...addresses.keys()].filter((name) => !nodes[name]);
  if (lines.length === 0) return { problem: 'There is no line such as "ovh1 256 SHA256:…" in this.' };
  if (missing.length === 0) return { nodes };
  return { problem: `${missing.join(', ')}: no line yet. Run the script there too, and paste its line.` };
}

/** Says in sentences what keeps the bot from working on the nodes, or resolves undefined if nothing does. */
async function describeLoginProblems(
  nodes: Nodes,
  { entry: { house, shell }, jump, key }: Pick<NodeSetup, 'entry' | 'jump' | 'key'>,
): Promise<string | undefined> {
  const account = shell?.user ?? 'bascule';
  const ssh = openClusterSsh({ user: account, nodes, key, agent: undefined, jump }, systemClock, makeLog('silent'));
  const unreachable: string[] = [];
  try {
    const found = await Promise.all(
      Object.keys(nodes).map(async (node) => {
        try {
          const findings = await checkNodeSetup(node, ssh, { account, sudo: house.ssh.sudo });
          return findings
            .filter(({ state }) => state === 'wrong')
            .map(({ about, says, remedy }) => `${about}: ${says}. Next: ${remedy ?? 'run bascule doctor'}`);
        } catch (error) {
          const isAway = error instanceof Failed && error.failure.kind === 'unavailable';
          if (isAway) unreachable.push(node);
          return [`${node}: ${explainInitError(error)}`];
        }
      }),
    );
    if (!jump && unreachable.length === Object.keys(nodes).length)
      found.push([
        `If only another host can reach them, press Ctrl-C, then type: ${howToCall('init --ssh --ssh-jump USER@HOST')}`,
      ]);
    return found.flat().join('\n') || undefined;
  } finally {
    await ssh.close();
  }
}
