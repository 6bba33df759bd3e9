import { type Command, shownName } from '../core/command.ts';
import { fail } from '../core/failure.ts';
import { withoutSurroundings } from '../core/text/addressed.ts';
import { checkName, nearest } from './names.ts';
import { readOptions } from './read-options.ts';
import { isRequired, type Registry } from './registry.ts';
import { checkClosed, cutTokens, type Token } from './tokens.ts';
import { typedAgain } from './typed-again.ts';

export { nearest, typedAgain };

/** A command with its options as text, nothing checked yet but their names. */
export interface Parsed {
  readonly command: Command;
  readonly options: Readonly<Record<string, string>>;
}

/** What an admin types out of habit, as our command or as a hint; handlers/aliases.ts. */
export type Aliases = (words: readonly string[]) => { readonly text: string } | { readonly hint: string } | undefined;

/** Reads `noun verb name:value …`. Throws Failed with a suggestion for everything it cannot read. */
export function parseText(typed: string, registry: Registry, aliases: Aliases, root: string): Parsed {
  const text = withoutSurroundings(typed, root);
  const tokens = cutTokens(text);
  const bare = tokens.filter(({ name }) => name === undefined).map(({ value }) => plainWord(value));
  if (tokens.length === 0) return helpOn('', registry);
  if (isHelp(bare[0])) return helpOn(bare.slice(1).join(' ') || typedValue(tokens, 'command'), registry);
  const found = findCommand(bare, registry);
  if (found) {
    if (asksHelp(found.command, tokens, found.used)) return helpOn(bare.slice(0, found.used).join(' '), registry);
    return { command: found.command, options: readOptions({ ...found, text }, registry, root) };
  }
  const help = bare.filter((word) => !isHelp(word));
  if (help.length < bare.length) return helpOn(help.join(' '), registry);
  for (const token of tokens) checkClosed(token, text);
  const { before, words, behind } = aroundHead(tokens, text);
  const known = aliases(words);
  if (known && 'text' in known)
    return parseText([before, known.text, behind].join(' '), registry, () => undefined, root);
  if (known)
    return fail('bad-input', {
      what: `Not run: ${words.join(' ')}`,
      why: 'Bascule has commands of its own',
      next: known.hint,
    });
  return unknownCommand(bare, registry, root);
}

/** A phone makes `—schedule` of `--schedule`, and `off–query` of a hyphen. */
const plainWord = (word: string): string =>
  word.replace(/^[–—](?=[a-z])/i, '--').replace(/[\u2010-\u2015\u2212]/g, '-');

const isHelp = (word: string | undefined): boolean => ['--help', '-h', '?', 'help'].includes(word?.toLowerCase() ?? '');

/** `ct create --help`, `ct create hostname:a ?`. In a text for people, as in `reason:we need help`, it is a word. */
function asksHelp(command: Command, tokens: readonly Token[], used: number): boolean {
  const named = tokens.findIndex(({ name }) => name !== undefined && command.options[name]?.takes === 'line');
  const words = (named < 0 ? tokens : tokens.slice(0, named)).filter(({ name }) => name === undefined).slice(used);
  const [first] = command.positional ?? [];
  const isText = first !== undefined && command.options[first]?.takes === 'line' && words.length > 1;
  return !isText && words.some(({ value, quoted }) => !quoted && isHelp(value));
}

function helpOn(about: string | undefined, registry: Registry): Parsed {
  const help = registry.commands.get('help');
  if (!help) return unknownCommand(['help'], registry, '');
  return { command: help, options: about ? { command: about } : {} };
}

const typedValue = (tokens: readonly Token[], wanted: string): string | undefined =>
  tokens.find(({ name }) => name === wanted)?.value;

/** The first bare words, which a habit may be, and what stood before and behind them as it was typed. */
function aroundHead(tokens: readonly Token[], text: string) {
  const first = tokens.findIndex(({ name }) => name === undefined);
  const end = tokens.findIndex(({ name }, i) => i > first && name !== undefined);
  const last = end < 0 ? tokens.length : end;
  return {
    before: first < 0 ? text : text.slice(0, tokens[first]!.from),
    words: first < 0 ? [] : tokens.slice(first, last).map(({ value }) => plainWord(value)),
    behind: end < 0 ? '' : text.slice(tokens[end]!.from),
  };
}

function findCommand(
  words: readonly string[],
  registry: Registry,
): { readonly command: Command; readonly used: number } | undefined {
  for (const used of [2, 1]) {
    if (words.length < used) continue;
    const command = registry.commands.get(words.slice(0, used).join(' ').toLowerCase());
    if (command) return { command, used };
  }
  return undefined;
}

function unknownCommand(words: readonly string[], registry: Registry, root: string): never {
  const noun = words[0]?.toLowerCase() ?? '';
  const typed = words.slice(0, 2).join(' ').toLowerCase();
  const verbs = [...registry.commands.keys()].filter((name) => name.startsWith(`${noun} `));
  const what = typed ? `There is no command ${typed}` : 'No command was given';
  // A noun alone is near its shortest command, which may well be one that changes something: nobody meant that.
  const near = verbs.length > 0 && typed === noun ? undefined : nearest(typed, [...registry.commands.keys()]);
  if (verbs.length > 0) {
    const looking = verbs.find((name) => registry.commands.get(name)?.risk === 'read') ?? verbs[0];
    const why =
      words.length > 1
        ? `${noun} has: ${verbs.map((v) => v.slice(noun.length + 1)).join(', ')}`
        : `${noun} needs a verb: ${verbs.map((v) => v.slice(noun.length + 1)).join(', ')}`;
    return fail('bad-input', {
      what,
      why,
      next: near ? `did you mean ${root}${near}?` : `try ${root}${looking ?? 'help'}`,
    });
  }
  return fail('bad-input', {
    what,
    why: '',
    next: near ? `did you mean ${root}${near}?` : `${root}help lists what you may run`,
  });
}

/** A command and options already taken apart (Discord, forms): the names are checked all the same. */
export function parseStructured(
  name: string,
  options: Readonly<Record<string, string>>,
  registry: Registry,
  root: string,
): Parsed {
  const command = registry.commands.get(name);
  if (!command) return unknownCommand(name.split(' '), registry, root);
  for (const option of Object.keys(options)) checkName(command, option, root);
  return { command, options: Object.fromEntries(Object.entries(options).filter(([, value]) => value !== '')) };
}

/** Runs every option through its schema; names all that is wrong at once. */
export function checkOptions(parsed: Parsed, root: string): Readonly<Record<string, unknown>> {
  const { command, options } = parsed;
  const values: Record<string, unknown> = {};
  const wrong: Record<string, string> = {};
  for (const [name, option] of Object.entries(command.options)) {
    const result = option.schema.safeParse(options[name]);
    if (result.success) values[name] = result.data;
    else if (options[name] === undefined) wrong[name] = 'is missing';
    else wrong[name] = result.error.issues.map((issue) => issue.message).join('; ');
  }
  const names = Object.keys(wrong);
  if (names.length === 0) return values;
  const isMissing = (name: string) => options[name] === undefined;
  return fail('bad-input', {
    what: `${shownName(command)} was not run: ${names.length > 1 ? `check ${names.join(', ')}` : `${names[0]!} ${isMissing(names[0]!) ? 'is missing' : 'cannot be read'}`}`,
    why: names.map((name) => `${name}: ${wrong[name]!}`).join('\n'),
    next: typedAnew(parsed, names, root),
    parameters: wrong,
  });
}

/** Their own words, with a right value for what was wrong, or a gap: an example's target might exist. */
function typedAnew({ command, options }: Parsed, names: readonly string[], root: string): string {
  const right = Object.fromEntries(Object.entries(options).filter(([name]) => !names.includes(name)));
  const anew = names.map((name) => command.options[name]?.example ?? `${name}:…`);
  const gaps = names.filter((_, n) => anew[n]!.endsWith('…'));
  const says = gaps.map((name) => `${name}: ${command.options[name]?.summary ?? ''}`).join('; ');
  const line = `${root}${typedAgain(shownName(command), right)} ${anew.join(' ')}`;
  return gaps.length === 0 ? `for example ${line}` : `type ${line} (${says})`;
}

/** Names of required options that are not there, so that a form can ask for them. */
export function missingOptions(parsed: Parsed): readonly string[] {
  return Object.entries(parsed.command.options)
    .filter(([name, option]) => parsed.options[name] === undefined && isRequired(option))
    .map(([name]) => name);
}
