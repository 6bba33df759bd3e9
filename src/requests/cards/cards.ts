import { hasStages } from '../../core/changes/stages.ts';
import type { Card, CardButton } from '../../core/chat/card.ts';
import type { CardWithOffers } from '../../core/commands/command.ts';
import { hasUndoSteps } from '../../core/plans/plan.ts';
import { titleInSentence } from '../../core/plans/plan-title.ts';
import { mayBeRepeated, typedNotes } from '../../core/plans/private-options.ts';
import { isClosedAsUnknown, type RequestRecord, type RunRecord } from '../../core/plans/request.ts';
import {
  isScriptCall,
  isScriptUnderWay,
  SCRIPT_IS_BEING_STOPPED,
  STOP_NEEDS_SECOND_PERSON,
} from '../../core/plans/script-stop.ts';
import { asCode, cardText } from '../../core/text/card-text.ts';
import { APPROVAL_NEEDED, CANCEL_REQUEST } from '../../core/text/common-words.ts';
import { asAlternativeTo } from '../alternatives.ts';
import { linesOfNote } from '../refusal-cards.ts';
import { jointResultCard } from '../several-guests/joint-result-card.ts';
import { listGuestsByState, readMemberResults } from '../several-guests/member-results.ts';
import { quotedReasonLines } from './denial-notice.ts';
import { withEarlierFactsPlaced } from './earlier-facts.ts';
import { failedRunCard, unknownResultCard } from './failed-cards.ts';
import { hasOutlivedItsEnd, isExpiredRemoval, offersToAskAgain, repeatOf, whatIsLeft } from './never-ran.ts';
import { withRemediesFolded } from './one-step.ts';
import { buttonRef, planCard, previewOfSeveral, type RequestCardContext, requestFooter } from './plan-card.ts';
import { awaitingSetTimeCard, missedSetTimeCard } from './set-time-cards.ts';
import { begunStepLines, isUndoStep, stepWarningLines } from './step-lines.ts';
import { waitingRequestCard } from './waiting-card.ts';
import { fitFailureToCard } from './whole-plan.ts';

/** An expired card offers its command to be typed again up to this length. A longer one is in `approval show`. */
const MAX_COMMAND_LENGTH = 200;

/** Makes the one card of a request, in whatever state it is. A command's own preview and result are in its handler. */
export function requestCard(request: RequestRecord, scene: RequestCardContext): CardWithOffers {
  const ofFailure = (written: Card) => {
    const card = withProgress(written, request, scene);
    const lines = withRemediesFolded(card.lines ?? [], scene.steps);
    return fitFailureToCard({ ...card, lines }, request.id, scene.root);
  };
  const { at, risks } = request.plan;
  if (at && request.state === 'approved' && !request.note) return awaitingSetTimeCard(request, at, scene);
  if (at && request.state === 'expired') return missedSetTimeCard(request, at, scene);
  const hasResult = request.state === 'in-doubt' || request.state === 'done' || request.state === 'failed';
  if (request.plan.members && hasResult) return jointResultCard(request, scene, doneCard);
  switch (request.state) {
    case 'waiting': {
      const preview = request.plan.members ? previewOfSeveral(request, scene) : scene.command?.preview(request.plan);
      const offers = [...risks, preview]
        .flatMap((part) => part?.offers ?? [])
        .map((offer) => asAlternativeTo(request, offer));
      if (typedNotes(request) !== undefined)
        offers.push({ label: 'Show the notes', command: 'approval show', options: { id: request.id } });
      return { ...waitingRequestCard(request, scene), offers };
    }
    case 'approved':
      return approvedCard(request, scene);
    case 'running':
    case 'undoing':
      if (request.plan.members) return jointRunningCard(request, scene);
      return withProgress(runningCard(request, scene), request, scene);
    case 'done':
      return doneCard(request, scene);
    case 'failed':
      return commandsFailedCard(request, scene) ?? ofFailure(failedRunCard(request, scene));
    case 'in-doubt':
      return ofFailure(unknownResultCard(request, scene));
    default:
      return neverRanCard(request, scene);
  }
}

const guestAtEndOf = ({ audit }: RequestCardContext) =>
  audit?.findLast(({ kind }) => kind === 'outcome')?.body['guestAtEnd'] as RunRecord['guestAtEnd'];

function withProgress(
  card: Card,
  { id, state, left, plan, startedAt }: RequestRecord,
  scene: RequestCardContext,
): CardWithOffers {
  const progress = scene.command?.progress?.(plan, {
    id,
    state,
    steps: scene.steps,
    left,
    startedAt,
    guestAtEnd: guestAtEndOf(scene),
  });
  if (!progress) return card;
  const { lines = [], code } = card;
  // The last line of a failure with commands to type is their heading.
  const place = state === 'failed' && code ? lines.length - 1 : lines.length;
  return { ...card, lines: lines.toSpliced(place, 0, ...(progress.lines ?? [])), offers: progress.offers };
}

function approvedCard(request: RequestRecord, scene: RequestCardContext): Card {
  const card: Card = { ...planCard(request, scene), tone: 'busy' };
  if (!request.note)
    return {
      ...card,
      title: `Approved, starts now: ${titleInSentence(request.plan)}`,
      footer: requestFooter(request, scene),
    };
  // The note says for which other run it waits. Only then is there time to cancel it.
  return {
    ...card,
    title: `Approved, not started yet: ${titleInSentence(request.plan)}`,
    lines: [...linesOfNote(request.note), ...(card.lines ?? [])],
    actions: [{ ref: buttonRef(request.id, 'withdraw', request.fingerprint), label: CANCEL_REQUEST }],
    footer: requestFooter(request, scene),
  };
}

function runningCard(request: RequestRecord, scene: RequestCardContext): Card {
  const total = request.plan.steps.length;
  const done = scene.steps.filter((step) => step.state === 'done' && !isUndoStep(step)).length;
  const underWay = scene.steps.filter((step) => step.state === 'intent').map(({ says }) => says);
  const isUndoing = request.state === 'undoing';

  const lines: string[] = [];
  if (isUndoing) lines.push(...linesOfNote(request.note));
  const runsScript = isScriptUnderWay(request, scene.steps);
  if (scene.stopNeedsSecondPerson) lines.push(STOP_NEEDS_SECOND_PERSON);
  // A script's output comes only at its end, so a line before that says why the node has not stopped it.
  else if (scene.stopping && runsScript) lines.push(scene.log ?? SCRIPT_IS_BEING_STOPPED);
  else if (scene.stopping) lines.push(describeStopping(request, underWay.length));
  else if (runsScript) lines.push('If the script is stopped, its work may be half done.');
  const details = [...begunStepLines(scene.steps)];
  // Between two steps, that line says what the run waits for.
  if (scene.log && !lines.includes(scene.log)) (underWay.length === 0 ? lines : details).push(scene.log);
  let betweenSteps = 'Getting ready';
  if (done === total) betweenSteps = 'Checking the result';
  if (isUndoing) betweenSteps = hasStages(request.plan) ? 'Checking what is left' : 'Undoing what was done';
  return {
    title: `${runningState(request, scene, done)}: ${titleInSentence(request.plan)}`,
    tone: 'busy',
    lines,
    progress: { done, total, says: summarizeSteps(underWay) || betweenSteps },
    actions: stopButton(request, scene),
    details,
    footer: requestFooter(request, scene),
  };
}

function jointRunningCard(request: RequestRecord, scene: RequestCardContext): CardWithOffers {
  const card = runningCard(request, scene);
  const guests = readMemberResults(request, scene);
  const current = guests.find(({ state }) => state === 'under-way');
  const listed = { ...card, lines: [...(card.lines ?? []), ...listGuestsByState(guests)] };
  return current ? withProgress(listed, current.request, current.scene) : listed;
}

function runningState({ plan, state }: RequestRecord, scene: RequestCardContext, stepsDone: number): string {
  if (state === 'undoing') return hasStages(plan) ? 'Ending' : 'Undoing';
  if (scene.stopNeedsSecondPerson) return `${APPROVAL_NEEDED} to stop`;
  if (scene.stopping) return 'Stopping';
  const total = plan.steps.length;
  if (total > 1) return `Running, step ${Math.min(stepsDone + 1, total)} of ${total}`;
  return 'Running';
}

function describeStopping({ plan }: RequestRecord, stepsUnderWay: number): string {
  const first = stepsUnderWay > 1 ? 'The steps that run now end first' : 'The step that runs now ends first';
  if (hasUndoSteps(plan) && plan.members)
    return `${first}, then its guest is undone. Finished guests stay as they are.`;
  if (hasUndoSteps(plan)) return `${first}, then what was done is undone.`;
  return `${first}, then nothing more begins.`;
}

function stopButton(
  { fingerprint, id, plan, state }: RequestRecord,
  scene: RequestCardContext,
): CardButton[] | undefined {
  if (state === 'undoing' || (scene.stopping && !scene.stopNeedsSecondPerson)) return undefined;
  let label = hasUndoSteps(plan) ? 'Stop and undo' : 'Stop here';
  if (plan.members && hasUndoSteps(plan)) label = 'Stop, undo this guest';
  if (plan.steps.length <= 1 && !hasUndoSteps(plan)) {
    // No other step is cut off while it is under way.
    if (!plan.steps.some(({ call }) => isScriptCall(call))) return undefined;
    label = 'Stop';
  }
  return [{ ref: buttonRef(id, 'stop', fingerprint), label, style: 'danger' }];
}

/** The progress names only the first step, since the details list them all. */
function summarizeSteps([first = '', ...others]: readonly string[]): string {
  if (others.length === 0) return first;
  return `${first}, and ${others.length} more`;
}

function commandsFailedCard(request: RequestRecord, scene: RequestCardContext): CardWithOffers | undefined {
  const { id, state, left, plan } = request;
  const card = scene.command?.failedResult?.(plan, {
    id,
    state,
    steps: scene.steps,
    left,
    guestAtEnd: guestAtEndOf(scene),
  });
  return card && { ...card, footer: requestFooter(request, scene) };
}

function doneCard(request: RequestRecord, scene: RequestCardContext): CardWithOffers {
  if (scene.lapse && !scene.hasResultEnded) return { ...scene.lapse.card, footer: requestFooter(request, scene) };
  const { id, state, left, approvedAt, startedAt, endedAt, plan } = request;
  const over = scene.hasResultEnded ? true : undefined;
  const run: RunRecord = {
    id,
    state,
    steps: scene.steps,
    left,
    approvedAt,
    startedAt,
    endedAt,
    over,
    isOutgrown: scene.audit?.some(({ body }) => [body['outgrown']].flat().includes(plan.target.id)),
    zone: scene.zone,
  };
  let card: CardWithOffers = scene.command?.result(withEarlierFactsPlaced(plan), run) ?? {
    title: `Done: ${titleInSentence(plan)}`,
    tone: 'good',
  };
  if (plan.notes) card = { ...card, lines: [...(card.lines ?? []), ...plan.notes] };

  const isShownByCommand = (line: string) => scene.command?.explainsWarning?.(plan, line) ?? false;
  const warnings = stepWarningLines(request, scene.steps, isShownByCommand);
  if (warnings.length === 0) return { ...card, footer: requestFooter(request, scene) };
  return {
    ...card,
    title: `${card.title}, with WARNINGS`,
    tone: card.tone === 'bad' ? 'bad' : 'warning',
    lines: [...warnings, ...(card.lines ?? [])],
    footer: requestFooter(request, scene),
  };
}

/** The request was denied, cancelled, expired or outdated. What it would have done is kept only in the details. */
function neverRanCard(request: RequestRecord, scene: RequestCardContext): CardWithOffers {
  const { lines: planLines, details } = planCard(request, scene);
  const { note, plan, state } = request;
  const denial = request.votes.find(({ kind }) => kind === 'deny');
  const endedBy = scene.audit?.findLast(({ kind, who }) => kind === 'outcome' && who !== 'bot')?.who;

  let result: string = state;
  if (state === 'denied') result = denial ? `DENIED by ${scene.nameOf(denial.person)}` : 'DENIED by policy';
  if (state === 'withdrawn') result = endedBy ? `Cancelled by ${scene.nameOf(endedBy)}` : 'Cancelled';
  const isUnknown = isClosedAsUnknown(request);
  if (state === 'expired') result = isUnknown ? 'Closed, result unknown' : 'Expired';
  if (isExpiredRemoval(request)) result = 'Expired, access NOT removed';
  if (state === 'superseded') result = 'Outdated, see the newer card';

  const lines = [...quotedReasonLines(denial?.reason)];
  if (note && !denial && endedBy === undefined && state !== 'superseded') lines.push(...linesOfNote(note));
  lines.push(...whatIsLeft(request));
  const { line } = repeatOf(request);
  const command = scene.root + line;
  if (
    state === 'expired' &&
    command.length <= MAX_COMMAND_LENGTH &&
    mayBeRepeated(request, line) &&
    !hasOutlivedItsEnd(request)
  )
    lines.push(cardText`Next: if it is still needed, ${asCode(command)}`);
  return {
    title: `${result}: ${titleInSentence(plan)}`,
    tone: isExpiredRemoval(request) ? 'warning' : 'plain',
    lines,
    ...(state === 'expired' && !isUnknown && request.actor.platform !== 'bot' && { offers: offersToAskAgain(request) }),
    details: [...planLines, ...details],
    footer: requestFooter(request, scene),
  };
}
