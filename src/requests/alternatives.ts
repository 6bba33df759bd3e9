import { CLUSTER_OPTION } from '../commands/registry.ts';
import type { CommandOffer } from '../core/chat/card.ts';
import type { Plan } from '../core/plans/plan.ts';
import { NOT_STARTED_STATES, type RequestRecord } from '../core/plans/request.ts';
import { lostClusterOf } from '../core/recovery/lost-cluster.ts';
import type { StoredOffer } from '../core/store/store.ts';
import { ANSWER_NOTICE_PREFIX } from '../messages/notices.ts';

/**
 * A plan may offer the same command with other options, as `destroy` does with a last backup. Whoever takes that has
 * changed their mind, so nobody may still approve the first plan. Other buttons only prepare it or do a part of it, as
 * Stop task does, or the same command for other guests or in another cluster.
 */

/** A selection of guests may begin with a container in one request, and with a VM in the other. */
const isSameCommand = (one: string, other: string): boolean =>
  one.replace(/^(ct|vm) /, '') === other.replace(/^(ct|vm) /, '');

/** The id of the request or answer on whose card a button is. */
export const ownerOfOffer = ({ notice }: Pick<StoredOffer, 'notice'>): string | undefined =>
  notice.startsWith(ANSWER_NOTICE_PREFIX) ? notice.slice(ANSWER_NOTICE_PREFIX.length) : undefined;

type Asked = Pick<RequestRecord, 'cluster' | 'command' | 'requester'> & {
  readonly plan: Pick<Plan, 'target'> & { readonly members?: readonly Pick<Plan, 'target'>[] };
};

const targetsOf = ({ plan }: Asked): string =>
  (plan.members ?? [plan])
    .map(({ target }) => target.id)
    .sort()
    .join();

/** `accepted` was made by a button on the card of `parent`. */
export const isWithdrawnBy = (parent: Asked & Pick<RequestRecord, 'state'>, accepted: Asked): boolean =>
  NOT_STARTED_STATES.includes(parent.state) &&
  parent.requester === accepted.requester &&
  parent.cluster === accepted.cluster &&
  isSameCommand(parent.command, accepted.command) &&
  targetsOf(parent) === targetsOf(accepted);

/** A recovery on a spare reserves the numbers that its alternative needs too. So it is withdrawn before that is planned. */
export const holdsNumbersOf = (
  parent: Asked & Pick<RequestRecord, 'state'> & { readonly plan: Pick<Plan, 'reserves' | 'steps'> },
  asked: Asked,
): boolean =>
  parent.plan.reserves.length > 0 && lostClusterOf(parent.plan) !== undefined && isWithdrawnBy(parent, asked);

/** What takes the place of a request keeps its set time and its reason. */
export function asAlternativeTo(
  request: Pick<RequestRecord, 'cluster' | 'command' | 'options'>,
  offer: CommandOffer,
): CommandOffer {
  const cluster = offer.options[CLUSTER_OPTION] ?? request.cluster;
  if (cluster !== request.cluster || !isSameCommand(request.command, offer.command)) return offer;
  const { at, reason } = request.options;
  return { ...offer, options: { ...(at && { at }), ...(reason && { reason }), ...offer.options } };
}
