import type { CardText } from '../core/chat/card.ts';
import type { PolicyNeed } from '../core/people/policy.ts';
import type { RequestRecord } from '../core/plans/request.ts';
import { needsSenderStopped } from '../core/recovery/sender-lines.ts';
import { cardText, cardTimeNear } from '../core/text/card-text.ts';
import { CAN_APPROVE_UNTIL } from '../core/text/common-words.ts';
import { countOf } from '../core/text/format.ts';
import { joinText } from '../core/text/parts.ts';
import type { RequestCardContext } from './cards/plan-card.ts';
import { confirmationWord } from './forms.ts';
import { capitalizeUnlessName } from './refusal-cards.ts';

type Voters = Pick<RequestCardContext, 'approvers' | 'nameOf' | 'verdict'>;
type ApprovalsNeed = Extract<PolicyNeed, { readonly kind: 'approvals' }>;

const VOTED = {
  approve: 'approved',
  confirm: 'confirmed',
  proof: 'proved the account',
  deny: 'denied',
  'break-glass': 'used the emergency override',
} as const;

const PROVE = 'prove by a signature that the account is theirs';

/** Says who asked, who has voted so far, what is still missing, and until when. */
export function statusLine(
  request: RequestRecord,
  scene: Voters & Pick<RequestCardContext, 'calls' | 'now' | 'zone' | 'lacksOtherAdmin' | 'tooFewUnder'>,
): CardText {
  const { needs } = scene.verdict;
  const requester = scene.nameOf(request.requester);
  const until = cardTimeNear(request.expiresAt, scene.now, scene.zone);
  const votes = request.votes
    .filter((vote) => vote.fingerprint === request.fingerprint && vote.kind !== 'deny')
    .map((vote) => `${scene.nameOf(vote.person)} ${VOTED[vote.kind]}`);
  const approvals = needs.filter((need) => need.kind === 'approvals');
  const tasks = describeRequesterTasks(request, needs);
  const waitsOnlyForRequester = approvals.length === 0 && votes.length === 0;
  if (tasks && waitsOnlyForRequester) return cardText`${requester} must ${tasks} before ${until}.`;

  // The title of a card that calls people says who asks.
  const sentences: CardText[] = scene.calls ? [] : [`Requested by ${requester}.`];
  if (votes.length > 0) sentences.push(`${votes.join(', ')}.`);
  if (approvals.length > 0) {
    const byRole = approvals.map((need) => `${countMissing(need)} (${need.role})`).join(' and ');
    if (scene.lacksOtherAdmin || scene.tooFewUnder) sentences.push(cardText`This needs ${byRole} before ${until}.`);
    else sentences.push(cardText`${whoCanApprove(approvals, scene)} ${until}.`);
    if (approvals.length > 1) sentences.push('An approval counts for each role of the person who gives it.');
    if (whoseFactor(needs) === 'approvers') sentences.push('Each approval needs a second factor.');
    if (approvals.some(({ orProof }) => orProof)) sentences.push(`Instead, ${requester} can ${PROVE}.`);
    if (tasks) sentences.push(`${requester} must also ${tasks}.`);
  } else if (!tasks) sentences.push(cardText`The request stays open until ${until}.`);
  else sentences.push(cardText`${requester} must ${tasks} before ${until}.`);
  return joinText(sentences, ' ');
}

/** The time follows these words. */
function whoCanApprove(approvals: readonly ApprovalsNeed[], { approvers }: Voters): string {
  const [first, ...others] = approvals;
  if (first?.need === 1 && others.length === 0)
    return `${capitalizeUnlessName(approvers(first.role))} ${CAN_APPROVE_UNTIL}`;
  const each = approvals.map((need) => `${countMissing(need)}, which ${approvers(need.role)} can give`);
  return `This needs ${each.join(', and ')} until`;
}

/** Lists what is still missing in short, for a terminal. Each phrase is worded to follow "waiting for". */
export function describeMissingVotes(
  request: RequestRecord,
  { approvers, nameOf, verdict }: Voters,
): readonly string[] {
  const { needs } = verdict;
  const factor = whoseFactor(needs) === 'approvers' ? ', each with a second factor' : '';
  const phrases = needs
    .filter((need) => need.kind === 'approvals')
    .map((need) => `${countMissing(need)} (${approvers(need.role)})${factor}`);
  const tasks = describeRequesterTasks(request, needs);
  return tasks ? [...phrases, `${nameOf(request.requester)} to ${tasks}`] : phrases;
}

const countMissing = ({ have, need }: ApprovalsNeed): string =>
  countOf(need - have, have > 0 ? 'more approval' : 'approval');

const whoseFactor = (needs: readonly PolicyNeed[]) => needs.find((need) => need.kind === 'second-factor')?.of;

export function describeRequesterTasks(request: RequestRecord, needs: readonly PolicyNeed[]): string {
  const misses = (kind: PolicyNeed['kind']) => needs.some((need) => need.kind === kind);
  const tasks: string[] = [];
  if (misses('typed-confirmation')) tasks.push(`confirm by typing ${confirmationWord(request)}`);
  else if (misses('confirmation'))
    tasks.push(needsSenderStopped(request.plan) ? 'confirm that the sender is stopped' : 'confirm');
  if (misses('reason')) tasks.push('give a reason');
  if (whoseFactor(needs) === 'requester') tasks.push('use the second factor');
  if (misses('proof')) tasks.push(PROVE);
  return tasks.join(' and ');
}
