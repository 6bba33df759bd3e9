import { typedAgain } from '../commands/parse.ts';
import type { Card } from '../core/card.ts';
import type { Answered } from '../core/command.ts';
import { wayBack } from '../core/plan.ts';
import { planned } from '../core/plan-title.ts';
import {
  type RequestRecord,
  type RunRecord,
  STOPPED_ON_REQUEST,
  type StepRecord,
  warningsOf,
} from '../core/request.ts';
import { duration } from '../core/text/format.ts';
import { said } from '../core/text/said.ts';
import { quoted } from './denial.ts';
import { sentence } from './failures.ts';
import { buttonRef, type CardScene, footer, planCard } from './plan-card.ts';
import { waitingCard } from './waiting.ts';

/** The one card of a request, in whatever state it is; what a command itself shows is in its handler. */
export function requestCard(request: RequestRecord, scene: CardScene): Answered {
  switch (request.state) {
    case 'waiting':
      return waitingCard(request, scene);
    case 'approved':
      return approvedCard(request, scene);
    case 'running':
    case 'undoing':
      return runningCard(request, scene);
    case 'done':
      return doneCard(request, scene);
    case 'failed':
      return failedCard(request, scene);
    case 'in-doubt':
      return unknownCard(request, scene);
    default:
      return endedCard(request, scene);
  }
}

function approvedCard(request: RequestRecord, scene: CardScene): Card {
  const card = planCard(request, scene);
  return {
    ...card,
    title: `Approved, ${request.note ? 'not started yet' : 'starts now'}: ${planned(request.plan)}`,
    tone: 'busy',
    lines: [...(request.note ? request.note.split('\n').map(sentence) : []), ...(card.lines ?? [])],
    // Only while it waits for another run is there time to change one's mind.
    ...(request.note
      ? { actions: [{ ref: buttonRef(request.id, 'withdraw', request.fingerprint), label: 'Cancel request' }] }
      : {}),
    footer: footer(request, scene),
  };
}

/** A step that runs is never cut off: the only one, without a way back, cannot be stopped. */
const stops = ({ plan }: RequestRecord): boolean => plan.steps.length > 1 || wayBack(plan);

function runningCard(request: RequestRecord, scene: CardScene): Card {
  const total = request.plan.steps.length;
  const own = scene.steps.filter((step) => !step.name.startsWith('undo:'));
  const done = own.filter((step) => step.state === 'done').length;
  const current = scene.steps.filter((step) => step.state === 'intent').map(({ says }) => says);
  const isUndoing = request.state === 'undoing';
  const step = total > 1 ? `, step ${Math.min(done + 1, total)} of ${total}` : '';
  const ends = current.length > 1 ? 'The steps that run now end first' : 'The step that runs now ends first';
  const then = wayBack(request.plan) ? 'then what was done is undone' : 'then nothing more begins';
  return {
    title: `${isUndoing ? 'Undoing' : scene.stopping ? 'Stopping' : `Running${step}`}: ${planned(request.plan)}`,
    tone: 'busy',
    lines: [...(isUndoing ? [sentence(request.note)] : []), ...(scene.stopping ? [`${ends}, ${then}.`] : [])],
    progress: { done, total, says: currentText(current) || (isUndoing ? 'Undoing what was done' : 'Getting ready') },
    ...(isUndoing || scene.stopping || !stops(request)
      ? {}
      : {
          actions: [
            {
              ref: buttonRef(request.id, 'stop', request.fingerprint),
              label: wayBack(request.plan) ? 'Stop and undo' : 'Stop here',
              style: 'danger' as const,
            },
          ],
        }),
    details: [...stepLines(scene.steps), ...(scene.log ? [scene.log] : [])],
    footer: footer(request, scene),
  };
}

/** The details name all of them. */
const currentText = ([first = '', ...others]: readonly string[]): string =>
  others.length > 0 ? `${first}, and ${others.length} more` : first;

const stepLines = (steps: readonly StepRecord[], said = ''): readonly string[] =>
  steps.filter(({ state }) => state !== 'pending').map((step) => stepLine(step, said));

const MARKS = {
  pending: '·',
  intent: '…',
  done: '✓',
  failed: '✗',
  'in-doubt': '?',
  undone: '↩',
  'undo-failed': '✗',
} as const;

/** A step does not repeat a reason that is `said` already. */
function stepLine({ endedAt, note, says, startedAt, state }: StepRecord, said: string): string {
  const seconds = startedAt !== undefined && endedAt !== undefined ? (endedAt - startedAt) / 1000 : undefined;
  const took = seconds === undefined ? '' : ` (${seconds < 10 ? `${seconds.toFixed(1)} s` : duration(seconds)})`;
  const why = note.split('\n')[0] ?? '';
  const ended = { failed: 'failed', 'in-doubt': 'result unknown', undone: 'undone' }[state as string];
  const result = ended !== undefined && state !== 'undone' && why !== '' && !said.includes(why) ? why : ended;
  return `${MARKS[state]} ${says}${result === undefined ? '' : `: ${result}`}${took}`;
}

function doneCard(request: RequestRecord, scene: CardScene): Answered {
  if (scene.lapse && !scene.over) return { ...scene.lapse.card, footer: footer(request, scene) };
  const run: RunRecord = {
    id: request.id,
    state: request.state,
    steps: scene.steps,
    left: request.left,
    approvedAt: request.approvedAt,
    startedAt: request.startedAt,
    endedAt: request.endedAt,
    ...(scene.over ? { over: true } : {}),
  };
  const result = scene.command?.result(request.plan, run) ?? {
    title: `Done: ${planned(request.plan)}`,
    tone: 'good' as const,
  };
  const { notes } = request.plan;
  const card = notes ? { ...result, lines: [...(result.lines ?? []), ...notes] } : result;
  const warnings = warningLines(
    request,
    scene.steps,
    (line) => scene.command?.tellsItself?.(request.plan, line) ?? false,
  );
  if (warnings.length === 0) return { ...card, footer: footer(request, scene) };
  return {
    ...card,
    title: `${card.title}, with WARNINGS`,
    tone: card.tone === 'bad' ? 'bad' : 'warning',
    lines: [...warnings, ...(card.lines ?? [])],
    footer: footer(request, scene),
  };
}

const MOST_WARNINGS = 12;

/** Of the steps that were done and stay. Where a run has several, each warning says of which it is. */
function warningLines(
  { plan }: RequestRecord,
  steps: readonly StepRecord[],
  isTold: (line: string) => boolean = () => false,
): readonly string[] {
  const lines = steps
    .filter(({ state }) => state === 'done')
    .flatMap((step) => {
      const [first, ...others] = warningsOf(step).filter((line) => !isTold(line));
      const heading = plan.steps.length > 1 ? `Warning (${step.says})` : 'Warning';
      return first === undefined ? [] : [`${heading}: ${first}`, ...others];
    });
  const more = lines.length - MOST_WARNINGS;
  return more > 1 ? [...lines.slice(0, MOST_WARNINGS), `… and ${more} more lines, in the thread`] : lines;
}

/** What to type on a node, and everything else that is still there. */
function leftOf({ left }: RequestRecord) {
  const code = left.filter((line) => line.startsWith('ssh '));
  const onlyLooks = code.every((line) => / (?:journalctl|grep|ls|cat) /.test(line));
  return { code, onlyLooks, rest: left.filter((line) => !line.startsWith('ssh ')) };
}

function failedCard(request: RequestRecord, scene: CardScene): Card {
  const { code, onlyLooks, rest } = leftOf(request);
  const stay = new Set(scene.steps.flatMap(({ name, state }) => (['pending', 'undone'].includes(state) ? [] : [name])));
  const isEach = request.plan.steps.some(({ alone, name }) => alone && stay.has(name));
  const isUndone = scene.steps.some(
    ({ name, state }) => state === 'undone' || (state === 'done' && name.startsWith('undo:')),
  );
  const isStopped = request.note.startsWith(STOPPED_ON_REQUEST);
  const begun = new Set(scene.steps.filter(({ state }) => state !== 'pending').map(({ name }) => name));
  const open = isStopped && isEach ? request.plan.steps.filter(({ name }) => !begun.has(name)) : [];
  // Only a person ends what nobody knew the result of.
  const isClosed = scene.steps.some(({ name, state }) => state === 'in-doubt' && !name.startsWith('undo:'));
  const result = isClosed
    ? ', result unknown'
    : scene.steps.length === 0
      ? ', nothing changed'
      : rest.length > 0
        ? ', partly done'
        : isEach
          ? ' in part'
          : isUndone
            ? ', undone'
            : '';
  const end = isClosed
    ? rest
    : rest.length > 0
      ? ['Still there:', ...rest]
      : scene.steps.length === 0 || isUndone
        ? []
        : [isEach ? 'What was done stays.' : 'There is nothing to clean up.'];
  return {
    title: `${isClosed ? 'Closed' : isStopped ? 'Stopped' : 'FAILED'}${result}: ${planned(request.plan)}`,
    tone: isClosed ? 'plain' : 'bad',
    lines: [
      ...request.note
        .split('\n')
        .filter((line) => !rest.some((left) => left.endsWith(`: ${line}`)))
        .map(sentence),
      ...end,
      ...warningLines(request, scene.steps),
      ...(open.length > 0 ? [`Not begun: ${open.map(({ says }) => says).join('; ')}`] : []),
      ...(code.length > 0 ? [onlyLooks ? 'To see what happened:' : 'To clear it:'] : []),
    ],
    ...(code.length > 0 ? { code } : {}),
    details: stepLines(scene.steps, [request.note, ...rest].join('\n')),
    footer: footer(request, scene),
  };
}

function unknownCard(request: RequestRecord, scene: CardScene): Card {
  const { code, rest } = leftOf(request);
  const { target } = request.plan;
  const what = target.vmid === undefined ? target.name : `${target.vmid} ${target.name}`;
  return {
    title: `Result UNKNOWN: ${planned(request.plan)}`,
    tone: 'bad',
    lines: [
      ...request.note.split('\n').map(sentence),
      ...rest,
      ...warningLines(request, scene.steps),
      `Next: check ${what} in Proxmox, then close this: ${scene.root}run cancel id:${request.id}`,
      ...(request.plan.locks.length > 0 ? [`Until then, other changes to ${what} wait.`] : []),
    ],
    ...(code.length > 0 ? { code } : {}),
    details: stepLines(scene.steps, [request.note, ...rest].join('\n')),
    footer: footer(request, scene),
  };
}

/** Denied, cancelled, expired or outdated: nothing was changed, and what it would have done is only for the record. */
function endedCard(request: RequestRecord, scene: CardScene): Card {
  const { facts = [], lines = [], details = [] } = planCard(request, scene);
  const { note, plan, state } = request;
  const denier = request.votes.find(({ kind }) => kind === 'deny');
  const by = / by (.+)$/.exec(note)?.[1];
  const result = {
    denied: denier ? `DENIED by ${scene.nameOf(denier.person)}` : 'DENIED by policy',
    withdrawn: by ? `Cancelled by ${by}` : 'Cancelled',
    expired: 'Expired',
    superseded: 'Outdated, see the newer card',
  }[state as string];
  const again = `${scene.root}${typedAgain(request.command, request.options)}`;
  return {
    title: `${result ?? state}: ${planned(plan)}`,
    tone: 'plain',
    lines: [
      ...quoted(denier?.reason),
      ...(note && !denier && by === undefined ? [sentence(note)] : []),
      'Nothing was changed.',
      ...(state === 'expired' && again.length <= LONGEST_AGAIN ? [`Next: if it is still needed, ${again}`] : []),
    ],
    details: [...lines, ...facts.map(({ label, value }) => said`${label}: ${value}`), ...details],
    footer: footer(request, scene),
  };
}

/** A command that is longer is in `approval show`. */
const LONGEST_AGAIN = 200;
