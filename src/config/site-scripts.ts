import {
  type ScriptValueRule,
  type SiteScript,
  type SiteScriptOption,
  whyNotScriptValue,
} from '../core/site-scripts.ts';
import { readScript } from './defaults.ts';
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
  if (!file.text.startsWith('#!')) throw new Error(`${path} must begin with a line such as #!/bin/sh`);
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
export function crossCheckScripts(config: Pick<Config, 'scripts' | 'clusters'>): string[] {
  return Object.entries(config.scripts).flatMap(([name, script]) =>
    findScriptProblems(name, script, config).map((line) => `scripts.${name}${line}`),
  );
}

/** These are commands of the bot under the same noun. */
const RESERVED_SCRIPTS = ['list', 'show', 'output'];
/** The bot gives these options to the command itself. */
const RESERVED_OPTIONS = ['vmid', 'node', 'cluster', 'reason'];
const MAX_OPTIONS = 8;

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
  for (const [option, declared] of options) {
    const problem = findOptionProblem(option, declared);
    if (problem) problems.push(`.options.${option}${problem}`);
  }
  return problems;
}

function findPlaceProblems({ clusters, nodes }: DeclaredScript, config: Pick<Config, 'clusters'>): string[] {
  const all = Object.keys(config.clusters);
  // The same number is another guest in another cluster.
  if (!clusters && all.length > 1)
    return [`: there are several clusters: say on which it may run, clusters: [${all[0]}]`];
  const unknown = clusters?.find((cluster) => !all.includes(cluster));
  if (unknown !== undefined) return [`.clusters: there is no cluster ${unknown}`];
  const shells = (clusters ?? all).map((cluster) => config.clusters[cluster]?.shell);
  if (shells.includes(undefined)) return [': scripts run over SSH, so its cluster needs shell: (bascule init adds it)'];
  if (nodes === undefined || nodes === 'all') return [];
  const reached = shells.flatMap((shell) => Object.keys(shell?.nodes ?? {}));
  return nodes.filter((node) => !reached.includes(node)).map((node) => `.nodes: ${node} is not in shell.nodes`);
}

function findOptionProblem(name: string, declared: DeclaredOption): string | undefined {
  const { choices, min, max, pattern, maxLength } = declared;
  if (RESERVED_OPTIONS.includes(name)) return `: the bot has an option ${name} itself: choose another name`;
  if ([choices, max, pattern].filter((one) => one !== undefined).length !== 1)
    return ': say which values it takes, with one of choices, max and pattern';
  if (min !== undefined && max === undefined) return '.min: it goes only with max';
  if (min !== undefined && max !== undefined && min > max) return '.min: it is greater than max';
  if (maxLength !== undefined && pattern === undefined) return '.maxLength: it goes only with pattern';
  const patternProblem = pattern === undefined ? undefined : findPatternProblem(pattern);
  if (patternProblem) return `.pattern: ${patternProblem}`;
  const odd = choices?.findIndex((choice) => !/^\w[\w.:/@+=-]{0,63}$/.test(choice)) ?? -1;
  if (odd >= 0)
    return `.choices.${odd}: it must be one word of letters, digits and . _ : / @ + = -, and begin with a letter or digit`;
  if (choices && new Set(choices.map((choice) => choice.toLowerCase())).size < choices.length)
    return '.choices: one is there twice';
  const why = declared.default === undefined ? undefined : whyNotScriptValue(ruleOf(declared), declared.default);
  return why && `.default: it ${why}`;
}

function findPatternProblem(pattern: string): string | undefined {
  try {
    new RegExp(pattern);
  } catch {
    return "it is not a regular expression: write for example '[a-z0-9.-]+'";
  }
  return undefined;
}
