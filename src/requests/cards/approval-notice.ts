import type { Card } from '../../core/chat/card.ts';
import type { PolicyNeed } from '../../core/people/policy.ts';
import { titleInSentence } from '../../core/plans/plan-title.ts';
import type { RequestRecord } from '../../core/plans/request.ts';
import { formatSetTime } from '../../core/plans/set-time.ts';
import { cardText, cardTimeNear } from '../../core/text/card-text.ts';
import { describeRequesterTasks } from '../missing-votes.ts';
import type { SharedScene } from './plan-card.ts';

/** An approval that starts nothing yet gets a message of its own, since the edit of the card notifies nobody. */

const hasApproval = ({ fingerprint, votes }: RequestRecord): boolean =>
  votes.some((vote) => vote.kind === 'approve' && vote.fingerprint === fingerprint);

/** Whether others have approved, and only the requester's own part is missing. */
export const waitsForRequester = (request: RequestRecord, needs: readonly PolicyNeed[]): boolean =>
  hasApproval(request) &&
  describeRequesterTasks(request, needs) !== '' &&
  needs.every(({ kind }) => kind !== 'approvals');

/** It is undefined unless an approved request waits for its requester or for its set time. */
export function approvalNotice(request: RequestRecord, scene: SharedScene): Card | undefined {
  const { actor, cluster, expiresAt, id, plan, state } = request;
  if (actor.platform === 'bot' || !hasApproval(request)) return undefined;
  const link = { says: 'its card', to: { request: id } };
  // With the footer of the request's own card, a start after a crash would take this for a result that the store lacks.
  const common = { mentions: [actor.id], footer: `${id} · ${cluster}`, isUntyped: true } as const;
  if (state === 'approved' && plan.at)
    return {
      ...common,
      title: `Approved for ${formatSetTime(plan.at)}: ${titleInSentence(plan)}`,
      tone: 'plain',
      lines: [cardText`Until then, it can be cancelled on ${link}.`],
    };
  if (!waitsForRequester(request, scene.verdict.needs)) return undefined;
  const until = cardTimeNear(expiresAt, scene.now, scene.zone);
  return {
    ...common,
    title: `Approved, but waits for you: ${titleInSentence(plan)}`,
    tone: 'warning',
    lines: [cardText`Next: on ${link}, ${describeRequesterTasks(request, scene.verdict.needs)} before ${until}.`],
  };
}
