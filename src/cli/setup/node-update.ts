import { nodeUpdateScript } from '../../../adapters/ssh/setup-upkeep.ts';
import type { Config } from '../../config/schema.ts';
import { fail } from '../../core/failure.ts';
import { howToCall } from '../how-to-call.ts';
import type { OptionValues } from '../option-values.ts';
import { namedOrOnlyCluster } from './cluster.ts';
import { type LoginsByNode, loginsToNodes, nodeNamesIn, runOnEachNode } from './node-logins.ts';

/** `bascule node update` and bin/upgrade replace the node program in all clusters. That is harmless where it is current. */

export interface NodesOfCluster {
  readonly cluster: string;
  readonly logins: LoginsByNode;
}

export interface NodesLeft {
  readonly cluster: string;
  readonly failed: readonly string[];
  readonly isLoginRefused: boolean;
}

/**
 * Without names, these are all nodes and copy hosts. A name that several clusters have means each of them. The list is
 * empty where the bot has no node account.
 */
export function nodesToUpdate(words: readonly string[], config: Config, options: OptionValues): NodesOfCluster[] {
  const what = 'Nothing was changed';
  const named = options.cluster === undefined ? undefined : namedOrOnlyCluster(config, options.cluster, what).name;
  const clusters = Object.entries(config.clusters)
    .filter(([cluster, { shell }]) => shell && (named ?? cluster) === cluster)
    .map(([cluster, entry]) => ({ cluster, logins: loginsToNodes(entry, options) }));
  const names = nodeNamesIn(words);
  const known = [...new Set(clusters.flatMap(({ logins }) => [...logins.keys()]))];
  const unknown = names.find((name) => name !== 'all' && !known.some((node) => node.toLowerCase() === name));
  if (unknown !== undefined && known.length > 0)
    fail('bad-input', {
      what,
      why: `the config names no node ${unknown} under shell:`,
      next: `name one of ${known.join(', ')}`,
    });
  const isChosen = (node: string) => names.length === 0 || names.includes('all') || names.includes(node.toLowerCase());
  return clusters
    .map(({ cluster, logins }) => ({ cluster, logins: new Map([...logins].filter(([node]) => isChosen(node))) }))
    .filter(({ logins }) => logins.size > 0);
}

/** It goes on after a node that fails, and resolves with those. */
export async function updateNodes(clusters: readonly NodesOfCluster[]): Promise<readonly NodesLeft[]> {
  const left: NodesLeft[] = [];
  for (const { cluster, logins } of clusters) {
    const outcome = await runOnEachNode(logins, nodeUpdateScript());
    if (outcome.failed.length > 0) left.push({ cluster, ...outcome });
  }
  return left;
}

export function describeNodesLeft(left: readonly NodesLeft[], { login, via }: OptionValues): string {
  const loginOptions = [...(login ? ['--login', login] : []), ...(via ? ['--via', via] : [])];
  const lines = left.map(({ cluster, failed }) => {
    const again = howToCall(['node update', ...failed, '--cluster', cluster, ...loginOptions].join(' '));
    return `FAILED on ${failed.join(', ')}. When it is up, or what stands above is fixed: ${again}`;
  });
  if (left.some(({ isLoginRefused }) => isLoginRefused))
    lines.push('If a login was refused, --login names another account, and --via a jump host.');
  return lines.join('\n');
}
