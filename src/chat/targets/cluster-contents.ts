import { pickGuest } from '../../access/pick-guest.ts';
import { policyQuestion } from '../../access/policy-questions.ts';
import { toMs } from '../../core/basics/time-units.ts';
import type { ChatPlace } from '../../core/chat/chat.ts';
import type { Guest, Node, VisibleCluster } from '../../core/cluster/cluster.ts';
import type { VisibleLastSeen } from '../../core/cluster/last-seen.ts';
import { Failed } from '../../core/failure.ts';
import type { Person } from '../../core/people/person.ts';
import { within } from '../../core/waiting/within.ts';
import type { ChatParts } from '../dependencies.ts';
import { viewerOf } from '../dispatch/viewer.ts';

export interface Asker {
  readonly person: Person;
  readonly place: ChatPlace;
  /** They have pressed a button that works in the channel of another cluster. */
  readonly isCrossing?: boolean;
}

/** The guests and nodes of a cluster that one person may see. */
export interface ClusterContents {
  readonly cluster: string;
  /** `unknown` means that the cluster does not answer and was never seen, so that it may have any name. */
  readonly source: 'answer' | 'memory' | 'unknown';
  readonly guests: readonly Guest[];
  readonly templates?: readonly Guest[];
  readonly nodes: readonly Pick<Node, 'name' | 'online'>[];
}

/** After this time, what monitoring remembers stands in for the answer of a cluster. */
const SHORT_WAIT_MS = toMs(1);
/** Where that is not enough, a slow cluster gets this much more: as long in all as any other bystander. */
const FURTHER_WAIT_MS = toMs(1);

/**
 * Asks the clusters at once, since a guest may have been created a moment ago. Nobody waits for one that monitoring
 * knows to be silent.
 */
export async function readClusterContents(
  views: readonly VisibleCluster[],
  asker: Asker,
  parts: ChatParts,
  isEnough: (contents: readonly ClusterContents[]) => boolean = () => true,
): Promise<readonly ClusterContents[]> {
  const answers = new Map<string, ClusterContents>();
  const ask = async (view: VisibleCluster) => {
    try {
      const [guests, templates, nodes] = await Promise.all([view.guests(), view.guestTemplates(), view.nodes()]);
      answers.set(view.name, { cluster: view.name, source: 'answer', guests, templates, nodes });
    } catch (error) {
      if (!(error instanceof Failed)) parts.log.error({ error: String(error) }, 'a cluster could not be searched');
    }
  };
  const asked = views.map((view) => ({ isSilent: parts.memories.isSilent(view.name), answered: ask(view) }));
  const awaited = Promise.all(asked.filter(({ isSilent }) => !isSilent).map(({ answered }) => answered));
  const collect = () =>
    Promise.all(views.map(async ({ name }) => answers.get(name) ?? rememberedContents(name, asker, parts)));

  await within(SHORT_WAIT_MS, awaited);
  const contents = await collect();
  if (isEnough(contents)) return contents;
  await within(FURTHER_WAIT_MS, awaited);
  return collect();
}

async function rememberedContents(cluster: string, asker: Asker, parts: ChatParts): Promise<ClusterContents> {
  const seen = await visibleLastSeen(cluster, asker, parts);
  if (!seen) return { cluster, source: 'unknown', guests: [], nodes: [] };
  return { cluster, source: 'memory', guests: seen.guests, nodes: seen.nodes };
}

/** What monitoring last saw of a cluster, without the guests and nodes that are hidden from this person. */
export async function visibleLastSeen(
  cluster: string,
  { person, place }: Asker,
  parts: ChatParts,
): Promise<VisibleLastSeen | undefined> {
  const seen = parts.memories.lastSeen(cluster);
  if (!seen) return undefined;
  const scene = parts.planning.scene(person, place, cluster);
  const nodes = seen.nodes.filter(({ name: node }) =>
    parts.judge.allows(policyQuestion(scene, 'node.see', 'read', { type: 'Node', cluster, node })),
  );
  // Without remembered guests, the viewer would ask the cluster for them.
  const sight = seen.guests.length > 0 ? await viewerOf(person, place, parts).sight(cluster) : undefined;
  const isVisible = ({ vmid }: { readonly vmid: number }) => sight?.hides(vmid) === false;
  const guests = seen.guests.filter(isVisible);
  const replicas = seen.replicas.filter(isVisible);
  const isOnVisibleNode = ({ node }: { readonly node?: string | undefined }) =>
    nodes.some(({ name }) => node === undefined || name === node);
  return {
    ...seen,
    nodes,
    guests,
    replicas,
    storages: seen.storages.filter(isOnVisibleNode),
    updates: seen.updates.filter(isOnVisibleNode),
    findGuest: (wanted, type) => pickGuest(guests, wanted, type),
  };
}

/** A fresh reader for each of these clusters, narrowed to what the person may see. */
export function viewsOf(names: readonly string[], { person, place }: Asker, parts: ChatParts): VisibleCluster[] {
  return names.flatMap((name) => {
    const connection = parts.clusters.get(name);
    return connection ? [parts.planning.viewFor(person, place, connection.reader())] : [];
  });
}
