import type { Card, CardButton, CardText } from '../core/card.ts';
import { titleForApprovers } from '../core/plan-title.ts';
import type { PolicyNeed } from '../core/policy.ts';
import type { RequestRecord } from '../core/request.ts';
import type { ButtonVerb } from '../core/store.ts';
import { cardText, cardTimeNear } from '../core/text/card-text.ts';
import { capitalize, countOf } from '../core/text/format.ts';
import { isRecovery } from '../runs/queue.ts';
import { confirmationWord } from './forms.ts';
import { buttonRef, planCard, type RequestCardContext, requestFooter } from './plan-card.ts';
import { fitPlanToCard } from './whole-plan.ts';

/** This is the card of a request that waits for people: what it would do, for whom it waits, and the buttons. */

const VOTED = {
  approve: 'approved',
  confirm: 'confirmed',
  proof: 'proved the account',
  deny: 'denied',
  'break-glass': 'used the EMERGENCY OVERRIDE',
} as const;

export function waitingRequestCard(request: RequestRecord, scene: RequestCardContext): Card {
  const card = planCard(request, scene);
  const { needs, why } = scene.verdict;
  const planText = fitPlanToCard(card, askedAgainLines(request.note), request, scene.root);

  const lines = [...planText.lines];
  if (scene.isHiddenFromApprovers)
    lines.push(
      'Nobody else sees this card. Next: ask in a channel, or ask an admin to add one under alerts: in the config',
    );
  else if (scene.refusedButtons?.has('approve') && needs.some(({ kind }) => kind === 'approvals'))
    lines.push('Nobody may approve this here. Next: ask an admin to add somebody who may');
  if (why) lines.push(`Not now: ${why}`);
  lines.push(statusLine(request, scene));
  return {
    ...card,
    ...planText,
    title: `${stateOf(needs, why)}: ${titleForApprovers(request.plan)}`,
    lines,
    actions: waitingActions(request, scene),
    footer: requestFooter(request, scene),
  };
}

/** Says who has voted so far, what is still missing, and until when. */
function statusLine(request: RequestRecord, scene: RequestCardContext): CardText {
  const votes = request.votes
    .filter((vote) => vote.fingerprint === request.fingerprint && vote.kind !== 'deny')
    .map((vote) => `${scene.nameOf(vote.person)} ${VOTED[vote.kind]}`);
  const soFar = votes.length > 0 ? votes.join(', ') : `${scene.nameOf(request.requester)} asks`;
  const until = cardTimeNear(request.expiresAt, scene.now, scene.zone);
  let waiting = 'Open';
  if (scene.verdict.needs.length > 0)
    waiting = `Waiting for ${describeMissingVotes(request, scene).join(', and for ')}`;
  return cardText`${soFar}. ${waiting} until ${until}`;
}

/** The first line of the note says why people are asked again. Each further line is one change of the plan. */
function askedAgainLines(note: string): readonly string[] {
  const [why, ...changes] = note.split('\n');
  if (!why) return [];
  return [`Asked again: ${why}`, ...changes.map(capitalize)];
}

function stateOf(needs: readonly PolicyNeed[], why: string): string {
  if (why !== '') return 'On hold';
  return needs.some(({ kind }) => kind === 'approvals') ? 'Approval needed' : 'Confirmation needed';
}

/** Describes what is still missing. Each phrase is worded to follow "waiting for". */
export function describeMissingVotes(
  request: RequestRecord,
  { approvers, nameOf, verdict }: Pick<RequestCardContext, 'approvers' | 'nameOf' | 'verdict'>,
): readonly string[] {
  const { needs } = verdict;
  const requester = nameOf(request.requester);
  const factorOf = needs.find((need) => need.kind === 'second-factor')?.of;
  const phrases: string[] = [];
  for (const need of needs) {
    if (need.kind !== 'approvals') continue;
    const noun = need.have > 0 ? 'more approval' : 'approval';
    let phrase = `${countOf(need.need - need.have, noun)} (${approvers(need.role)})`;
    if (factorOf === 'approvers') phrase += ', each with a second factor';
    if (need.orProof) phrase += `, or for ${requester} to ${PROVE}`;
    phrases.push(phrase);
  }

  const misses = (kind: PolicyNeed['kind']) => needs.some((need) => need.kind === kind);
  const requesterTasks: string[] = [];
  if (misses('typed-confirmation')) requesterTasks.push(`type ${confirmationWord(request)}`);
  else if (misses('confirmation')) requesterTasks.push('confirm');
  if (misses('reason')) requesterTasks.push('give a reason');
  if (factorOf === 'requester') requesterTasks.push('use the second factor');
  if (misses('proof')) requesterTasks.push(PROVE);
  if (requesterTasks.length > 0) phrases.push(`${requester} to ${requesterTasks.join(' and ')}`);
  return phrases;
}

const PROVE = 'prove by a signature that the account is theirs';

function waitingActions(request: RequestRecord, { refusedButtons, verdict }: RequestCardContext): CardButton[] {
  const { needs, why } = verdict;
  const misses = (...kinds: PolicyNeed['kind'][]) => needs.some(({ kind }) => kinds.includes(kind));
  const needsApproval = misses('approvals');
  const buttons: (Omit<CardButton, 'ref'> & { readonly verb: ButtonVerb })[] = [];
  if (misses('confirmation', 'typed-confirmation', 'reason')) {
    // It runs at once only where nobody else has to agree.
    let label = needsApproval ? 'Confirm' : 'Run it';
    // The dots show that the button opens a form.
    if (misses('typed-confirmation', 'reason')) label += '…';
    const style = misses('typed-confirmation') ? 'danger' : 'primary';
    buttons.push({ verb: 'confirm', label, style });
  }
  if (needsApproval)
    buttons.push({ verb: 'approve', label: 'Approve', style: request.risk === 'destructive' ? 'danger' : 'primary' });
  // What cannot be approved just now can be denied all the same.
  if (needsApproval || why !== '') buttons.push({ verb: 'deny', label: 'Deny' });
  buttons.push({ verb: 'withdraw', label: 'Cancel request' });
  // It is seldom needed, except to bring back the guests of a failed node.
  const place = isRecovery(request) ? {} : ({ isInDetails: true } as const);
  if (needsApproval) buttons.push({ verb: 'break-glass', label: 'Emergency override…', ...place });
  return buttons
    .filter(({ verb }) => !refusedButtons?.has(verb))
    .map(({ verb, ...action }) => ({ ref: buttonRef(request.id, verb, request.fingerprint), ...action }));
}
