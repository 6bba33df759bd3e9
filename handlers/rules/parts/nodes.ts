import type { VisibleCluster } from '../../../src/core/cluster.ts';
import type { Defaults, NodeRule } from '../../../src/core/defaults.ts';
import type { NodeLogins, NodeReader } from '../../../src/core/nodes.ts';
import { fewAtOnce } from '../../../src/core/slices.ts';
import { attempt } from '../../parts/guests.ts';

/** Who can log in to the nodes, held against the house rules. Only the program on a node can tell. */

export interface NodeBreach {
  readonly rule: NodeRule;
  readonly says: string;
  /** Without names of people, for a channel. */
  readonly open: string;
}

export interface CheckedNode {
  readonly node: string;
  readonly breaches: readonly NodeBreach[];
  readonly logins: NodeLogins;
}

export interface NodeLook {
  readonly checked: readonly CheckedNode[];
  /** Which nodes could not be checked, and what that takes. */
  readonly gaps: readonly string[];
  /** The bot has no SSH access to any node, which many teams want so. */
  readonly blind?: true;
}

/** Each may need a new SSH connection. */
const AT_ONCE = 16;

export async function lookAtNodes({
  reader,
  nodes,
  defaults: { rules },
}: {
  readonly reader: VisibleCluster;
  readonly nodes: NodeReader;
  readonly defaults: Pick<Defaults, 'rules'>;
}): Promise<NodeLook> {
  if (!rules.rootLogin && !rules.sudo) return { checked: [], gaps: [] };
  const up = (await reader.nodes()).filter(({ online }) => online).map(({ name }) => name);
  if (!up.some((node) => nodes.has(node))) return { checked: [], gaps: [], blind: true };
  const looks = await fewAtOnce(
    up,
    async (node) => ({ node, answer: nodes.has(node) ? await attempt(() => nodes.logins(node)) : NO_ACCESS }),
    AT_ONCE,
  );
  const checked = looks.flatMap(({ node, answer }) =>
    'value' in answer
      ? [{ node, logins: answer.value, breaches: breachesOf(answer.value).filter(({ rule }) => rules[rule]) }]
      : [],
  );
  const silent = looks.flatMap(({ node, answer }) =>
    'failed' in answer ? [{ node, why: reasonOf(answer.failed) }] : [],
  );
  const gaps = [...Map.groupBy(silent, ({ why }) => why)].map(
    ([why, same]) => `Logins to ${same.map(({ node }) => node).join(', ')} were not checked: ${why}.`,
  );
  return { checked, gaps };
}

const NO_ACCESS = { failed: 'the bot has no SSH access' } as const;

/** Both an older program and one that may not do it name the action. */
const reasonOf = (failed: string): string =>
  failed.includes('node.logins')
    ? 'this needs the new bascule-node (bascule setup node --script), and node.logins in its verbs'
    : failed.replace(/\.$/, '');

function breachesOf({ nodes, outside, sudo }: NodeLogins): readonly NodeBreach[] {
  const shut = nodes.filter(({ login }) => login === 'no' || login === 'command').map(({ node }) => node);
  const root = (says: string): NodeBreach => ({ rule: 'rootLogin', says, open: says });
  return [
    ...(outside === 'key' || outside === 'password' ? [root(`root login from anywhere by ${outside}`)] : []),
    ...(shut.length > 0 ? [root(`NO root login from ${shut.join(', ')}`)] : []),
    ...(sudo.length > 0
      ? [
          {
            rule: 'sudo' as const,
            says: `sudo without a key: ${sudo.join(', ')}`,
            open: 'sudo is possible without a key',
          },
        ]
      : []),
  ];
}
