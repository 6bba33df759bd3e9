import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import ssh2 from 'ssh2';
import { nodeVerbs } from '../../../adapters/ssh/agent/program.ts';
import { examineNode } from '../../../adapters/ssh/doctor.ts';
import { nodeSetup } from '../../../adapters/ssh/setup.ts';
import { publicKeyOf } from '../../../adapters/ssh/setup-text.ts';
import { connectClusters } from '../../app.ts';
import { readConfig } from '../../config/read.ts';
import type { ClusterConfig } from '../../config/schema.ts';
import { systemClock } from '../../core/clock.ts';
import { Failed, fail } from '../../core/failure.ts';
import { makeLog } from '../../core/log.ts';
import { sshOf } from '../connect-ssh.ts';
import { howToCall, withFile } from '../how-to-call.ts';
import { oneOf } from './changes.ts';
import type { Step, Talk } from './parts.ts';
import { wordsOf } from './proxmox.ts';
import { hostKeyIn, type JumpHost, jumpHost, peoplesWay } from './ssh-ways.ts';

/** `bascule init --ssh`: the account of the bot on the nodes, for what the API of Proxmox cannot do. */

const KEY = 'bascule_ed25519';
const SCRIPT = 'bascule-node.sh';

type Nodes = Readonly<Record<string, { readonly host: string; readonly port: number; readonly hostKeys: [string] }>>;

/** `isBehind`: somebody has named a jump host as an option. */
export const sshToNodes = (file: string, isBehind: boolean): Step => ({
  name: 'ssh',
  says: 'SSH access to the nodes',
  done: () => false,
  async run(talk, draft) {
    const { name, entry } = await oneOf(talk, file);
    const folder = dirname(file);
    const addresses = await addressesOf(file, name);
    const key = keyIn(join(folder, KEY));
    const jump = isBehind || !isNear(entry.urls, addresses) ? await jumpHost(talk, key) : entry.shell?.jump;
    const way = entry.house.ssh.jump ? undefined : await peoplesWay(talk, addresses);
    const account = entry.house.ssh.jump?.account ?? (way && JUMP_ACCOUNT);
    const script = join(folder, SCRIPT);
    writeFileSync(script, scriptFor(key, entry, account), { mode: 0o644 });
    const nodes = await knownNodes(talk, { addresses, entry, jump, key, script });
    const written = Object.entries(nodes).map(([node, host]) => [node, withoutUsualPort(host)]);
    draft.set(['clusters', name, 'shell'], {
      key: `\${file:${KEY}}`,
      nodes: Object.fromEntries(written),
      ...(jump && jump !== entry.shell?.jump ? { jump: withoutUsualPort(jump) } : {}),
    });
    if (way) draft.set(['clusters', name, 'house', 'ssh', 'jump'], way);
    draft.save();
    talk.say(`The bot can log in to ${Object.keys(nodes).join(', ')}.`);
    if (way) talk.say(`People log in to containers through ${way.node}: cards show them the whole line.`);
  },
});

const withoutUsualPort = <T extends { readonly port: number }>({ port, ...more }: T) =>
  port === 22 ? more : { ...more, port };

/** The default of `house.ssh.jump.account`. */
const JUMP_ACCOUNT = 'bascule-jump';

/** The bot reaches Proxmox at an address of a node, and not through a tunnel or a proxy. */
const isNear = (urls: readonly string[], addresses: ReadonlyMap<string, string>): boolean =>
  urls.some((url) => {
    const host = new URL(url).hostname.replace(/^\[|\]$/g, '');
    return [...addresses].some(([node, address]) => [node, address].includes(host) || host.startsWith(`${node}.`));
  });

interface Known {
  readonly addresses: ReadonlyMap<string, string>;
  readonly entry: ClusterConfig;
  readonly jump: JumpHost | undefined;
  readonly key: string;
  readonly script: string;
}

/** Has the script run on each node, and takes the host keys that it prints. */
async function knownNodes(talk: Talk, { addresses, entry, jump, key, script }: Known): Promise<Nodes> {
  const through = jump ? `-J ${jump.user}@${jump.host}${jump.port === 22 ? '' : `:${jump.port}`} ` : '';
  const lines = [...addresses.values()].map((host) => `  ${withFile(script, `ssh ${through}root@${host} sh`)}`);
  let nodes: Nodes = {};
  await talk.text({
    name: 'ssh-host-keys',
    asks: `Paste the lines with SHA256, one for each node (${[...addresses.keys()].join(', ')})`,
    help: `
The bot gets an account on each node that may run one program and nothing else. The script that makes it is
${SCRIPT}: read it, then type this here, or run it in your own way as root on each node. It prints the host key of the node.

${lines.join('\n')}`,
    check: async (typed, isFlag) => {
      const read = readHostKeys(isFlag && existsSync(typed) ? readFileSync(typed, 'utf8') : typed, addresses);
      if ('problem' in read) return read.problem;
      nodes = read.nodes;
      return refusals(nodes, { key, jump, entry });
    },
  });
  return nodes;
}

/** By name, as the cluster tells. */
async function addressesOf(file: string, name: string): Promise<ReadonlyMap<string, string>> {
  const config = readConfig(file);
  const one = { ...config, clusters: { [name]: config.clusters[name]! } };
  const [connection] = connectClusters(one, systemClock, makeLog('silent'));
  try {
    const { data, error } = await connection!.look('/cluster/status');
    const rows = (data ?? []) as { type?: string; name?: string; ip?: string }[];
    const nodes = rows.flatMap((row) =>
      row.type === 'node' && row.name ? [[row.name, row.ip ?? row.name] as const] : [],
    );
    if (nodes.length > 0) return new Map(nodes);
    return fail('unavailable', {
      what: 'Nothing was changed',
      why: `cluster ${name} did not name its nodes: ${error ?? 'an empty answer'}`,
      next: 'bascule doctor shows what is wrong',
    });
  } finally {
    await connection?.close();
  }
}

/** Made once: a second run must not lock the bot out of the nodes that have the first one. */
function keyIn(file: string): string {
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

function scriptFor(key: string, { house, shell }: ClusterConfig, jump: string | undefined): string {
  const { script } = nodeSetup({
    publicKey: publicKeyOf(key),
    ...(shell ? { account: shell.user } : {}),
    ...(jump === undefined ? {} : { jump }),
    vmids: ['100-999999999'],
    verbs: nodeVerbs(),
    sudo: house.ssh.sudo,
  });
  return `${script}
# How the bot knows this node again: the line to paste into bascule init.
echo "$(hostname) $(ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub)"
`;
}

/** `NODE … SHA256:…`, with `HOST:PORT` between them where SSH has another address than Proxmox. */
export function readHostKeys(
  text: string,
  addresses: ReadonlyMap<string, string>,
): { readonly nodes: Nodes } | { readonly problem: string } {
  const lines = text.split('\n').flatMap((line) => {
    const key = hostKeyIn(line);
    const node = [...addresses.keys()].find((name) => line.trim().split(/[\s.]/, 1)[0] === name);
    if (!key || !node) return [];
    const [, host = addresses.get(node)!, port = '22'] = /\s([\w.-]+|\[[0-9a-f:]+\]):(\d{2,5})\s/i.exec(line) ?? [];
    const hostKeys: [string] = [key];
    return [[node, { host, port: Number(port), hostKeys }] as const];
  });
  const nodes = Object.fromEntries(lines);
  const missing = [...addresses.keys()].filter((name) => !nodes[name]);
  if (lines.length === 0) return { problem: 'There is no line such as "ovh1 256 SHA256:…" in this.' };
  return missing.length === 0
    ? { nodes }
    : { problem: `${missing.join(', ')}: no line yet. Run the script there too, and paste all lines at once.` };
}

/** What keeps the bot from working on the nodes, in sentences; undefined when it can. */
async function refusals(
  nodes: Nodes,
  { entry: { house, shell }, jump, key }: Pick<Known, 'entry' | 'jump' | 'key'>,
): Promise<string | undefined> {
  const account = shell?.user ?? 'bascule';
  const opened = sshOf({ user: account, nodes, key, agent: undefined, jump }, systemClock, makeLog('silent'));
  const away: string[] = [];
  try {
    const found = await Promise.all(
      Object.keys(nodes).map(async (node) => {
        try {
          const findings = await examineNode(node, opened, { account, sudo: house.ssh.sudo });
          return findings
            .filter(({ state }) => state === 'wrong')
            .map(({ about, says, remedy }) => `${about}: ${says}. Next: ${remedy ?? 'run bascule doctor'}`);
        } catch (error) {
          const isAway = error instanceof Failed && error.failure.kind === 'unavailable';
          if (isAway) away.push(node);
          return [`${node}: ${wordsOf(error)}`];
        }
      }),
    );
    if (!jump && away.length === Object.keys(nodes).length)
      found.push([
        `If only another host can reach them, press Ctrl-C, then type: ${howToCall('init --ssh --ssh-jump USER@HOST')}`,
      ]);
    return found.flat().join('\n') || undefined;
  } finally {
    await opened.close();
  }
}
