import { findNodeByName } from '../../core/cluster/find-node.ts';
import { Failed, failure } from '../../core/failure.ts';
import { cardText, commandText } from '../../core/text/card-text.ts';
import { WAS_NOT_RUN } from '../../core/text/common-words.ts';
import type { ChatParts } from '../dependencies.ts';
import type { CommandInvocation } from '../dispatch/invocation.ts';

/**
 * `migrate wiki spare` names another cluster, or a node of it. A guest gets there through its backup. This comes before
 * the refusal of a single host, which would only advise a second node.
 */
export async function refuseMoveToOtherCluster(
  { ask, cluster = '', parsed, person }: CommandInvocation,
  { clusters, memories, planning }: Pick<ChatParts, 'clusters' | 'memories' | 'planning'>,
): Promise<void> {
  const { target, vmid } = parsed.options;
  if (!/^(ct|vm) migrate$/.test(parsed.command.name) || !target || !vmid || clusters.size < 2) return;
  const visible = planning.visibleClusters(person, ask.place);
  const isMeant = (name: string) =>
    name === target.toLowerCase() || findNodeByName(memories.lastSeen(name)?.nodes ?? [], target) !== undefined;
  const other = visible.find((name) => name !== cluster && isMeant(name));
  const own = visible.includes(cluster) ? clusters.get(cluster) : undefined;
  if (!other || !own || findNodeByName(await own.reader().nodes(), target)) return;
  const options = { vmid, backup: 'yes', aside: 'yes', cluster };
  const refusal = failure('conflict', {
    what: `migrate ${WAS_NOT_RUN}: ${other} is another cluster`,
    why: 'A guest moves there through its backup, and is offline until it is restored',
    next: cardText`${commandText('shutdown', options)}. Its result has the button for the restore`,
  });
  throw new Failed(refusal, { offers: [{ label: 'Back up and set aside', command: 'shutdown', options }] });
}
