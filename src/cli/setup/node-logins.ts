import { describeParts, withoutProgram } from '../../../adapters/ssh/setup-summary.ts';
import { readConfig } from '../../config/read.ts';
import type { ClusterConfig, Config } from '../../config/schema.ts';
import type { AdminSetting } from '../../config/schema-admin.ts';
import { fail } from '../../core/failure.ts';
import { howToCall, howToPrintScript } from '../how-to-call.ts';
import type { OptionValues } from '../option-values.ts';
import { print } from '../print.ts';
import { namedOrOnlyCluster } from './cluster.ts';
import { type AdminLogin, AdminSession, jumpDestination, withLoginOptions } from './root-login.ts';

/** This file finds the nodes that a command names, and runs its script there through the login of the config. */

const NOTHING_CHANGED = 'Nothing was changed';

export type LoginsByNode = ReadonlyMap<string, AdminLogin>;

export interface ChosenNodes {
  readonly cluster: string;
  /** All nodes and copy hosts of the cluster. */
  readonly logins: LoginsByNode;
  readonly chosen: LoginsByNode;
}

export function adminLoginTo(
  { host, port }: Pick<AdminLogin, 'host' | 'port'>,
  { admin, shell }: Pick<ClusterConfig, 'admin' | 'shell'>,
  options: AdminSetting,
): AdminLogin {
  const { login = 'root', via = shell?.jump && jumpDestination(shell.jump) } = withLoginOptions(admin, options);
  return { user: login, host, port, via };
}

export function loginsToNodes(entry: ClusterConfig, options: AdminSetting): LoginsByNode {
  const hosts = Object.entries({ ...entry.shell?.nodes, ...entry.shell?.copyHosts });
  return new Map(hosts.map(([node, address]) => [node, adminLoginTo(address, entry, options)]));
}

export const nodeNamesIn = (words: readonly string[]): readonly string[] =>
  words.flatMap((word) => word.toLowerCase().split(/[\s,]+/)).filter((name) => name !== '');

/**
 * All names are checked before the first node is changed. The secrets of the config are not read, so the bot's key
 * cannot be used by mistake.
 */
export function chooseNodes(words: readonly string[], options: OptionValues): ChosenNodes {
  const names = nodeNamesIn(words);
  const config = readConfig(options.config, process.env, 'none');
  const named = options.cluster ?? onlyClusterWith(names, config);
  const { name: cluster, entry } = namedOrOnlyCluster(config, named, NOTHING_CHANGED);
  const { shell } = entry;
  if (!shell)
    return fail('bad-input', {
      what: NOTHING_CHANGED,
      why: `the config has no node account (shell:) for ${cluster}`,
      next: `${howToCall('init --ssh')} sets it up. For a node that the config does not name, print the script with --script`,
    });
  const logins = loginsToNodes(entry, options);
  const chosen = names.flatMap((name) => {
    const found = [...logins].filter(([node]) => node.toLowerCase() === name);
    if (found.length > 0) return found;
    if (name === 'all') return [...logins].filter(([node]) => node in shell.nodes);
    return fail('bad-input', {
      what: NOTHING_CHANGED,
      why: `the config names no node ${name} under shell:`,
      next: `name one of ${[...logins.keys()].join(', ')}`,
    });
  });
  return { cluster, logins, chosen: new Map(chosen) };
}

export function assertNodeIsNamed({ chosen, logins }: ChosenNodes): void {
  if (chosen.size > 0) return;
  const next = `name one or more of ${[...logins.keys()].join(', ')}`;
  fail('bad-input', { what: NOTHING_CHANGED, why: 'no node is named', next });
}

/** A node does not know the bot's name for its cluster, so the lines that it advises have no `--cluster`. */
function onlyClusterWith(names: readonly string[], { clusters }: Config): string | undefined {
  const found = Object.entries(clusters).filter(([, entry]) =>
    [...loginsToNodes(entry, {}).keys()].some((node) => names.includes(node.toLowerCase())),
  );
  return found.length === 1 ? found[0]?.[0] : undefined;
}

export function printHowToRead(script: string): void {
  const feedProgram = (command: string) => `${howToPrintScript('setup node --program')} | ${command}`;
  if (withoutProgram(script) !== script) print(describeParts(script, 'add --installer to this command', feedProgram));
}

/** The logins are those of one cluster, since they share a sudo password. */
export async function runOnEachNode(logins: LoginsByNode, script: string) {
  const session = new AdminSession();
  const failed: string[] = [];
  let isLoginRefused = false;
  for (const [node, login] of logins) {
    const { state } = await session.run(node, login, script, { say: print });
    if (state !== 'done') failed.push(node);
    isLoginRefused ||= state === 'no-login';
  }
  return { failed, isLoginRefused };
}

/** Resolves with the nodes where the script has failed, after saying what to do about them. */
export async function runOnNodes(cluster: string, logins: LoginsByNode, script: string): Promise<readonly string[]> {
  printHowToRead(script);
  const { failed, isLoginRefused } = await runOnEachNode(logins, script);
  if (failed.length > 0) print(`\nFAILED on ${failed.join(', ')}. Fix what stands above, then type the same again.`);
  if (isLoginRefused)
    print(
      `--login names another account, and --via a jump host. To save them: ${howToCall(`init --cluster ${cluster} --login USER`)}`,
    );
  return failed;
}
