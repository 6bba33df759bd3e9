import type { CommandOption } from '../../../src/core/commands/command.ts';
import { type SiteScript, type SiteScriptOption, whyNotScriptValue } from '../../../src/core/site/site-scripts.ts';
import { truncate } from '../../../src/core/text/untrusted.ts';
import { setTimeOption } from '../../options/at-option.ts';
import { defineOption, guestOption, nodeOption, optional, quoteTyped } from '../../options/index.ts';

/** Turns a script's declaration into the options of its command. Every value is text, as the script gets it. */

export type ScriptOptions = Readonly<Record<string, CommandOption<string | undefined>>>;

export const targetOptionName = ({ guests }: SiteScript): 'vmid' | 'node' => (guests ? 'vmid' : 'node');

/** A script with a single target needs nobody to name it. */
export function onlyTargetOf({ guests, nodes }: SiteScript): string | undefined {
  const targets = guests ?? nodes;
  return typeof targets === 'object' && targets.length === 1 ? String(targets[0]) : undefined;
}

/** Whether it takes a list, tag or pool. After a failure, src/runs/sequence/run.ts skips the remaining guests. */
export const runsInSeveralGuests = (script: SiteScript): boolean =>
  script.guests !== undefined && script.risk !== 'destructive' && onlyTargetOf(script) === undefined;

/**
 * The summaries of `vmid` and `at` are shorter than elsewhere. Released configs may fill Discord's menu up to the 130
 * characters that src/config/site-scripts.ts keeps free for each script.
 */
export function optionsOfScript(script: SiteScript): ScriptOptions {
  const declared = script.options.map((option) => [option.name, toCommandOption(option)] as const);
  const options = { [targetOptionName(script)]: scriptTargetOption(script), ...Object.fromEntries(declared) };
  if (script.risk === 'destructive' || 'at' in options) return options;
  return { ...options, at: { ...(setTimeOption as CommandOption<string | undefined>), summary: 'When' } };
}

function scriptTargetOption(script: SiteScript): CommandOption<string | undefined> {
  const targets = script.guests ?? script.nodes;
  const suggestsOnly = typeof targets === 'object' ? targets.map(String) : undefined;
  const option = { ...(script.guests ? { ...guestOption, summary: 'Guest' } : nodeOption), suggestsOnly };
  if (onlyTargetOf(script) === undefined) return option;
  return optional(option, `${option.summary}; default: its only one`);
}

/** Discord takes no longer description. */
const MAX_SUMMARY_LENGTH = 100;

function toCommandOption(declared: SiteScriptOption): CommandOption<string | undefined> {
  const { name, summary } = declared;
  const option = defineOption<string>({
    summary,
    example: `${name}:${exampleValueOf(declared)}`,
    choices: declared.type === 'choice' ? declared.choices : undefined,
    range: declared.type === 'number' ? { min: declared.min, max: declared.max } : undefined,
    read(typed) {
      const value = asDeclared(typed, declared);
      const why = whyNotScriptValue(declared, value);
      return why === undefined ? { value } : { problem: `${quoteTyped(typed)} ${why}` };
    },
  });
  if (declared.default === undefined) return option;
  return optional(option, truncate(`${summary}; default: ${declared.default}`, MAX_SUMMARY_LENGTH));
}

/** Phones begin a word with a capital, and a shell would read `010` as eight. */
function asDeclared(typed: string, declared: SiteScriptOption): string {
  if (declared.type === 'number') return typed.replace(/^0+(?=\d)/, '');
  if (declared.type === 'text') return typed;
  return declared.choices.find((choice) => choice.toLowerCase() === typed.toLowerCase()) ?? typed;
}

/** Nobody can make up a text that fits a pattern, so it is left as a gap. */
export function exampleValueOf(option: SiteScriptOption): string {
  if (option.default !== undefined && !/[\s"']/.test(option.default)) return option.default;
  if (option.type === 'number') return String(option.max);
  if (option.type === 'choice') return option.choices[0] ?? '…';
  return '…';
}
