import type { BasicParts } from '../../config/basic-parts.ts';
import type { Card } from '../../core/chat/card.ts';
import type { ChatPlace } from '../../core/chat/chat.ts';
import { isChatService } from '../../core/chat/platforms.ts';
import { personOfPlan } from '../../core/plans/people-of-plan.ts';
import type { RequestRecord } from '../../core/plans/request.ts';
import { type ApproversParts, approversToMention } from '../approvers.ts';
import type { SharedScene } from './plan-card.ts';

/** What a message that calls approvers adds to a plan's card, so that its notification can be judged by itself. */

/**
 * With `remind: 0min`, the card itself calls the approvers. Only a new message notifies, so that is settled when it is
 * first queued under its key. Below any other card, a reminder calls them.
 */
export async function callOfCard(
  key: string,
  request: RequestRecord,
  { lacksOtherAdmin, tooFewUnder, verdict }: SharedScene,
  place: ChatPlace,
  parts: ApproversParts & Pick<BasicParts, 'config' | 'store'>,
): Promise<Pick<Card, 'mentions'> & Pick<SharedScene, 'calls'>> {
  if (request.state !== 'waiting') return {};
  const role = verdict.needs.find((need) => need.kind === 'approvals')?.role;
  const canBeApproved = role !== undefined && !verdict.why && !lacksOtherAdmin && !tooFewUnder;
  const isAtOnce = canBeApproved && parts.config.clusters[request.cluster]?.approvals.remind === 0;
  const stored = await parts.store.message(key);
  if (!(stored ? stored.card.call : isAtOnce)) return {};
  const mentions = role ? approversToMention(request, role, stored?.posted ?? place, parts) : [];
  return { mentions, calls: mentions.length > 0 && isChatService(place.platform) ? 'approvers' : 'others' };
}

/** The title of a request for access says for whom it is, so somebody who asks for their own is not named twice. */
export function titleWithAsker(title: string, request: RequestRecord, nameOf: (id: string) => string): string {
  const { command, plan, requester } = request;
  const isForOwnAccess = ['ssh grant', 'ssh extend'].includes(command) && personOfPlan(plan) === requester;
  return isForOwnAccess ? title : `${title}, asked by ${nameOf(requester)}`;
}
