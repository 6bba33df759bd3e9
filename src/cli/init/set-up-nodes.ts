import { existsSync, readFileSync } from 'node:fs';
import { checkNodeSetup } from '../../../adapters/ssh/doctor.ts';
import type { ClusterConfig } from '../../config/schema.ts';
import { systemClock } from '../../core/clock.ts';
import { Failed } from '../../core/failure.ts';
import { makeLog } from '../../core/log.ts';
import { withRemedy } from '../../core/site/doctor-finding.ts';
import { openClusterSsh } from '../connect-ssh.ts';
import { commandReadingBotFile, howToCall } from '../how-to-call.ts';
import { jumpDestination } from '../setup/root-login.ts';
import { hostKeyIn, type JumpHost } from './jump-hosts.ts';
import { explainInitError } from './proxmox-questions.ts';
import type { Prompter, RootScripts } from './types.ts';

/** This file gets the set-up script run on the nodes, takes the host keys that it prints, and tries the bot's login. */

export type Nodes = Readonly<
  Record<string, { readonly host: string; readonly port: number; readonly hostKeys: [string] }>
>;

interface NodesToSetUp {
  readonly cluster: string;
  readonly addresses: ReadonlyMap<string, string>;
  readonly entry: ClusterConfig;
  readonly jump: JumpHost | undefined;
  readonly key: string;
  readonly script: string;
  readonly scriptFile: string;
  readonly summary: string;
}

/** Resolves with the nodes on which the bot has logged in. Some are missing if the person has typed `skip`. */
export async function setUpNodes(prompter: Prompter, setup: NodesToSetUp, rootScripts?: RootScripts): Promise<Nodes> {
  const { addresses, jump, script } = setup;
  const offered = await rootScripts?.offer(prompter, {
    name: 'set-up-nodes',
    help: setup.summary,
    script,
    hosts: addresses,
    entry: ['clusters', setup.cluster],
    via: jump && jumpDestination(jump),
    canBeSkipped: true,
    verify: (printed) => findProblem(printed, setup),
  });
  if (!offered) prompter.say(setup.summary);
  let printed = offered?.printed ?? '';
  let isSkipped = offered?.answer === 'skip';
  if (!offered || offered.answer === 'no') ({ printed, isSkipped } = await askForHostKeys(prompter, setup, printed));
  const nodes = readHostKeys(printed, setup);
  if (!isSkipped) return nodes;
  const problems = await findLoginProblems(nodes, setup);
  return Object.fromEntries(Object.entries(nodes).filter(([node]) => !problems.some((one) => one.node === node)));
}

const WITH_SUDO_PASSWORD =
  ' These lines cannot ask for a sudo password. If you have one, copy the script to the node, and run it there with sudo sh.';

/** Each command prints one line, so people paste them one by one. A later line of a node replaces its earlier one. */
async function askForHostKeys(prompter: Prompter, setup: NodesToSetUp, printedBefore: string) {
  const { addresses, jump, scriptFile } = setup;
  const done = readHostKeys(printedBefore, setup);
  const open = [...addresses].filter(([node]) => !done[node]);
  const asked = open.length > 0 ? open : [...addresses];
  const { login = 'root', via = jump && jumpDestination(jump) } = setup.entry.admin ?? {};
  const jumpOption = via ? `-J ${via} ` : '';
  const shell = login === 'root' ? 'sh' : 'sudo sh';
  const lines = asked.map(
    ([, host]) => `  ${commandReadingBotFile(scriptFile, `ssh ${jumpOption}${login}@${host} ${shell}`)}`,
  );
  let printed = printedBefore;
  const answer = await prompter.text({
    name: 'ssh-host-keys',
    asks: `Paste the lines with SHA256, one for each node (${asked.map(([node]) => node).join(', ')}), or type skip`,
    help: `
Type these lines in another terminal, or run the script in your own way as root on each node.${login === 'root' ? '' : WITH_SUDO_PASSWORD}

${lines.join('\n')}`,
    check: async (typed, isFlag) => {
      if (isSkip(typed)) return undefined;
      printed += `\n${isFlag && existsSync(typed) ? readFileSync(typed, 'utf8') : typed}`;
      return findProblem(printed, setup);
    },
  });
  return { printed, isSkipped: isSkip(answer) };
}

const isSkip = (typed: string): boolean => typed.toLowerCase() === 'skip';

/**
 * Reads lines of the form `NODE … SHA256:…`. `HOST:PORT` stands between them where SSH has another address than
 * Proxmox.
 */
function readHostKeys(text: string, { addresses, entry }: NodesToSetUp): Nodes {
  const lines = text.split('\n').flatMap((line) => {
    const key = hostKeyIn(line);
    const firstWord = line.trim().split(/[\s.]/, 1)[0];
    const match = [...addresses].find(([name]) => name === firstWord);
    if (!key || !match) return [];
    const [node, address] = match;
    const [, host = address, port = entry.shell?.nodes[node]?.port ?? 22] =
      /\s([\w.-]+|\[[0-9a-f:]+\]):(\d{2,5})\s/i.exec(line) ?? [];
    const hostKeys: [string] = [key];
    return [[node, { host, port: Number(port), hostKeys }] as const];
  });
  return Object.fromEntries(lines);
}

/** Says in sentences what keeps the bot from working on all nodes, or resolves undefined if nothing does. */
async function findProblem(printed: string, setup: NodesToSetUp): Promise<string | undefined> {
  const { addresses, jump } = setup;
  const nodes = readHostKeys(printed, setup);
  const missing = [...addresses.keys()].filter((name) => !nodes[name]);
  if (missing.length === addresses.size) return 'There is no line such as "ovh1 256 SHA256:…" in this.';
  if (missing.length > 0) return `${missing.join(', ')}: no line yet. Run the script there too, and paste its line.`;
  const problems = await findLoginProblems(nodes, setup);
  const sentences = problems.map(({ says }) => says);
  if (!jump && problems.filter(({ isUnreachable }) => isUnreachable).length === addresses.size)
    sentences.push(
      `If only another host can reach them, press Ctrl-C, then type: ${howToCall('init --ssh --ssh-jump USER@HOST')}`,
    );
  return sentences.join('\n') || undefined;
}

interface LoginProblem {
  readonly node: string;
  readonly says: string;
  readonly isUnreachable?: boolean;
}

async function findLoginProblems(nodes: Nodes, { entry, jump, key }: NodesToSetUp): Promise<readonly LoginProblem[]> {
  const account = entry.shell?.user ?? 'bascule';
  const ssh = openClusterSsh({ user: account, nodes, key, agent: undefined, jump }, systemClock, makeLog('silent'));
  const problemsOf = async (node: string): Promise<readonly LoginProblem[]> => {
    try {
      const findings = await checkNodeSetup(node, ssh, { account, sudo: entry.house.ssh.sudo });
      return findings
        .filter(({ state }) => state === 'wrong')
        .map((finding) => ({
          node,
          says: `${finding.about}: ${withRemedy(finding)}`,
        }));
    } catch (error) {
      const isUnreachable = error instanceof Failed && error.failure.kind === 'unavailable';
      return [{ node, says: `${node}: ${explainInitError(error)}`, isUnreachable }];
    }
  };
  try {
    return (await Promise.all(Object.keys(nodes).map(problemsOf))).flat();
  } finally {
    await ssh.close();
  }
}
