import { type Command, defineCommand, type PlanContext } from '../../../src/core/commands/command.ts';
import { type SiteScript, scriptAsCommand, scriptCommandName } from '../../../src/core/site/site-scripts.ts';
import { failedScriptCard, scriptPreviewCard, scriptResultCard } from './cards.ts';
import { scriptListCommand } from './list.ts';
import { exampleValueOf, onlyTargetOf, optionsOfScript, runsInSeveralGuests, targetOptionName } from './options.ts';
import { scriptOutput } from './output.ts';
import { planScript, type ScriptIntent } from './plan.ts';

/** Makes a command of each script that the site declares, and adds the two that show scripts and their output. */
export function commandsOfScripts(scripts: readonly SiteScript[]): readonly Command[] {
  if (scripts.length === 0) return [scriptOutput];
  return [...scripts.map(commandOfScript), scriptListCommand(scripts), scriptOutput];
}

function commandOfScript(script: SiteScript): Command {
  return defineCommand({
    ...scriptAsCommand(script.name, script.risk),
    summary: script.summary,
    examples: [exampleOf(script)],
    options: optionsOfScript(script),
    positional: [targetOptionName(script)],
    needsSsh: { verbs: ['script.run'] },
    severalGuests: runsInSeveralGuests(script),
    version: 1,
    plan: (values, context: PlanContext<ScriptIntent>) => planScript(script, values, context),
    preview: scriptPreviewCard,
    result: scriptResultCard,
    failedResult: failedScriptCard,
  });
}

/** It names no target, since everybody reads it, and not everybody may see every guest. */
function exampleOf(script: SiteScript): string {
  const words = [scriptCommandName(script.name)];
  if (onlyTargetOf(script) === undefined) words.push(`${targetOptionName(script)}:…`);
  for (const option of script.options) words.push(`${option.name}:${exampleValueOf(option)}`);
  return words.join(' ');
}
