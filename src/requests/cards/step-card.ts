import type { CardWithOffers } from '../../core/commands/command.ts';
import { noteWithWarnings, type RequestRecord } from '../../core/plans/request.ts';
import { isScriptCall, outputOfStep, runsSiteScript } from '../../core/plans/script-stop.ts';
import type { StoredStep } from '../../core/store/store.ts';
import { linesAtMost } from '../../core/text/format.ts';

const PUBLIC_OUTPUT_LINES = 40;

const STEP_RESULTS: Readonly<Partial<Record<StoredStep['state'], string>>> = {
  failed: 'FAILED',
  'in-doubt': 'result UNKNOWN',
  'undo-failed': 'undo FAILED',
};

/**
 * A task that has failed or warned gets a message in the thread, and so does a step with output. Not everybody there may
 * read logs, so it has a button.
 */
export function stepCard({ id, plan }: RequestRecord, step: StoredStep): CardWithOffers | undefined {
  const output = outputOfStep(step) ?? [];
  const hasTrouble = step.state in STEP_RESULTS || (step.warnings ?? []).length > 0;
  if (step.upid === undefined ? output.length === 0 : !hasTrouble) return undefined;
  const card: CardWithOffers = {
    title: `${step.says}: ${STEP_RESULTS[step.state] ?? step.state}`,
    tone: step.state === 'done' ? 'plain' : 'bad',
    lines: linesAtMost(noteWithWarnings(step).split('\n'), 5),
    isUntyped: true,
  };
  if (step.upid !== undefined)
    return {
      ...card,
      footer: step.upid,
      offers: [{ label: 'Show log', command: 'task show', options: { id: step.upid } }],
    };
  if (!runsSiteScript(plan))
    return { ...card, offers: [{ label: 'Show output', command: 'script output', options: { id } }] };
  // The result of a site's own script has that button, and its `output:` says whether the channel may read along.
  const isPrivate = plan.steps.some(({ call }) => isScriptCall(call) && call.isOutputPrivate);
  return isPrivate ? undefined : { ...card, code: [output.slice(-PUBLIC_OUTPUT_LINES).join('\n')] };
}
