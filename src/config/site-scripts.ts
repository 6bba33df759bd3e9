import { isPortablePattern } from '../core/node-program/node-allowances.ts';
import {
  SCRIPT_COMMAND_OPTIONS,
  type ScriptValueRule,
  type SiteScript,
  type SiteScriptOption,
  whyNotScriptValue,
} from '../core/site/site-scripts.ts';
import { readScript } from './load-site-files.ts';
import type { Config } from './schema.ts';
import type { TextFile } from './text-file.ts';

type DeclaredScript = Config['scripts'][string];
type DeclaredOption = DeclaredScript['options'][string];

/** Reads the site's scripts from a config that was checked. What runs is what each file holds now. */
export function readSiteScripts(config: Pick<Config, 'scripts' | 'clusters'>): readonly SiteScript[] {
  return Object.entries(config.scripts).map(([name, { file, options, clusters, ...rest }]) => ({
    ...rest,
    ...readProgram(file),
    name,
    options: Object.entries(options).map(([option, declared]) => readOption(option, declared)),
    clusters: clusters ?? Object.keys(config.clusters),
  }));
}

function readProgram(path: string): TextFile {
  const file = readScript(path);
  if (!file.text.startsWith('#!/')) throw new Error(`${path} must begin with a line such as #!/bin/sh`);
  return file;
}

function readOption(name: string, declared: DeclaredOption): SiteScriptOption {
  const rule = ruleOf(declared);
  return { ...rule, name, summary: declared.summary ?? describeRule(rule), default: declared.default };
}

const DEFAULT_MAX_LENGTH = 64;

function ruleOf({
  choices,
  min = 0,
  max = 0,
  pattern,
  maxLength = DEFAULT_MAX_LENGTH,
}: DeclaredOption): ScriptValueRule {
  if (choices) return { type: 'choice', choices };
  if (pattern !== undefined) return { type: 'text', pattern, maxLength };
  return { type: 'number', min, max };
}

function describeRule(rule: ScriptValueRule): string {
  if (rule.type === 'choice') return `One of ${rule.choices.length} choices`;
  if (rule.type === 'number') return `A whole number from ${rule.min} to ${rule.max}`;
  return `Text of at most ${rule.maxLength} characters`;
}

/** Finds what is wrong with the declarations. Each line begins with the path of its setting. */
export function crossCheckScripts(config: Pick<Config, 'scripts' | 'clusters' | 'discord'>): string[] {
  const problems = Object.entries(config.scripts).flatMap(([name, script]) =>
    findScriptProblems(name, script, config).map((line) => `scripts.${name}${line}`),
  );
  return config.discord ? [...problems, ...findDiscordProblems(config)] : problems;
}

/** On Discord all scripts are verbs of one command. It may have 25 verbs, and 8,000 characters in names and texts. */
const DISCORD = { verbs: 25, characters: 8000 };
/** Upper bounds of what the bot adds: its own verbs, and to each script its own options. */
const ADDED_CHARACTERS = { once: 400, toEachScript: 130 };

function findDiscordProblems({ scripts }: Pick<Config, 'scripts'>): string[] {
  const most = DISCORD.verbs - RESERVED_SCRIPTS.length;
  let characters = ADDED_CHARACTERS.once;
  for (const [index, [name, { summary, options }]] of Object.entries(scripts).entries()) {
    if (index >= most)
      return [`scripts.${name}: Discord takes only ${most} scripts: join some by an option with choices`];
    characters += ADDED_CHARACTERS.toEachScript + name.length + summary.length;
    for (const [option, declared] of Object.entries(options)) characters += charactersOnDiscord(option, declared);
    if (characters > DISCORD.characters)
      return [`scripts.${name}: Discord takes no more text for all scripts: shorten summaries and lists of choices`];
  }
  return [];
}

/** Discord counts each choice twice, as a name and as a value. */
function charactersOnDiscord(name: string, declared: DeclaredOption): number {
  const { summary } = readOption(name, declared);
  const defaultNote = declared.default === undefined ? '' : `; default: ${declared.default}`;
  return name.length + summary.length + defaultNote.length + 2 * (declared.choices ?? []).join('').length;
}

/** Commands of the bot under the same noun. */
const RESERVED_SCRIPTS = ['list', 'output'];
const MAX_OPTIONS = 8;
/** The form of a button has no more fields on Discord. */
const MAX_ASKED_OPTIONS = 5;

function findScriptProblems(name: string, script: DeclaredScript, config: Pick<Config, 'clusters'>): string[] {
  const problems: string[] = [];
  if (RESERVED_SCRIPTS.includes(name)) problems.push(`: script ${name} is a command of the bot: choose another name`);
  if ((script.guests === undefined) === (script.nodes === undefined))
    problems.push(': say where it may run, with guests or with nodes, not both');
  try {
    readProgram(script.file);
  } catch (error) {
    problems.push(`.file: ${(error as Error).message}`);
  }
  problems.push(...findPlaceProblems(script, config));
  const options = Object.entries(script.options);
  if (options.length > MAX_OPTIONS) problems.push(`.options: a script may have ${MAX_OPTIONS}`);
  const required = options.filter(([, declared]) => declared.default === undefined);
  if (script.alerts.length > 0 && required.length > MAX_ASKED_OPTIONS)
    problems.push(`.alerts: a button can ask for ${MAX_ASKED_OPTIONS} options: give the others a default`);
  for (const [option, declared] of options) {
    const problem = findOptionProblem(option, declared);
    if (problem) problems.push(`.options.${option}${problem}`);
  }
  return problems;
}

function findPlaceProblems({ clusters, nodes }: DeclaredScript, config: Pick<Config, 'clusters'>): string[] {
  const all = Object.keys(config.clusters);
  // The same number is another guest in another cluster.
  const [first = ''] = all;
  if (!clusters && all.length > 1)
    return [`: there are several clusters: say on which it may run, clusters: [${first}]`];
  const unknown = clusters?.find((cluster) => !all.includes(cluster));
  if (unknown !== undefined) return [`.clusters: there is no cluster ${unknown}`];
  const shells = (clusters ?? all).map((cluster) => config.clusters[cluster]?.shell);
  // Without the node account the command itself says how to get it.
  if (nodes === undefined || nodes === 'all' || shells.includes(undefined)) return [];
  const reached = shells.flatMap((shell) => Object.keys(shell?.nodes ?? {}));
  return nodes.filter((node) => !reached.includes(node)).map((node) => `.nodes: ${node} is not in shell.nodes`);
}

function findOptionProblem(name: string, declared: DeclaredOption): string | undefined {
  const { choices, min, max, pattern, maxLength } = declared;
  if (SCRIPT_COMMAND_OPTIONS.includes(name)) return `: the bot has an option ${name} itself: choose another name`;
  // Options are looked up in plain objects, each of which has a `constructor`.
  if (name in Object.prototype) return `: ${name} cannot be the name of an option: choose another`;
  if ([choices, max, pattern].filter((one) => one !== undefined).length !== 1)
    return ': say which values it takes, with one of choices, max and pattern';
  if (min !== undefined && max === undefined) return '.min: it goes only with max';
  if (min !== undefined && max !== undefined && min > max) return '.min: it is greater than max';
  if (maxLength !== undefined && pattern === undefined) return '.maxLength: it goes only with pattern';
  if (pattern !== undefined && !isPortablePattern(pattern))
    return ".pattern: it must be a regular expression of classes, groups, |, repeats, \\d and \\w, such as '[a-z0-9.-]+'";
  const odd = choices?.findIndex((choice) => !/^\w[\w.:/@+=-]{0,63}$/.test(choice)) ?? -1;
  if (odd >= 0)
    return `.choices.${odd}: it must be one word of letters, digits and . _ : / @ + = -, and begin with a letter or digit`;
  if (choices && new Set(choices.map((choice) => choice.toLowerCase())).size < choices.length)
    return '.choices: one is there twice';
  const why = declared.default === undefined ? undefined : whyNotScriptValue(ruleOf(declared), declared.default);
  return why && `.default: it ${why}`;
}
