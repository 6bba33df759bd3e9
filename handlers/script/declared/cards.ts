import type { Card, CommandOffer } from '../../../src/core/chat/card.ts';
import type { CardWithOffers, PlanPreview } from '../../../src/core/commands/command.ts';
import type { SiteScriptResult } from '../../../src/core/node-program/node-allowances.ts';
import { isNodeCall, type Plan } from '../../../src/core/plans/plan.ts';
import type { RunRecord } from '../../../src/core/plans/request.ts';
import { formatDuration, formatWholeDuration } from '../../../src/core/text/format.ts';
import { hideLiteralSecrets } from '../../../src/core/text/script-secrets.ts';
import { quoteForShell } from '../../../src/core/text/shell-word.ts';
import { previewCard, resultCard } from '../../cards/change-cards.ts';
import { lastLinesForCard } from '../../service/units/last-lines.ts';
import type { ScriptIntent } from './plan.ts';

export function scriptPreviewCard(plan: Plan<ScriptIntent>): PlanPreview {
  const { summary, values, timeout, sha256, output } = plan.intent;
  const says = `The script runs as root, for at most ${formatWholeDuration(timeout)}. This cannot be undone.`;
  const lines: string[] = [];
  if (output === 'card') lines.push('What it prints is posted here.');
  const script = scriptTextOf(plan);
  const shown = hideLiteralSecrets(script);
  if (shown !== script)
    lines.push('Each ***secret-N*** stands for one password or key in the script. Nothing else is hidden.');
  // Only a block of code is shown letter for letter: in a line, the id of a person would become their name.
  const args = values.map(({ name, value }, index) => `${name} ($${index + 1}): ${quoteForShell(value)}`);
  // When the script changes while a request waits, the next card names this as the difference.
  const version = { label: 'Version of the script', value: sha256.slice(0, 12) };
  return {
    ...previewCard(plan, lines, {
      summary,
      dangers: [{ code: 'no-undo', says }],
      details: [`SHA-256 ${sha256}`],
      facts: [version, ...plan.observations],
    }),
    code: [args.join('\n'), shown.trimEnd()].filter(Boolean),
  };
}

function scriptTextOf({ steps: [step] }: Plan): string {
  const script = step && isNodeCall(step.call) && 'script' in step.call.args ? step.call.args['script'] : undefined;
  if (typeof script !== 'string') throw new Error('the plan of a script has no script');
  return script;
}

/** The step has none if its script never began, or if the node could not say how it ended. */
const scriptResultOf = ({ steps }: RunRecord) => steps[0]?.result as SiteScriptResult | undefined;

export function scriptResultCard({ intent }: Plan<ScriptIntent>, run: RunRecord): CardWithOffers {
  const title = `Script OK: ${intent.name} ${intent.place}`;
  const result = scriptResultOf(run);
  if (!result)
    return resultCard(title, run, ['Exit code 0. What it printed was lost with the connection to the node.']);
  return withOutput(resultCard(title, run, [describeScriptEnd(result)]), intent, result, run);
}

/** A script without a result has not begun, and the bot's own card says why. */
export function failedScriptCard({ intent }: Plan<ScriptIntent>, run: RunRecord): CardWithOffers | undefined {
  const result = scriptResultOf(run);
  if (!result) return undefined;
  const lines = [describeScriptEnd(result), 'The script’s work may be half done. Nothing was undone.'];
  return withOutput(
    {
      title: `Script ${result.end === 'stopped' ? 'STOPPED' : 'FAILED'}: ${intent.name} ${intent.place}`,
      tone: 'bad',
      lines,
    },
    intent,
    result,
    run,
  );
}

/** Of a container's setup script, the node reports only the exit code. */
export type ScriptEnd = Partial<Pick<SiteScriptResult, 'end' | 'exit' | 'seconds'>>;

export function describeScriptEnd({ end, exit, seconds }: ScriptEnd): string {
  if (seconds === undefined) return `Exit code ${exit ?? 'unknown'}.`;
  const took = seconds < 1 ? 'less than 1 s' : formatDuration(seconds);
  if (end === 'late') return `The script was ended at its time limit, after ${took}.`;
  if (end === 'stopped') return `The script was stopped on request after ${took}, with all that it had started.`;
  if (end === 'flood') return `The script was ended after ${took}, because it printed too much.`;
  return `Exit code ${exit ?? 'unknown'}, after ${took}.`;
}

function withOutput(card: Card, intent: ScriptIntent, result: SiteScriptResult, { id }: RunRecord): CardWithOffers {
  const { lines = [] } = card;
  const details = [`SHA-256 ${intent.sha256}`];
  if (result.lastLines.length === 0) return { ...card, details, lines: [...lines, 'The script printed nothing.'] };
  const offers: CommandOffer[] = [{ label: 'Show output', command: 'script output', options: { id } }];
  if (intent.output === 'private')
    return { ...card, details, offers, lines: [...lines, 'The script’s output is only for those who may read files.'] };
  const shown = lastLinesForCard(result.lastLines);
  const code = [shown.join('\n')];
  if (shown.join('\n') === result.output.join('\n')) return { ...card, details, code };
  const lacksLines = result.cut || shown.length < result.lastLines.length;
  const note = lacksLines ? 'Only its last lines are shown.' : 'Long lines are shortened.';
  return { ...card, details, code, offers, lines: [...lines, note] };
}
