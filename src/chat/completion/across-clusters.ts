import { toMs } from '../../core/basics/time-units.ts';
import type { CompletionChoice } from '../../core/chat/chat.ts';
import type { VisibleCluster } from '../../core/cluster/cluster.ts';
import type { CompletionSource } from '../../core/commands/command.ts';
import { unlessFailed } from '../../core/failure.ts';
import { within } from '../../core/waiting/within.ts';
import type { ChatParts } from '../dependencies.ts';
import type { ClusterContents } from '../targets/cluster-contents.ts';

/** Platforms drop suggestions that come late, so a slow cluster is left out. */
const PATIENCE_MS = toMs(1);

export const listsGuestsOrNodes = (source: CompletionSource): boolean => ['guest', 'ct', 'vm', 'node'].includes(source);

interface ChoiceInCluster extends CompletionChoice {
  readonly cluster: string;
}

const placeOf = ({ cluster, source }: ClusterContents): string =>
  source === 'answer' ? `cluster ${cluster}` : `cluster ${cluster}, no answer`;

export function guestChoicesAcross(contents: readonly ClusterContents[], source: CompletionSource): ChoiceInCluster[] {
  const guests = contents.flatMap((one) => one.guests.map((guest) => ({ ...guest, one })));
  const byVmid = Map.groupBy(guests, ({ vmid }) => vmid);
  return guests
    .filter(({ type }) => source === 'guest' || type === (source === 'ct' ? 'lxc' : 'qemu'))
    .map(({ vmid, name, node, status, one }) => {
      // A number that several clusters use is told apart by the name behind it.
      const needsName = (byVmid.get(vmid)?.length ?? 0) > 1 && /^[a-z]/i.test(name);
      const state = one.source === 'answer' ? `, ${status}` : '';
      return {
        cluster: one.cluster,
        label: `${vmid} ${name} (${node}${state}, ${placeOf(one)})`,
        value: needsName ? `${vmid} ${name}` : String(vmid),
      };
    });
}

export function nodeChoicesAcross(contents: readonly ClusterContents[], prefix = ''): ChoiceInCluster[] {
  return contents.flatMap((one) =>
    one.nodes.map(({ name, online }) => ({
      cluster: one.cluster,
      label: `${prefix}${name} (${online ? '' : 'offline, '}${placeOf(one)})`,
      value: name,
    })),
  );
}

/** Platforms need distinct values. Whoever picks one that several clusters have is asked which is meant. */
export function withoutTwins(choices: readonly ChoiceInCluster[]): CompletionChoice[] {
  return [...Map.groupBy(choices, ({ value }) => value)].map(([value, twins]) => {
    const clusters = new Set(twins.map(({ cluster }) => cluster));
    const label = clusters.size > 1 ? `${value} (clusters ${[...clusters].join(', ')})` : (twins[0]?.label ?? value);
    return { label: label.slice(0, 100), value };
  });
}

/** Joins what each cluster suggests by itself, such as its storages or replication jobs. */
export async function suggestInEach(
  views: readonly VisibleCluster[],
  suggest: (view: VisibleCluster) => Promise<readonly CompletionChoice[]>,
  { memories }: ChatParts,
): Promise<CompletionChoice[]> {
  const ask = async (view: VisibleCluster): Promise<ChoiceInCluster[]> => {
    const cluster = view.name;
    const choices = (await unlessFailed(() => within(PATIENCE_MS, suggest(view)))) ?? [];
    return choices.map(({ label, value }) => ({ cluster, label: `${label} (cluster ${cluster})`, value }));
  };
  return withoutTwins((await Promise.all(views.filter(({ name }) => !memories.isSilent(name)).map(ask))).flat());
}
