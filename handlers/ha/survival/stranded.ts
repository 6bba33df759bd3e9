import type { CardText } from '../../../src/core/chat/card.ts';
import type { ClusterReader, Guest, HaService } from '../../../src/core/cluster/cluster.ts';
import { GUEST_NOUN } from '../../../src/core/pve/type-words.ts';
import { cardText, commandText } from '../../../src/core/text/card-text.ts';
import { answerOf, attempt } from '../../cluster/reading/attempt.ts';
import { locateMissingDisks } from '../../guest/missing-disks.ts';

export const hasHaGivenUp = (service: HaService | undefined): boolean =>
  service?.crmState === 'error' || service?.state === 'error';

/**
 * HA gives up on a guest that it has moved to a node without its disks. Clearing that error only makes the start fail
 * again, so the advice is `recover`. Resolves undefined for a guest in any other state, and where nobody can tell.
 */
export async function adviceIfStranded(
  guest: Guest,
  service: HaService | undefined,
  everything: ClusterReader,
): Promise<CardText | undefined> {
  if (!hasHaGivenUp(service)) return undefined;
  const found = await attempt(async () => locateMissingDisks(await everything.guestDetail(guest), { everything }));
  if (!answerOf(found)) return undefined;
  const { vmid, type, node } = guest;
  return cardText`${node} lacks the disks of ${vmid}, so start it where they are: ${commandText(`${GUEST_NOUN[type]} recover`, { vmid })}`;
}
