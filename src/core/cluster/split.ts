import type { Incident } from '../alerts/incident.ts';
import { openMembers } from '../alerts/members.ts';
import type { Advice } from '../chat/card.ts';
import type { Membership } from './membership.ts';

/**
 * With `two_node` or lowered votes, both sides of a cut link keep their quorum, and each lists the other as offline.
 * Only asking the missing nodes shows that. Monitoring does so, and commands go by its alert, so that they need not wait
 * for a node that is simply off.
 */

export const SPLIT_KEY = 'quorum/split';

/** The nodes of all sides, according to the open alert. There are none without one. */
export const nodesInSplit = (open: readonly Incident[]): readonly string[] =>
  open.flatMap(openMembers).find(({ incident }) => incident === SPLIT_KEY)?.facts?.splitNodes ?? [];

/** The nodes that this answer misses, although they run with a quorum of their own. */
export const otherSideOf = ({ quorate, members }: Membership, inSplit: readonly string[]): string[] =>
  quorate ? members.filter(({ name, online }) => !online && inSplit.includes(name)).map(({ name }) => name) : [];

export function describeSplit(asked: string, otherSide: readonly string[]): string {
  const runs = otherSide.length === 1 ? 'runs' : 'run';
  return `The cluster is split: ${asked} does not reach ${otherSide.join(', ')}, which still ${runs}. Both sides have quorum.`;
}

export const SPLIT_DANGER =
  'Each side can change configs and start guests, also by HA. The same guest may then run twice, and the changes of one side are lost when they join.';

/** Once HA has started a guest on both sides, the other side must not rejoin until its changes are kept. */
export const adviceToEndSplit = (otherSide: readonly string[]) =>
  ({
    id: 'end-split',
    says: 'repair the network between the nodes, or switch one side off. Until then, start and change nothing.',
    needs: otherSide,
    otherwise: `Switch ${otherSide.join(', ')} off.`,
  }) satisfies Advice;
