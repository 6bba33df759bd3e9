import { nodeInvitedBy } from '../../core/alerts/keep-off.ts';
import { notesBesideLeftOut, offNodeOfPlans } from '../../core/changes/joint-text.ts';
import type { CardText, CommandOffer } from '../../core/chat/card.ts';
import { LONGEST_CARD_LINE, leadingLinesWithin } from '../../core/chat/card-limits.ts';
import type { CardWithOffers, OutcomesOfSeveral } from '../../core/commands/command.ts';
import { describeFailedSteps, splitLeftovers } from '../../core/plans/leftover-lines.ts';
import { optionsForAnybody } from '../../core/plans/people-of-plan.ts';
import { titleInSentence } from '../../core/plans/plan-title.ts';
import { awaitedBoots } from '../../core/plans/power-results.ts';
import { mayBeRepeated } from '../../core/plans/private-options.ts';
import type { RequestRecord } from '../../core/plans/request.ts';
import { runsSiteScript } from '../../core/plans/script-stop.ts';
import { optionsWithoutSetTime } from '../../core/plans/set-time.ts';
import { sameRequestFor } from '../../core/plans/some-guests.ts';
import { lostClusterOf } from '../../core/recovery/lost-cluster.ts';
import { asCode, cardText, cardTextAsString, namesCommand } from '../../core/text/card-text.ts';
import { inDetails, inPieces } from '../../core/text/folded.ts';
import { countOf } from '../../core/text/format.ts';
import { outcomeRows } from '../../core/text/outcome-rows.ts';
import { hasOwnCommand, sayOnce } from '../../core/text/say-once.ts';
import { truncate } from '../../core/text/untrusted.ts';
import { isJointRecovery } from '../../runs/queue.ts';
import { failureInWords } from '../cards/failed-cards.ts';
import { isNextStep, withRemediesFolded, withStepsOfGuestsFolded } from '../cards/one-step.ts';
import { type RequestCardContext, requestFooter } from '../cards/plan-card.ts';
import { begunStepLines, isUndoStep, stepWarningLines } from '../cards/step-lines.ts';
import { fitFailureToCard } from '../cards/whole-plan.ts';
import { capitalizeUnlessName } from '../refusal-cards.ts';
import {
  listGuestsByState,
  listMemberResults,
  type MemberResult,
  readMemberResults,
  wasRestoreStopped,
} from './member-results.ts';
import { firstAndRest, ROOM_FOR_NOTES, titleWithCounts, withoutLabel } from './outcomes-card.ts';

/** On a card that is too long, causes and warnings get this much beside the numbers of all guests. */
const ROOM_FOR_TEXT = 1000;
/** Discord has five buttons in a row, and one is Details. */
const MOST_OFFERS = 4;

/** More plain successes share one line, and Details has the result of each. */
const MOST_TICKS = 4;

const MARKS: Readonly<Record<string, string>> = { good: '✓', busy: '…' };

type DoneGuest = MemberResult & { readonly card: CardWithOffers };

/** Says what has become of each guest of a joint run. `doneCard` makes the card of a single request that has worked. */
export function jointResultCard(
  request: RequestRecord,
  scene: RequestCardContext,
  doneCard: (request: RequestRecord, scene: RequestCardContext) => CardWithOffers,
): CardWithOffers {
  const { id, plan, state } = request;
  const guests = readMemberResults(request, scene);
  const done = inState(guests, 'done').map((guest) => ({ ...guest, card: doneCard(guest.request, guest.scene) }));
  const warned = done.filter(({ card }) => card.tone !== 'good' && card.tone !== 'busy');
  const { commands, stillThere } = splitLeftovers(request, scene.adminLogin);
  const byHand = commands.length > 0 ? [['# To check or clear it by hand:', ...new Set(commands)].join('\n')] : [];
  const members = guests.map((guest) => ({ ...runOf(guest), state: guest.state }));
  const outcomes = scene.command?.outcomesOfSeveral?.(members, plan.leftOut ?? []);
  if (outcomes)
    return cardWithRows(request, scene, guests, { ...outcomes, code: [...(outcomes.code ?? []), ...byHand] });

  const problems = problemLines(request, guests, stillThere);
  const summary = done.length > 0 ? scene.command?.resultOfSeveral?.(done.map(runOf)) : undefined;
  const isFolded = done.length > MOST_TICKS && done.every(({ card }) => card.tone === 'good');
  const resultsOf = (some: readonly DoneGuest[]) => [
    ...(isFolded ? listMemberResults('Done', some) : resultTitles(some)),
    ...(summary ? [] : joinTexts(some, 'lines', guests.length)),
  ];
  const successes = resultsOf(done.filter((guest) => !warned.includes(guest)));
  const results = [...resultsOf(warned), ...successes, ...(summary?.lines ?? [])];
  const { lines: next, offers } = waysToGoOn(request, guests, scene.root);
  const notes = plan.notes ?? [];
  // What a failed script has printed matters most.
  const failed = inState(runsSiteScript(plan) ? guests : [], 'failed').flatMap((guest) => {
    const card = ownFailedCard(guest);
    return card ? [{ ...guest, card }] : [];
  });
  const code = [...byHand, ...joinCode([...failed, ...done])];
  const isAwaited = state === 'done' && awaitedBoots(plan, scene.steps).length > 0;
  const toneIfWell = done.some(({ card }) => card.tone === 'busy') ? 'busy' : 'good';
  const toneIfDone = warned.length > 0 || plan.isPartial ? 'warning' : toneIfWell;
  const result = isAwaited ? 'Waiting for guest agents' : resultInWords(request, scene, guests, warned.length);
  const details = [
    ...(isFolded ? resultTitles(done) : []),
    ...(summary?.details ?? joinTexts(done, 'details', guests.length)),
  ];
  const tone = state === 'done' ? toneIfDone : 'bad';
  const ofGuests = [
    ...withRemediesFolded(problems, scene.steps),
    ...listGuestsByState(inState(guests, 'not-begun')),
    ...results,
    ...notes,
  ];
  const card: CardWithOffers = {
    title: `${result}: ${titleInSentence(plan)}`,
    tone,
    lines: tone === toneIfWell ? [...ofGuests, ...next] : withOneStep(ofGuests, next, [...successes, ...stillThere]),
    code: code.length > 0 ? code : undefined,
    offers: [
      ...offers,
      ...joinOffers(summary?.offers ? failed : [...failed, ...done], scene),
      ...(summary?.offers ?? []),
    ].slice(0, MOST_OFFERS),
    details: state === 'done' ? details : begunStepLines(scene.steps),
    footer: requestFooter(request, scene),
  };
  const fitted = fitFailureToCard(card, id, scene.root);
  const isShortened = fitted.files !== undefined;
  if (!isShortened) return card;

  const text = [...problems, ...notes, ...results].map((line) => truncate(cardTextAsString(line), LONGEST_CARD_LINE));
  const lines = [
    ...listMemberResults('Done, with warnings', warned),
    ...listGuestsByState(guests.filter(({ vmid }) => !warned.some((guest) => guest.vmid === vmid))),
    ...leadingLinesWithin(text, ROOM_FOR_TEXT),
    cardText`… This card is shortened. Every step: ${asCode(`${scene.root}run show ${id}`)}`,
  ];
  return { ...fitted, lines: [...lines, ...next] };
}

/**
 * `goOn` is what the run as a whole asks for. Its command for the rest comes after any step, and keeps its button. Beside
 * either, the `remarks` that name another command go to Details.
 */
function withOneStep(ofGuests: readonly CardText[], goOn: readonly CardText[], remarks: readonly CardText[]) {
  const lines = withStepsOfGuestsFolded(ofGuests, goOn.some(isNextStep));
  const hasStep = [...lines, ...goOn].some(isNextStep);
  const isAside = (line: CardText) => (hasStep || goOn.length > 0) && remarks.includes(line) && namesCommand(line);
  const isRest = (line: CardText) => hasStep && goOn.includes(line) && typeof line !== 'string';
  return [...lines, ...goOn].map((line) =>
    !isNextStep(line) && (isAside(line) || isRest(line)) ? inDetails(line) : line,
  );
}

const runOf = ({ request, scene }: MemberResult) => ({ plan: request.plan, run: { ...request, steps: scene.steps } });

/** The guests that are down come before everything of unknown length, and each guest's own story is in Details. */
function cardWithRows(
  request: RequestRecord,
  scene: RequestCardContext,
  guests: readonly MemberResult[],
  outcomes: OutcomesOfSeveral,
): CardWithOffers {
  const { plan, state } = request;
  const { code = [], warnings = [] } = outcomes;
  const troubled = inState(guests, 'unknown', 'failed', 'refused', 'stopped');
  const mayNodeRun = scene.audit?.some(({ body }) => body['signOfLife']) ?? false;
  const isCutShort = mayNodeRun || guests.some((guest) => guest.state !== 'done' && guest.state !== 'failed');
  const rows = outcomeRows(outcomes.guests);
  const ofSteps = inState(guests, 'done').flatMap((guest) => stepWarningLines(guest.request, guest.scene.steps));

  const stillThere = splitLeftovers(request).stillThere.flatMap((text) => text.split('\n'));
  // The row of a guest that did not start says where it is.
  const isInRow = (line: string) => plan.steps.some(({ sparesRest }) => sparesRest === line);
  const left = stillThere.filter((line) => !isInRow(line));
  const isCount = (line: string) => line === describeFailedSteps(Number.parseInt(line, 10), plan);
  const ofRun = firstAndRest(noteLines(request, troubled).filter((line) => !isCount(line)));
  const others = firstAndRest([...(left.length > 0 ? ['Still there:', ...left] : []), ...ofSteps]);
  const notes = firstAndRest(notesBesideLeftOut(plan), ROOM_FOR_NOTES);

  const goOn = waysToGoOn(request, guests, scene.root);
  // A recovery that was cut short does not say that its node may return: that may be what has ended it.
  const isTrue = (line: CardText) => !isCutShort || !nodeInvitedBy(line);
  const step = goOn.lines.length > 0 || mayNodeRun ? goOn.lines : (outcomes.next ? [outcomes.next] : []).filter(isTrue);
  const offers = (outcomes.offers ?? []).map(({ style, ...offer }) =>
    step === goOn.lines ? offer : { ...offer, style },
  );

  const hasWarnings = outcomes.hasWarnings === true || ofSteps.length > 0;
  const offNode = offNodeOfPlans([plan]) ?? lostClusterOf(plan)?.nodes.join(', ');
  // A plan that an earlier version has stored names its left-out guests only in words.
  const isUncounted = plan.isPartial && !plan.leftOut;
  const counted = isCutShort || isUncounted ? undefined : titleWithCounts(outcomes.guests, offNode, state !== 'done');
  const result =
    state === 'done' && hasWarnings && !plan.isPartial
      ? 'Done, with WARNINGS'
      : resultInWords(request, scene, guests, 0);
  const toneIfDone = hasWarnings || counted !== undefined || plan.isPartial ? 'warning' : 'good';
  const stories = troubled.flatMap((guest) => [...troubleLines(guest), ...(ownFailedCard(guest)?.details ?? [])]);
  const card: CardWithOffers = {
    title: counted ?? `${result}: ${titleInSentence(plan)}`,
    tone: state === 'done' ? toneIfDone : 'bad',
    lines: [
      ...ofRun.first,
      ...warnings,
      ...rows.lines,
      ...notes.first,
      ...others.first,
      ...(outcomes.lines ?? []).filter(isTrue),
      ...step,
    ],
    code: code.length > 0 ? code : undefined,
    offers: [...goOn.offers, ...offers].slice(0, MOST_OFFERS),
    details: [
      ...ofRun.rest,
      ...notes.rest,
      ...others.rest,
      ...stories.map(withoutLabel),
      ...stillThere.filter(isInRow),
      ...rows.details,
      ...(outcomes.details ?? []).map(withoutLabel),
      ...(state === 'done' ? [] : begunStepLines(scene.steps)),
    ],
    footer: requestFooter(request, scene),
  };
  return fitFailureToCard(card, request.id, scene.root);
}

const inState = (guests: readonly MemberResult[], ...states: readonly MemberResult['state'][]) =>
  guests.filter(({ state }) => states.includes(state));

function resultInWords(
  { plan, state }: RequestRecord,
  scene: RequestCardContext,
  guests: readonly MemberResult[],
  warned: number,
): string {
  if (state === 'done' && plan.isPartial) return 'Done, but NOT for all guests';
  if (state === 'done') return warned > 0 ? `Done, ${warned} with WARNINGS` : 'Done';
  const count = `${inState(guests, 'done').length} of ${guests.length} done`;
  if (state === 'in-doubt') return `Result UNKNOWN, ${count}`;
  if (inState(guests, 'unknown').length > 0) return `Closed, result unknown, ${count}`;
  return `${scene.audit?.some(({ body }) => body['stoppedBy']) ? 'Stopped' : 'FAILED'}, ${count}`;
}

/** The note and the leftovers of a run repeat what its steps have said, which is shown once. */
function problemLines(request: RequestRecord, guests: readonly MemberResult[], stillThere: readonly string[]) {
  const troubled = inState(guests, 'unknown', 'failed', 'refused', 'stopped');
  const lines = troubled.flatMap(troubleLines);
  const left = stillThere.flatMap((text) => text.split('\n')).filter((line) => !lines.includes(line));
  if (left.length > 0 && request.state === 'failed' && troubled.length > 0) left.unshift('Still there:');
  return [...lines, ...noteLines(request, troubled), ...left];
}

function noteLines({ note }: RequestRecord, troubled: readonly MemberResult[]): readonly string[] {
  const causes = troubled
    .flatMap(({ scene }) => failedRows(scene))
    .flatMap((row) => row.note.split('\n').filter(Boolean));
  const ofRun = note.split('\n').filter((line) => line !== '' && !causes.some((cause) => line.endsWith(cause)));
  return ofRun.map(capitalizeUnlessName);
}

const failedRows = ({ steps }: RequestCardContext) =>
  steps.filter(
    (row) => !isUndoStep(row) && (row.state === 'in-doubt' || (row.state === 'failed' && !wasRestoreStopped(steps))),
  );

const ownFailedCard = ({ request, scene: { command, steps } }: Pick<MemberResult, 'request' | 'scene'>) =>
  command?.failedResult?.(request.plan, { ...request, steps });

function troubleLines({ label, request, scene, state }: MemberResult): readonly CardText[] {
  const { command, steps } = scene;
  const run = { ...request, steps };
  const own = state === 'failed' ? ownFailedCard({ request, scene }) : undefined;
  const causes = failedRows(scene).flatMap(({ says, note }) => `${says}: ${note}`.split('\n'));
  return [
    state === 'unknown'
      ? `? ${label}: result UNKNOWN`
      : `✗ ${label}: ${failureInWords(request, scene, state !== 'failed')}`,
    ...(own ? [own.title, ...(own.lines ?? [])] : causes),
    ...stepWarningLines(request, steps),
    ...(command?.progress?.(request.plan, run)?.lines ?? []),
  ];
}

function resultTitles(done: readonly DoneGuest[]): readonly CardText[] {
  return done.map(
    ({ card: { title, tone }, label }) =>
      `${MARKS[tone] ?? '⚠'} ${title.includes(label) ? title : `${label}: ${title}`}`,
  );
}

function joinTexts(done: readonly DoneGuest[], part: 'lines' | 'details', total: number): readonly CardText[] {
  const texts = done.flatMap(({ card, request }) =>
    (card[part] ?? []).map((says) => ({ guest: request.plan.target, says })),
  );
  // A command for one guest stays as it is, so that it can be copied.
  const commands = texts.filter(hasOwnCommand);
  const facts = texts.filter((text) => !commands.includes(text));
  return [...sayOnce(facts, total).flatMap(inPieces), ...commands.map(({ says }) => says)];
}

/** Blocks of the same kind become one, such as all lines to log in, and all entries for the SSH config. */
function joinCode(done: readonly DoneGuest[]): readonly string[] {
  const blocks = done.flatMap(({ card, label }) =>
    (card.code ?? []).map((block, kind) => ({ kind, text: `# ${label}\n${block}` })),
  );
  return [...Map.groupBy(blocks, ({ kind }) => kind).values()].map((same) => same.map(({ text }) => text).join('\n'));
}

/** The same button for several guests becomes one, such as the restart after a resize. */
function joinOffers(done: readonly DoneGuest[], scene: RequestCardContext): readonly CommandOffer[] {
  const offers = done.flatMap(({ card, vmid }) => (card.offers ?? []).map((offer) => ({ ...offer, vmid })));
  const groups = Map.groupBy(offers, ({ command, options }) => JSON.stringify([command, { ...options, vmid: '' }]));
  return [...groups.values()].flatMap((same): readonly CommandOffer[] => {
    const [first, second] = same;
    if (first && same.every(({ options }) => options['vmid'] === undefined)) return [first];
    if (!first || !second || !scene.commandNamed?.(first.command)?.severalGuests) return same;
    const label = first.label.replace(String(first.vmid), `${same.length} guests`);
    return [{ ...sameRequestFor(same, first.options), label }];
  });
}

/** A guest whose result is unknown, or that is left half changed, is not offered again: its change could happen twice. */
function waysToGoOn(joint: RequestRecord, guests: readonly MemberResult[], root: string) {
  const { id, state } = joint;
  const typed = optionsWithoutSetTime({ ...joint, options: optionsForAnybody(joint) });
  const repeatable = guests.filter(
    ({ request: { left, plan }, scene }) =>
      left.length === 0 || scene.steps.length === 0 || plan.steps.every(({ alone }) => alone),
  );
  const rest = inState(repeatable, 'stopped', 'not-begun');
  // A recovery words a failure itself if the guest stays on its new node, from where it cannot be recovered again.
  const hasMoved = (guest: MemberResult) => isJointRecovery(joint) && ownFailedCard(guest) !== undefined;
  const failed = inState(repeatable, 'failed', 'refused').filter((guest) => !hasMoved(guest));
  const lines: CardText[] = [];
  const offers: CommandOffer[] = [];
  if (state === 'in-doubt') {
    lines.push(
      cardText`Next: check what is unknown in Proxmox, then close this: ${asCode(`${root}run cancel id:${id}`)}`,
    );
    lines.push('Until then, other changes to a guest with an unknown result wait.');
    // The run keeps its names, such as that of a snapshot, and the locks of the unknown guests.
    const held = inState(guests, 'unknown').flatMap(({ request }) => request.plan.locks);
    const mustWait = ({ request: { plan } }: MemberResult) =>
      plan.reserves.length > 0 || plan.locks.some((lock) => held.includes(lock));
    if ([...rest, ...failed].some(mustWait)) return { lines: [...lines, 'This card then offers the rest.'], offers };
  }
  if (rest.length > 0) {
    const offer = { ...sameRequestFor(rest, typed), label: 'Go on with the rest' };
    const condition = joint.plan.steps.some(({ whileOff }) => whileOff) ? ', only while their node is off' : '';
    const line = cardText`To go on with the rest${condition}: ${asCode(`${root}${offer.line}`)}`;
    offers.push(offer);
    if (cardTextAsString(line).length <= LONGEST_CARD_LINE && mayBeRepeated(offer, offer.line)) lines.push(line);
  }
  const retried = failed[0] && failed.length === 1 ? failed[0].vmid : countOf(failed.length, 'guest');
  if (failed.length > 0) offers.push({ ...sameRequestFor(failed, typed), label: `Retry ${retried}` });
  return { lines, offers };
}
