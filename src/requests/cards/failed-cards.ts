import { formatCommandLine } from '../../commands/parse.ts';
import { hasStages } from '../../core/changes/stages.ts';
import type { Card, CardText } from '../../core/chat/card.ts';
import type { CardWithOffers } from '../../core/commands/command.ts';
import { guestsNotStartedByBoot } from '../../core/operations/node/power.ts';
import { splitLeftovers } from '../../core/plans/leftover-lines.ts';
import { wasLeftAlone } from '../../core/plans/own-work.ts';
import { optionsForAnybody } from '../../core/plans/people-of-plan.ts';
import { titleInSentence } from '../../core/plans/plan-title.ts';
import { mayBeRepeated } from '../../core/plans/private-options.ts';
import type { RequestRecord } from '../../core/plans/request.ts';
import { optionsWithoutSetTime } from '../../core/plans/set-time.ts';
import { asCode, cardText } from '../../core/text/card-text.ts';
import { codeBlock, inDetails } from '../../core/text/folded.ts';
import { listAtMost } from '../../core/text/format.ts';
import { capitalizeUnlessName, linesOfNote } from '../refusal-cards.ts';
import { isNextStep } from './one-step.ts';
import { type RequestCardContext, requestFooter } from './plan-card.ts';
import { begunStepLines, isUndoStep, stepWarningLines } from './step-lines.ts';

/** The cards of a run that failed, was stopped, or ended with its result unknown. */

/** What has become of a run that did not end well. */
interface Aftermath {
  /** The result of a step was unknown, and a person has closed the run. Nothing else ends such a run. */
  readonly isClosed: boolean;
  readonly isUntouched: boolean;
  /** Some step that does not depend on the others has begun and was not undone. */
  readonly keepsIndependentSteps: boolean;
  /** A recovery has not given its guest back, whatever else it has undone. */
  readonly keepsGuest: boolean;
  readonly isUndone: boolean;
  /** What the steps said that were undone as a whole. */
  readonly undoneSteps: readonly string[];
  readonly stillThere: readonly string[];
}

export function failedRunCard(request: RequestRecord, scene: RequestCardContext): CardWithOffers {
  const { commands, stillThere } = splitLeftovers(request, scene.adminLogin);
  const aftermath = aftermathOf(request, scene, stillThere);
  const stops = scene.audit?.filter(({ body }) => body['stoppedBy']) ?? [];
  const isStopped = stops.some(({ kind }) => kind === 'undo');

  // The command of a plan in stages says itself what stays.
  const leftLines = hasStages(request.plan)
    ? stillThere.filter((line) => !isSaidIn(request.note, line))
    : aftermathLines(aftermath);
  // What the note and a leftover both say is shown once.
  const noteLines = request.note.split('\n').filter((line) => !leftLines.some((left) => left.endsWith(`: ${line}`)));
  const lines = [
    ...noteLines.map(capitalizeUnlessName),
    ...leftDownLines(request, scene),
    ...leftLines,
    ...stepWarningLines(request, scene.steps),
  ].flatMap<CardText>((line) => (typeof line === 'string' ? line.split('\n') : [line]));
  if (isStopped && aftermath.keepsIndependentSteps && !hasStages(request.plan)) {
    const begun = new Set(scene.steps.filter(({ state }) => state !== 'pending').map(({ name }) => name));
    const notBegun = request.plan.steps.filter(({ name }) => !begun.has(name));
    if (notBegun.length > 0) lines.push(`Not begun: ${notBegun.map(({ says }) => says).join('; ')}`);
  }
  // The same command plans only what is still to do. One that reports its own progress also makes its own offer.
  const { command } = request;
  const options = optionsWithoutSetTime({ ...request, options: optionsForAnybody(request) });
  const progress = scene.command?.progress?.(request.plan, { ...request, steps: scene.steps });
  const isUnfinished = scene.command?.plansWhatIsLeft && stops.length === 0 && !aftermath.isClosed;
  const offersRest = isUnfinished || (!progress && stops.some(({ body }) => body['stoppedBy'] !== 'person'));
  // The rest comes after any other step, and keeps its button.
  const isLater = !progress && lines.some(isNextStep);
  const lead = isUnfinished && !isLater ? 'Next: fix the cause, then go on with the rest' : 'To go on with the rest';
  const typed = formatCommandLine(command, options);
  const goOn = cardText`${lead}: ${asCode(scene.root + typed)}`;
  if (offersRest && mayBeRepeated(request, typed)) lines.push(isLater ? inDetails(goOn) : goOn);
  if (commands.length === 1) lines.push(BY_HAND);
  lines.push(...foldedCommandLines(commands));
  return {
    title: `${resultInWords(aftermath, isStopped)}: ${titleInSentence(request.plan)}`,
    tone: aftermath.isClosed ? 'plain' : 'bad',
    lines,
    offers: offersRest ? [{ label: 'Go on with the rest', command, options }] : undefined,
    code: commands.length === 1 ? commands : undefined,
    details: begunStepLines(scene.steps, [request.note, ...stillThere].join('\n')),
    footer: requestFooter(request, scene),
  };
}

const BY_HAND = 'To check or clear it by hand:';

/** Some of several lines only look and others delete, so each is a block of its own. */
function foldedCommandLines(commands: readonly string[]): readonly CardText[] {
  if (commands.length < 2) return [];
  const blocks = commands.map((command) => codeBlock(command));
  return ['Details has the lines to check or clear it by hand.', inDetails(BY_HAND), ...blocks];
}

/** Says how a run has ended, as the title of its card does: `FAILED, undone`. */
export const failureInWords = (request: RequestRecord, scene: RequestCardContext, isStopped: boolean): string =>
  resultInWords(aftermathOf(request, scene, splitLeftovers(request).stillThere), isStopped);

const MOST_GUESTS_NAMED = 20;

/** Names the guests that went down with a reboot, and whose start the run did not reach. */
function leftDownLines({ plan }: RequestRecord, { root, steps }: RequestCardContext): readonly CardText[] {
  const rows = new Map(steps.map((row) => [row.name, row]));
  const unreached = plan.steps.flatMap(({ name, probe }) => {
    const row = rows.get(name);
    const isOpen = !row || (row.state === 'pending' && !wasLeftAlone(row));
    return probe.kind === 'guest-running' && probe.want && isOpen ? [probe.vmid] : [];
  });
  return plan.steps.flatMap(({ name, probe }) => {
    const row = rows.get(name);
    if (probe.kind !== 'node-power' || row?.state !== 'done' || row.sent === 0) return [];
    const started = probe.starts?.filter((vmid) => !guestsNotStartedByBoot(row.result).includes(vmid));
    const names = (plan.guests ?? [])
      .filter(({ vmid }) => probe.goes?.includes(vmid) && unreached.includes(vmid) && !started?.includes(vmid))
      .map((guest) => (guest.isHidden ? 'guests that you may not see' : `${guest.vmid} ${guest.name}`));
    if (names.length === 0) return [];
    return [
      `These guests are still off after the reboot of ${probe.node}: ${listAtMost([...new Set(names)], MOST_GUESTS_NAMED)}.`,
      cardText`Next: start the guests that should run. This lists them: ${asCode(`${root}node show node:${probe.node}`)}`,
    ];
  });
}

/** The line names a step, and then what was seen of it. */
const isSaidIn = (note: string, line: string): boolean => note.includes(line.replace(/^[^:]*: /, ''));

function aftermathOf(
  { plan }: RequestRecord,
  { audit = [], steps }: RequestCardContext,
  stillThere: readonly string[],
): Aftermath {
  const notUndone = steps.filter(({ state }) => state !== 'pending' && state !== 'undone').map(({ name }) => name);
  const done = steps.filter(({ ours, state }) => state === 'done' && ours).map(({ name }) => name);
  return {
    isClosed:
      audit.some(({ body }) => body['isUnknown']) ||
      steps.some((step) => step.state === 'in-doubt' && !isUndoStep(step)),
    isUntouched: steps.length === 0,
    keepsIndependentSteps:
      plan.steps.some(({ alone, name }) => alone && notUndone.includes(name)) ||
      (hasStages(plan) && steps.some(({ state }) => state === 'done')),
    keepsGuest: plan.recovery !== undefined && plan.steps.some(({ name, undo }) => undo?.length && done.includes(name)),
    isUndone: steps.some((step) => step.state === 'undone' || (step.state === 'done' && isUndoStep(step))),
    undoneSteps: steps.filter(({ state }) => state === 'undone').map(({ says }) => says),
    stillThere,
  };
}

function resultInWords(aftermath: Aftermath, isStopped: boolean): string {
  if (aftermath.isClosed) return 'Closed, result unknown';
  const ended = isStopped ? 'Stopped' : 'FAILED';
  if (aftermath.isUntouched) return `${ended}, nothing changed`;
  if (aftermath.stillThere.length > 0 || aftermath.keepsGuest) return `${ended}, partly done`;
  if (aftermath.keepsIndependentSteps) return `${ended} in part`;
  if (aftermath.isUndone) return `${ended}, undone`;
  return ended;
}

function aftermathLines(aftermath: Aftermath): readonly string[] {
  if (aftermath.isClosed) return aftermath.stillThere;
  if (aftermath.stillThere.length > 0) {
    // The title says only "partly done", and the cause above may speak of a guest that is gone by now.
    const undone = aftermath.undoneSteps.length > 0 ? [`Undone: ${aftermath.undoneSteps.join('; ')}`] : [];
    return [...undone, 'Still there:', ...aftermath.stillThere];
  }
  if (aftermath.isUntouched || aftermath.isUndone || aftermath.keepsGuest) return [];
  if (aftermath.keepsIndependentSteps) return ['The finished steps were not undone.'];
  return ['There is nothing to clean up.'];
}

export function unknownResultCard(request: RequestRecord, scene: RequestCardContext): Card {
  const { commands, stillThere } = splitLeftovers(request, scene.adminLogin);
  const { locks, target } = request.plan;
  const label = target.vmid === undefined ? target.name : `${target.vmid} ${target.name}`;
  const lines = [
    ...linesOfNote(request.note),
    ...stillThere.flatMap((line) => line.split('\n')),
    ...stepWarningLines(request, scene.steps),
    cardText`Next: check ${label} in Proxmox, then close this: ${asCode(`${scene.root}run cancel id:${request.id}`)}`,
  ];
  if (locks.length > 0) lines.push(`Until then, other changes to ${label} wait.`);
  lines.push(...foldedCommandLines(commands));
  return {
    title: `Result UNKNOWN: ${titleInSentence(request.plan)}`,
    tone: 'bad',
    lines,
    code: commands.length === 1 ? commands : undefined,
    details: begunStepLines(scene.steps, [request.note, ...stillThere].join('\n')),
    footer: requestFooter(request, scene),
  };
}
