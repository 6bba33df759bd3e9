import { HOUR, toMs } from '../../core/basics/time-units.ts';
import type { Card, CardButton, CardText, Tone } from '../../core/chat/card.ts';
import type { PolicyNeed } from '../../core/people/policy.ts';
import { titleForApprovers } from '../../core/plans/plan-title.ts';
import type { RequestRecord } from '../../core/plans/request.ts';
import { formatSetTime } from '../../core/plans/set-time.ts';
import { needsSenderStopped } from '../../core/recovery/sender-lines.ts';
import type { ButtonVerb } from '../../core/store/store.ts';
import { asCode, cardText, cardTimeNear } from '../../core/text/card-text.ts';
import { APPROVAL_NEEDED, CANCEL_REQUEST, RUN_IT } from '../../core/text/common-words.ts';
import { capitalize, countOf } from '../../core/text/format.ts';
import { isRecovery } from '../../runs/queue.ts';
import { REVOKING_ACTIONS } from '../changed-plans/as-approved.ts';
import { statusLine } from '../missing-votes.ts';
import { titleWithAsker } from './calling-card.ts';
import { buttonRef, planCard, type RequestCardContext, requestFooter } from './plan-card.ts';
import { fitPlanToCard } from './whole-plan.ts';

/** The card of a request that waits for people: what it would do, for whom it waits, and the buttons. */

export function waitingRequestCard(request: RequestRecord, scene: RequestCardContext): Card {
  const card = planCard(request, scene);
  const { needs, why } = scene.verdict;
  const planText = fitPlanToCard(card, askedAgainLines(request.note), request, scene.root);

  const lines = [...planText.lines];
  if (scene.lacksOtherAdmin)
    lines.push(cardText`There is no other admin to approve this. Next: ${adviceForOnlyAdmin(request, scene)}`);
  else if (scene.tooFewUnder) lines.push(...tooFewApproversLines(request, scene));
  else if (scene.isHiddenFromApprovers)
    lines.push(
      'Nobody else sees this card. Next: ask in a channel, or ask an admin to add one under alerts: in the config',
    );
  else if (scene.refusedButtons?.has('approve') && needs.some(({ kind }) => kind === 'approvals'))
    lines.push('Nobody may approve this here. Next: ask an admin to add somebody who may');
  const { at } = request.plan;
  const condition = REVOKING_ACTIONS.includes(request.action) ? '' : ', if the plan is still the same then';
  if (why) lines.push(`This cannot run ${at ? 'then' : 'now'}: ${why}`);
  else if (at) lines.push(cardText`Runs ${{ at: at.epochMs, text: formatSetTime(at) }}${condition}.`);
  const hours = hoursWaited(request, scene.now);
  if (hours > 0) lines.push(`This plan is over ${countOf(hours, 'hour')} old. Check that it is still needed.`);
  const title = `${stateOf(needs, why)}: ${titleForApprovers(request.plan)}`;
  // Where one approval is all that is missing, the mentions say whose.
  const isSaidByMentions = scene.calls === 'approvers' && !why && request.votes.length === 0 && isOneApproval(needs);
  if (!isSaidByMentions) lines.push(statusLine(request, scene));
  const until = isSaidByMentions ? cardTimeNear(request.expiresAt, scene.now, scene.zone) : undefined;
  return {
    ...card,
    ...planText,
    title: scene.calls ? titleWithAsker(title, request, scene.nameOf) : title,
    ...(scene.calls && { call: { until } }),
    lines,
    actions: waitingActions(request, scene, card.tone),
    footer: requestFooter(request, scene),
  };
}

const isOneApproval = ([first, ...others]: readonly PolicyNeed[]): boolean =>
  first?.kind === 'approvals' && first.need === 1 && !first.orProof && others.length === 0;

export const hoursWaited = ({ createdAt }: RequestRecord, now: number): number =>
  Math.floor((now - createdAt) / toMs(HOUR));

function tooFewApproversLines(request: RequestRecord, scene: RequestCardContext): CardText[] {
  const approvals = scene.verdict.needs.filter((need) => need.kind === 'approvals');
  const needsSeveral = approvals.some(({ need }) => need > 1);
  const lack = needsSeveral ? 'Too few people may approve this' : 'Nobody may approve this';
  if (request.action === 'factor.reset') return [cardText`${lack}. Next: ${adviceForOnlyAdmin(request, scene)}`];
  const roles = approvals.map(({ role }) => role).join(' and ');
  const lines: CardText[] = [`${lack}. Next: give another person the role ${roles}.`];
  // The presets ask only for operators. What a site's own policy asks for holds under each of them.
  if (roles === 'operator' && scene.tooFewUnder !== 'solo' && (!needsSeveral || scene.tooFewUnder === 'strict'))
    lines.push(
      cardText`To work alone, set ${asCode('policy.preset')} to ${asCode('solo')} in the config and restart the bot.`,
    );
  return lines;
}

function adviceForOnlyAdmin({ action, plan, risk }: RequestRecord, scene: RequestCardContext): CardText {
  if (action === 'factor.reset')
    return cardText`at the terminal of the bot’s machine: ${asCode(`bascule enrol ${plan.target.id}`)}`;
  const needsSeveral = scene.verdict.needs.some(
    (need) => need.kind === 'approvals' && need.role === 'admin' && need.need > 1,
  );
  // Only admins may ask for what destroys data. Where nobody may approve at all, there is no operator either.
  if (needsSeveral || risk === 'destructive' || scene.refusedButtons?.has('approve'))
    return 'give more people the role admin, or change it in Proxmox';
  return 'let an operator request it, or change it in Proxmox';
}

/** The first line of the note says why people are asked again. Each further line is one change of the plan. */
function askedAgainLines(note: string): readonly string[] {
  const [why, ...changes] = note.split('\n');
  if (!why) return [];
  return [`Asked again: ${why}`, ...changes.map(capitalize)];
}

function stateOf(needs: readonly PolicyNeed[], why: string): string {
  if (why !== '') return 'On hold';
  return needs.some(({ kind }) => kind === 'approvals') ? APPROVAL_NEEDED : 'Confirmation needed';
}

function waitingActions(
  request: RequestRecord,
  { refusedButtons, verdict }: RequestCardContext,
  tone: Tone,
): CardButton[] {
  const { needs, why } = verdict;
  const misses = (...kinds: PolicyNeed['kind'][]) => needs.some(({ kind }) => kinds.includes(kind));
  const needsApproval = misses('approvals');
  const style = tone === 'bad' ? 'danger' : 'primary';
  const buttons: (Omit<CardButton, 'ref'> & { readonly verb: ButtonVerb })[] = [];
  if (misses('confirmation', 'typed-confirmation', 'reason')) {
    // It runs at once only where nobody else has to agree.
    let label = needsApproval || request.plan.at ? 'Confirm' : RUN_IT;
    if (needsSenderStopped(request.plan)) label = 'Confirm: sender is stopped';
    // The dots show that the button opens a form.
    if (misses('typed-confirmation', 'reason')) label += '…';
    buttons.push({ verb: 'confirm', label, style: misses('typed-confirmation') ? 'danger' : style });
  }
  if (needsApproval) buttons.push({ verb: 'approve', label: 'Approve', style });
  // What cannot be approved just now can be denied all the same.
  if (needsApproval || why !== '') buttons.push({ verb: 'deny', label: 'Deny' });
  buttons.push({ verb: 'withdraw', label: CANCEL_REQUEST });
  const isInDetails = isRecovery(request) ? undefined : true;
  if (needsApproval) buttons.push({ verb: 'break-glass', label: 'Emergency override…', isInDetails });
  return buttons
    .filter(({ verb }) => !refusedButtons?.has(verb))
    .map(({ verb, ...action }) => ({ ref: buttonRef(request.id, verb, request.fingerprint), ...action }));
}
