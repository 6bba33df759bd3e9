import { parseArgs } from 'node:util';
import { fail } from '../core/failure.ts';
import { findClosestMatch } from '../core/text/closest-match.ts';
import { generalHelp, helpForVerbs, optionUsage, versionText } from './help.ts';
import { yesNoInitFlags } from './init/flags.ts';
import type { CliOption, OptionValues } from './option-values.ts';
import { CLI_VERBS, type CliVerb } from './verbs.ts';

/** A command line asks for help or the version, or names a verb with the words and options that it takes. */
export type ParsedCommandLine =
  | { readonly help: string }
  | {
      readonly name: string;
      readonly verb: CliVerb;
      readonly words: readonly string[];
      readonly options: OptionValues;
      /** The config was given with `--config` or `BASCULE_CONFIG`. */
      readonly isConfigNamed: boolean;
    };

type OptionToken = Extract<ReturnType<typeof tokenize>[number], { readonly kind: 'option' }>;

/** The options of all verbs. An option takes the same kind of value in every verb that has it. */
const allOptions: ReadonlyMap<string, CliOption> = new Map(
  [...CLI_VERBS.values()].flatMap(({ options }) => Object.entries(options)),
);

/** Reads the command line. Throws Failed for whatever its verb does not take. */
export function readArguments(argv: readonly string[]): ParsedCommandLine {
  const tokens = tokenize(argv);
  const typed = tokens.filter((token) => token.kind === 'positional').map(({ value }) => value);
  const given = tokens.filter((token): token is OptionToken => token.kind === 'option');
  const hasOption = (...names: readonly string[]) => given.some(({ name }) => names.includes(name));
  if (hasOption('version', 'v') || (typed[0] === 'version' && typed.length === 1)) return { help: versionText() };
  const asksHelp = typed[0] === 'help' || hasOption('help', 'h');
  const commandWords = typed[0] === 'help' ? typed.slice(1) : typed;
  if (!asksHelp) for (const option of given) assertOptionExists(option);
  if (commandWords.length === 0 || commandWords[0] === 'help') return { help: generalHelp() };
  const name = [commandWords.slice(0, 2).join(' '), commandWords[0] ?? ''].find((candidate) =>
    CLI_VERBS.has(candidate),
  );
  if (name === undefined) {
    if (asksHelp) return { help: helpForVerbs(verbsStartingWith(commandWords)) };
    return refuseVerb(commandWords);
  }
  if (asksHelp) return { help: helpForVerbs([name]) };
  const verb = CLI_VERBS.get(name);
  if (!verb) return refuseVerb(commandWords);
  const words = commandWords.slice(name.split(' ').length);
  const options = readOptionValues(given, name, verb);
  assertWordCount(name, verb, words);
  return { name, verb, words, options, isConfigNamed: hasOption('config') || Boolean(process.env['BASCULE_CONFIG']) };
}

function tokenize(argv: readonly string[]) {
  const options = Object.fromEntries(
    [...allOptions].map(([name, { value }]) => [name, { type: value ? ('string' as const) : ('boolean' as const) }]),
  );
  return parseArgs({
    args: [...argv],
    allowPositionals: true,
    strict: false,
    tokens: true,
    options: { ...options, help: { type: 'boolean', short: 'h' } },
  }).tokens;
}

function readOptionValues(given: readonly OptionToken[], name: string, verb: CliVerb): OptionValues {
  const values: Record<string, string | boolean | string[]> = {
    config: process.env['BASCULE_CONFIG'] || 'bascule.yaml',
  };
  for (const option of given) {
    const negated = negatedFlag(option.name);
    const definition = Object.entries(verb.options).find(([candidate]) => candidate === (negated ?? option.name))?.[1];
    if (!definition) return refuseOptionOfOtherVerb(negated ?? option.name, name, verb);
    const value = typedValue(option, definition, name);
    if (negated !== undefined) {
      values[negated] = false;
      continue;
    }
    const before = values[option.name];
    if (definition.many) {
      const earlier = Array.isArray(before) ? before : [];
      values[option.name] = [...earlier, String(value)];
    } else {
      // The last one counts, so that a script can add its own to a line that has one.
      values[option.name] = value;
    }
  }
  return values as unknown as OptionValues;
}

/** Returns `wake` for `no-wake`. */
const negatedFlag = (name: string): string | undefined => yesNoInitFlags.find((flag) => name === `no-${flag}`);

function typedValue({ name, value, inlineValue }: OptionToken, definition: CliOption, verb: string): string | true {
  if (definition.value === undefined) {
    if (value !== undefined) refuse(`--${name} takes no value`, `write only --${name}`);
    return true;
  }
  // What begins with a dash is the next option: the value of this one was forgotten.
  if (value === undefined || value === '' || (!inlineValue && /^-./.test(value)))
    return refuse(`--${name} has no value`, `bascule ${verb} ${optionUsage(name, definition)}`);
  return value;
}

function assertOptionExists({ name, rawName }: OptionToken): void {
  if (allOptions.has(negatedFlag(name) ?? name)) return;
  const suggestion = findClosestMatch(name, [...allOptions.keys()]);
  let why = `there is no option ${rawName}`;
  if (suggestion) why += `, did you mean --${suggestion}?`;
  refuse(why, 'add --help to the command to see its options');
}

function refuseOptionOfOtherVerb(option: string, name: string, { options }: CliVerb): never {
  const owners = [...CLI_VERBS].filter(([, verb]) => Object.hasOwn(verb.options, option)).map(([owner]) => owner);
  const why = `bascule ${name} has no option --${option}; it belongs to bascule ${owners.join(' and bascule ')}`;
  if (Object.keys(options).length === 0) return refuse(why, `bascule ${name}`);
  return refuse(why, `bascule ${name} --help shows its options`);
}

function maxWordCount({ words = '' }: CliVerb): number {
  if (words === '') return 0;
  return words.includes('…') ? Number.POSITIVE_INFINITY : 1;
}

function assertWordCount(name: string, verb: CliVerb, words: readonly string[]): void {
  const maxWords = maxWordCount(verb);
  if (words.length <= maxWords) return;
  const extra = words.slice(maxWords).join(' ');
  const why = `bascule ${name} does not take "${extra}"`;
  if (/\.ya?ml$/.test(extra)) refuse(why, `bascule ${name} --config ${extra}`);
  refuse(why, `bascule ${name} --help shows what it takes`);
}

/** A first word alone, such as `setup`, stands for all verbs that begin with it. */
function verbsStartingWith([first = '', ...more]: readonly string[]): readonly string[] {
  const names = [...CLI_VERBS.keys()].filter((name) => name.startsWith(`${first} `));
  if (names.length === 0 || more.length > 0) return refuseVerb([first, ...more]);
  return names;
}

/** Names the verb that was probably meant: by its second word alone (`check`), or written nearly so. */
function refuseVerb(commandWords: readonly string[]): never {
  const all = 'bascule --help lists all commands';
  const [first = '', second] = commandWords;
  const names = [...CLI_VERBS.keys()];
  const subcommands = names.filter((name) => name.startsWith(`${first} `));
  if (subcommands.length > 0 && second === undefined)
    return refuse(`bascule ${first} needs one more word`, listCommands(subcommands));
  const typed = commandWords.slice(0, 2).join(' ');
  const why = `there is no command "bascule ${typed}"`;
  if (subcommands.length > 0) {
    const secondWords = subcommands.map((name) => name.slice(first.length + 1));
    const suggestion = findNameWithWord(subcommands, findClosestMatch(second ?? '', secondWords));
    if (suggestion) return refuse(`${why}, did you mean bascule ${suggestion}?`, all);
    return refuse(why, listCommands(subcommands));
  }
  const suggestion =
    names.find((name) => name.split(' ')[1] === (second ?? first)) ??
    findClosestMatch(typed, names) ??
    findClosestMatch(first, names) ??
    findNameWithWord(names, findClosestMatch(second ?? first, splitIntoWords(names)));
  if (suggestion) return refuse(`${why}, did you mean bascule ${suggestion}?`, all);
  return refuse(why, all);
}

const listCommands = (names: readonly string[]): string => names.map((name) => `bascule ${name}`).join(', or ');

const splitIntoWords = (names: readonly string[]): readonly string[] => names.flatMap((name) => name.split(' '));

const findNameWithWord = (names: readonly string[], word: string | undefined): string | undefined =>
  names.find((name) => word !== undefined && name.split(' ').includes(word));

function refuse(why: string, next: string): never {
  return fail('bad-input', { what: 'Nothing was done', why, next });
}
