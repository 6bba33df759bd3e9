import { toSeconds } from '../../core/basics/time-units.ts';
import { LONGEST_CARD_LINE, leadingLinesWithin } from '../../core/chat/card-limits.ts';
import type { RequestRecord, StepRecord } from '../../core/plans/request.ts';
import { countOf, formatDuration } from '../../core/text/format.ts';
import { truncate } from '../../core/text/untrusted.ts';

const MARKS = {
  pending: '·',
  intent: '…',
  done: '✓',
  failed: '✗',
  'in-doubt': '?',
  undone: '↩',
  'undo-failed': '✗',
} as const;

const MAX_WARNING_LINES = 12;
/** This leaves room among Slack's details for the newest line of the log. */
const ROOM_FOR_STEPS = 820;
const MAX_STEP_LINES = 20;
const MAX_UNFINISHED_FIRST = 5;

export const isUndoStep = ({ name }: Pick<StepRecord, 'name'>): boolean => name.startsWith('undo:');

/**
 * Each step that has begun gets one line. Of a long run only the newest stay, and those that run or have failed. A line
 * does not repeat a reason that stands in `alreadyShown`.
 */
export function begunStepLines(steps: readonly StepRecord[], alreadyShown = ''): readonly string[] {
  const lineOf = (step: StepRecord) =>
    truncate(
      `${MARKS[step.state]} ${step.says}${resultSuffix(step, alreadyShown)}${durationSuffix(step)}`,
      LONGEST_CARD_LINE,
    );
  const begun = steps.filter(({ state }) => state !== 'pending');
  const unfinished = begun.filter(({ state }) => state !== 'done' && state !== 'undone').slice(-MAX_UNFINISHED_FIRST);
  const wanted = [...new Set([...begun.slice(-MAX_STEP_LINES), ...unfinished].reverse())];
  const shown = new Set(wanted.slice(0, leadingLinesWithin(wanted.map(lineOf), ROOM_FOR_STEPS).length));
  const lines = begun.filter((step) => shown.has(step)).map(lineOf);
  if (shown.size === begun.length) return lines;
  return [`${countOf(begun.length - shown.size, 'earlier step')}, then:`, ...lines];
}

function resultSuffix({ note, state }: StepRecord, alreadyShown: string): string {
  if (state === 'undone') return ': undone';
  if (state !== 'failed' && state !== 'in-doubt') return '';
  const [why] = note.split('\n');
  if (why && !alreadyShown.includes(why)) return `: ${why}`;
  return state === 'failed' ? ': failed' : ': result unknown';
}

function durationSuffix({ startedAt, endedAt }: StepRecord): string {
  if (startedAt === undefined || endedAt === undefined) return '';
  const seconds = toSeconds(endedAt - startedAt);
  if (seconds < 10) return ` (${seconds.toFixed(1)} s)`;
  return ` (${formatDuration(seconds)})`;
}

/** Lists the warnings of the steps that are done and stay. Where a run has several steps, each warning names its own. */
export function stepWarningLines(
  { plan }: RequestRecord,
  steps: readonly StepRecord[],
  isAlreadyShown: (line: string) => boolean = () => false,
): readonly string[] {
  const lines: string[] = [];
  for (const step of steps) {
    if (step.state !== 'done') continue;
    const [first, ...others] = (step.warnings ?? []).filter((line) => !isAlreadyShown(line));
    if (first === undefined) continue;
    const heading = plan.steps.length > 1 ? `Warning (${step.says})` : 'Warning';
    lines.push(`${heading}: ${first}`, ...others);
  }
  const surplus = lines.length - MAX_WARNING_LINES;
  if (surplus <= 1) return lines;
  return [...lines.slice(0, MAX_WARNING_LINES), `… and ${surplus} more lines, in the thread`];
}
