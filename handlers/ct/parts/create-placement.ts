import type { Node, OfferedTemplate, Storage, Template } from '../../../src/core/cluster.ts';
import type { PlanContext } from '../../../src/core/command.ts';
import { Failed, fail } from '../../../src/core/failure.ts';
import type { Guard } from '../../../src/core/plan.ts';
import { begun } from '../../../src/core/slices.ts';
import { knownNode, online, roomOn } from '../../parts/checks.ts';
import { emptiedNodes } from '../../parts/emptied-nodes.ts';
import { freeMemory } from '../../parts/fit/hardware.ts';
import { canBeMadeOn } from '../../parts/fit/made.ts';
import { type Refusal, reasons } from '../../parts/reasons.ts';
import { replicates, targetNode } from '../../parts/replication-targets.ts';
import type { CreateIntent } from './create-intent.ts';
import { chooseTemplate } from './create-template.ts';

/** Where a new container goes: node, template, storage, bridge and the node it is copied to. */

export interface Wish {
  readonly node?: string;
  readonly template?: string;
  readonly storage?: string;
  readonly disk?: number;
  readonly replicate?: boolean | string;
  /** Options that need SSH access to the node, for the refusal of a node without it. */
  readonly agentVerbs?: readonly string[];
}

export interface Place {
  readonly node: Node;
  readonly template: Template;
  /** It is downloaded first. */
  readonly download?: OfferedTemplate;
  readonly storage: Storage;
  /** GiB. */
  readonly disk: number;
  readonly bridge: string;
  readonly replicaOn?: string;
  readonly guards: readonly Guard[];
}

/** The node asked for; else the one planned before; else the one with most free memory where everything fits. */
export async function choosePlace(wish: Wish, context: PlanContext<CreateIntent>, what: string): Promise<Place> {
  const nodes = await context.reader.nodes();
  if (wish.node !== undefined) return placeOn(knownNode(nodes, wish.node, what), nodes, wish, true, context, what);
  const before = context.previous?.target.node;
  const rank = (node: Node) => (node.name === before ? Number.POSITIVE_INFINITY : freeMemory(node));
  const emptied = await emptiedNodes(context);
  const unwanted = nodes.flatMap(({ name, online }) => (online && emptied.get(name)) || []);
  const candidates = nodes
    .filter((node) => node.online && !emptied.has(node.name))
    .sort((a, b) => rank(b) - rank(a) || (a.name < b.name ? -1 : 1));
  let refusals: Refusal[] = [];
  // A node that has the template is ready sooner than one that has to download it.
  for (const mayDownload of [false, true]) {
    refusals = [...unwanted];
    for (const candidate of candidates) {
      try {
        return await placeOn(candidate, nodes, wish, mayDownload, context, what);
      } catch (error) {
        if (!(error instanceof Failed)) throw error;
        refusals.push({ node: candidate.name, why: error.failure.why });
      }
    }
  }
  return fail('conflict', {
    what,
    why: refusals.length > 0 ? `No node can take it:\n${reasons(refusals).join('\n')}` : 'No node is online',
    next: 'change what does not fit, for example template:, storage:, disk: or replicate:no',
  });
}

async function placeOn(
  node: Node,
  nodes: readonly Node[],
  wish: Wish,
  mayDownload: boolean,
  context: PlanContext<CreateIntent>,
  what: string,
): Promise<Place> {
  const { reader, defaults } = context;
  const up = online(node, nodes, what);
  withAgent(node, wish.agentVerbs ?? [], context, what);
  const { bridge } = defaults.ct;
  const given = { net0: `name=eth0,bridge=${bridge}` };
  const connects = begun(canBeMadeOn([node.name], { type: 'lxc', given, starts: false }, context.everything));
  const storages = await reader.storages(node.name);
  const wanted = wish.template ?? defaults.ct.template;
  const where = { node: node.name, storages };
  const { template, download, guard } = await chooseTemplate(wanted, where, mayDownload, context, what);
  const disk = wish.disk ?? defaults.ct.disk;
  const room = roomOn(storages, wish.storage ?? defaults.ct.storage, node.name, disk, what);
  const [obstacle] = (await connects).get(node.name)?.against ?? [];
  if (obstacle) {
    const next = obstacle.code.startsWith('right:') ? obstacle.next : undefined;
    fail(next ? 'no-privilege' : 'not-found', {
      what,
      why: obstacle.why,
      next: next ?? 'choose another node, or an admin corrects house.ct.bridge in the config',
    });
  }
  const replica = await chooseReplica(wish.replicate, { node, nodes, storages }, room.storage, context, what);
  return {
    node,
    template,
    ...(download ? { download } : {}),
    storage: room.storage,
    disk,
    bridge,
    ...(replica ? { replicaOn: replica.name } : {}),
    guards: [
      up,
      guard,
      ...room.guards,
      { code: `bridge:${node.name}/${bridge}`, says: `${node.name} has bridge ${bridge}` },
      ...(replica?.guards ?? []),
    ],
  };
}

function withAgent(node: Node, agentVerbs: readonly string[], context: PlanContext, what: string): void {
  if (agentVerbs.length === 0 || context.nodes.has(node.name)) return;
  fail('unavailable', {
    what,
    why: `${agentVerbs.join(', ')} ${agentVerbs.length === 1 ? 'needs' : 'need'} SSH access to ${node.name}, which the bot does not have`,
    next: `choose another node, leave ${agentVerbs.length === 1 ? 'it' : 'them'} out, or give the bot access: bascule setup node prints how`,
  });
}

interface Source {
  readonly node: Node;
  readonly nodes: readonly Node[];
  readonly storages: readonly Storage[];
}

/** Which node gets the copies; undefined for none. */
async function chooseReplica(
  wish: boolean | string | undefined,
  source: Source,
  storage: Storage,
  { reader, defaults }: PlanContext,
  what: string,
): Promise<{ readonly name: string; readonly guards: readonly Guard[] } | undefined> {
  const { node, nodes, storages } = source;
  const configured = defaults.ct.replicateTo;
  if (wish === false || (wish === undefined && configured.length === 0)) return undefined;
  const other = configured.find((name) => name.toLowerCase() !== node.name.toLowerCase());
  const wanted = typeof wish === 'string' ? wish : (other ?? noTarget(configured, node.name, what));
  const target = targetNode(nodes, wanted, node.name, what, 'replicate');
  const sides = [
    { node: node.name, storages },
    { node: target.name, storages: await reader.storages(target.name) },
  ];
  const next = 'choose replicate:no, another node to replicate to, or a ZFS storage that both nodes have';
  return { name: target.name, guards: [target.guard, replicates(storage.id, sides, what, next)] };
}

function noTarget(configured: readonly string[], node: string, what: string): never {
  return fail('bad-input', {
    what,
    why:
      configured.length === 0
        ? 'The config names no node to replicate to (house.ct.replicateTo)'
        : `The config replicates only to ${node} itself (house.ct.replicateTo)`,
    next: 'name one: replicate:ovh3, or choose replicate:no',
  });
}
