import type { CardText } from '../core/chat/card.ts';
import type { ClusterReader, Guest } from '../core/cluster/cluster.ts';
import { type Command, shownCommandName } from '../core/commands/command.ts';
import { fail } from '../core/failure.ts';
import { findPastedUpid } from '../core/pve/task-handle.ts';
import { isIsoImage } from '../core/pve/volumes.ts';
import { asCode, cardText } from '../core/text/card-text.ts';
import { stripCommandSurroundings } from '../core/text/command-surroundings.ts';
import { WAS_NOT_RUN } from '../core/text/common-words.ts';
import { formatCommandLine } from '../core/text/format-command-line.ts';
import { readOptions } from './assign-words.ts';
import { assertNoPastedTask } from './pasted-task.ts';
import { type CommandRegistry, commandNamed, isOptionRequired } from './registry.ts';
import { assertQuoteClosed, type CommandToken, failOptionGivenTwice, tokenizeCommand } from './tokens.ts';
import { assertOptionExists, ownOptionName } from './unknown-option.ts';

export { formatCommandLine };

/** A command with its options as text. Only their names have been checked so far. */
export interface ParsedCommand {
  readonly command: Command;
  readonly options: Readonly<Record<string, string>>;
  /** Where a short form has selected containers and VMs, `command` is that of the first guest, and this is its twin. */
  readonly forOtherKind?: Command | undefined;
  /** The guests of such a mixed selection. */
  readonly guests?: readonly Guest[];
  /** It has just found the guests of a selection, so their plan need not ask the same questions again. */
  readonly reader?: ClusterReader;
  /** What its plan says about how the guests of a node were selected. */
  readonly notes?: readonly string[];
  /** Another name of the same noun under which it was typed, such as `ssh list`. */
  readonly typedName?: string;
  /** The words that an alias has no option for, such as the node in `zpool status pve2`. */
  readonly ignored?: string;
}

/** Translates what an admin types out of habit into our command, or into a hint. handlers/shell-habits.ts has the list. */
export type AliasResolver = (
  words: readonly string[],
) =>
  | { readonly text: string; readonly ignored?: string; readonly defaults?: ParsedCommand['options'] }
  | { readonly hint: CardText }
  | undefined;

/** Reads `noun verb name:value …`. It never guesses: what it cannot read throws Failed, and is left to `resolver/`. */
export function parseCommandText(
  typed: string,
  registry: CommandRegistry,
  aliases: AliasResolver,
  root: string,
): ParsedCommand {
  const text = stripCommandSurroundings(typed, root).replace(/^(task +stop +)`?(UPID:[^\s`]+)`?/i, '$1id:$2');
  // A UPID that is pasted by itself, or as a bare word after a command, would be read as an option named `upid`.
  const pastedTask = /^(?:task +(?:show +)?|pvenode task (?:log|status) )?`?UPID:/i.test(text)
    ? findPastedUpid(text)
    : undefined;
  if (pastedTask !== undefined && registry.commands.has('task show')) {
    const cluster = /\scluster:\S+/.exec(text)?.[0] ?? '';
    return parseCommandText(formatCommandLine('task show', { id: pastedTask }) + cluster, registry, aliases, root);
  }
  const tokens = tokenizeCommand(text);
  if (tokens.length === 0) return helpCommand('', registry);
  const bareWords = tokens.filter(isBare).map(({ value }) => withPlainDashes(value));
  if (isHelp(bareWords[0])) {
    const topic = bareWords.slice(1).join(' ') || tokens.find(({ name }) => name === 'command')?.value;
    return helpCommand(topic, registry);
  }
  const found = findCommand(bareWords, tokens, registry);
  if (found) {
    const { command, nameLength } = found;
    // Further on in the line, the id of a task may be part of a reason.
    const firstValue = tokens[nameLength];
    if (firstValue?.name === 'upid') assertNoPastedTask(text.slice(firstValue.from), root);
    if (asksForHelp(command, tokens, nameLength)) return helpCommand(found.name, registry);
    return { command, options: readOptions({ command, text, nameLength: nameLength }, registry, root) };
  }
  // Neither `is wiki up ?` nor `df -h` asks for help.
  const isNoun = registry.menu.some(({ name }) => name.startsWith(`${bareWords[0]?.toLowerCase() ?? ''} `));
  const isShort = bareWords.length < 3;
  if (bareWords.some((word) => word === '--help' || (word === '-h' ? isNoun : isShort && isHelp(word))))
    return helpCommand(bareWords.filter((word) => !isHelp(word)).join(' '), registry);
  assertNoPastedTask(text, root);
  for (const token of tokens) assertQuoteClosed(token, text);
  const { before, words, after } = splitAtFirstBareWords(tokens, text);
  const alias = aliases(words);
  if (!alias) return failUnknownCommand(bareWords, registry, root);
  if ('text' in alias) {
    const parsed = parseCommandText([before, alias.text, after].join(' '), registry, () => undefined, root);
    const typedName = words.slice(0, 2).join(' ').toLowerCase();
    const isSameNoun =
      parsed.command.aliases?.includes(typedName) &&
      parsed.command.name.startsWith(`${words[0]?.toLowerCase() ?? ''} `);
    return {
      ...parsed,
      ...(isSameNoun && { typedName }),
      options: { ...alias.defaults, ...parsed.options },
      ...(alias.ignored && { ignored: alias.ignored }),
    };
  }
  return fail('bad-input', {
    what: `Not run: ${words.join(' ')}`,
    why: 'Bascule has commands of its own',
    next: alias.hint,
  });
}

const isBare = ({ name }: CommandToken): boolean => name === undefined;

/** A phone turns `--schedule` into `—schedule`, and the hyphen of `off-query` into a dash. */
const withPlainDashes = (word: string): string =>
  word.replace(/^[–—](?=[a-z])/i, '--').replace(/[\u2010-\u2015\u2212]/g, '-');

const isHelp = (word: string | undefined): boolean => ['--help', '-h', '?', 'help'].includes(word?.toLowerCase() ?? '');

/** True for `ct create --help` and `ct create hostname:a ?`. In free text, as in `reason:we need help`, it is just a word. */
function asksForHelp(command: Command, tokens: readonly CommandToken[], nameLength: number): boolean {
  const takesFreeText = (name: string | undefined) => name !== undefined && command.options[name]?.takes === 'line';
  const freeTextStart = tokens.findIndex(({ name }) => takesFreeText(name));
  const beforeFreeText = freeTextStart < 0 ? tokens : tokens.slice(0, freeTextStart);
  const words = beforeFreeText.filter(isBare).slice(nameLength);
  if (takesFreeText(command.positional?.[0]) && words.length > 1) return false;
  return words.some(({ value, quoted }) => !quoted && isHelp(value));
}

function helpCommand(topic: string | undefined, registry: CommandRegistry): ParsedCommand {
  const command = registry.commands.get('help');
  if (!command) return failUnknownCommand(['help'], registry, '');
  if (!topic) return { command, options: {} };
  return { command, options: { command: topic } };
}

/** The first run of bare words, which may be an alias, and the text before and after them as it was typed. */
function splitAtFirstBareWords(tokens: readonly CommandToken[], text: string) {
  const firstWord = tokens.find(isBare);
  if (!firstWord) return { before: text, words: [], after: '' };
  // After `--cdrom`, what looks like an option may be the id of a volume.
  const isImage = ({ name, value }: CommandToken) =>
    name !== undefined && isIsoImage(`${name}:${value.split(':')[0]!}`);
  const nextOption = tokens.find((token) => token.from > firstWord.from && !isBare(token) && !isImage(token));
  const end = nextOption?.from ?? text.length;
  const words = tokens.filter(({ from }) => from >= firstWord.from && from < end);
  return {
    before: text.slice(0, firstWord.from),
    words: words.map((token) => (isImage(token) ? text.slice(token.from, token.to) : withPlainDashes(token.value))),
    after: text.slice(end),
  };
}

/** `nameLength` is how many words name the command: two for `ct list`, one for `quorum`. */
function findCommand(
  words: readonly string[],
  tokens: readonly CommandToken[],
  registry: CommandRegistry,
): { readonly command: Command; readonly name: string; readonly nameLength: number } | undefined {
  const [first = '', second, third] = words.map((word) => word.toLowerCase());
  const names = second === undefined ? [first] : [`${first} ${second}`, first];
  const hasOption = (option: string) => tokens.some(({ name }) => name === option);
  const isShortFor = (name: string) => registry.shortForms.get(first)?.shortFor?.includes(name) === true;
  // People also put the verb first: `reboot node ovh2`. Where no target follows, `node` may be the name of a guest.
  const hasTarget = third !== undefined || hasOption('vmid') || (second === 'node' && hasOption('node'));
  if (hasTarget && isShortFor(`${second ?? ''} ${first}`)) names.unshift(`${second ?? ''} ${first}`);
  // `reboot node:ovh2` names its node as cards do.
  if (second === undefined && !hasTarget && hasOption('node') && isShortFor(`node ${first}`))
    names[0] = `node ${first}`;
  for (const [index, name] of names.entries()) {
    const command = commandNamed(registry, name);
    if (command) return { command, name, nameLength: index === names.length - 1 ? 1 : 2 };
  }
  return undefined;
}

function failUnknownCommand(words: readonly string[], registry: CommandRegistry, root: string): never {
  const noun = words[0]?.toLowerCase() ?? '';
  const typed = words.slice(0, 2).join(' ').toLowerCase();
  const allNames = [...registry.commands.keys()];
  const namesOfNoun = allNames.filter((name) => name.startsWith(`${noun} `));
  const isKnownNoun = namesOfNoun.length > 0;
  const what = typed ? `There is no command ${typed}` : 'No command was given';
  let why = '';
  let next = cardText`${asCode(`${root}help`)} lists what you may run`;
  if (isKnownNoun) {
    const verbs = namesOfNoun.map((name) => name.slice(noun.length + 1)).join(', ');
    why = words.length > 1 ? `${noun} has: ${verbs}` : `${noun} needs a verb: ${verbs}`;
    const example = namesOfNoun.find((name) => registry.commands.get(name)?.risk === 'read') ?? namesOfNoun[0];
    next = cardText`try ${asCode(`${root}${example ?? 'help'}`)}`;
  }
  return fail('bad-input', { what, why, next });
}

/** Takes a command whose options are already separate, as Discord and forms send it. Their names are still checked. */
export function parseStructuredCommand(
  name: string,
  options: Readonly<Record<string, string>>,
  registry: CommandRegistry,
  root: string,
): ParsedCommand {
  const command = commandNamed(registry, name);
  if (!command) return failUnknownCommand(name.split(' '), registry, root);
  const given = new Map<string, string>();
  for (const [typed, value] of Object.entries(options)) {
    const option = ownOptionName(command, typed);
    assertOptionExists(command, option, root);
    if (value === '') continue;
    if (given.has(option)) failOptionGivenTwice(option);
    given.set(option, value);
  }
  return { command, options: Object.fromEntries(given) };
}

/** Runs every option through its schema and returns the values. Throws Failed, which names all that is wrong at once. */
export function checkOptions(parsed: ParsedCommand, root: string): Readonly<Record<string, unknown>> {
  const { command, options } = parsed;
  const values: Record<string, unknown> = {};
  const wrong: Record<string, string> = {};
  for (const [name, option] of Object.entries(command.options)) {
    const result = option.schema.safeParse(options[name]);
    if (result.success) values[name] = result.data;
    else if (options[name] === undefined) wrong[name] = 'is missing';
    else wrong[name] = result.error.issues.map((issue) => issue.message).join('; ');
  }
  const wrongNames = Object.keys(wrong);
  const [firstWrong] = wrongNames;
  if (firstWrong === undefined) return values;
  if (command.options[firstWrong]?.takes !== 'line') assertNoPastedTask(options[firstWrong] ?? '', root);
  let summary = `${firstWrong} cannot be read`;
  if (wrongNames.length > 1) summary = `check ${wrongNames.join(', ')}`;
  else if (options[firstWrong] === undefined) summary = `${firstWrong} is missing`;
  const problems = Object.entries(wrong).map(([name, problem]) => `${name}: ${problem}`);
  return fail('bad-input', {
    what: `${shownCommandName(command)} ${WAS_NOT_RUN}: ${summary}`,
    why: problems.join('\n'),
    next: suggestCorrectedLine(parsed, wrongNames, root),
    parameters: wrong,
  });
}

/**
 * What the person typed, with an example for each wrong option. An option that names a target gets a gap (`vmid:…`)
 * instead, since the target of an example might really exist, or not exist at this site.
 */
function suggestCorrectedLine(
  { command, options }: ParsedCommand,
  wrongNames: readonly string[],
  root: string,
): CardText {
  const rightOptions = Object.fromEntries(Object.entries(options).filter(([name]) => !wrongNames.includes(name)));
  const exampleFor = (name: string) => {
    const { completes, example } = command.options[name] ?? {};
    const isSameEverywhere = completes === undefined || ['backup', 'version', 'command'].includes(completes);
    return (isSameEverywhere ? example : undefined) ?? `${name}:…`;
  };
  const rightPart = formatCommandLine(shownCommandName(command), rightOptions);
  const line = asCode(`${root}${rightPart} ${wrongNames.map(exampleFor).join(' ')}`);
  const gaps = wrongNames.filter((name) => exampleFor(name).endsWith('…'));
  if (gaps.length === 0) return cardText`for example ${line}`;
  const explanations = gaps.map((name) => `${name}: ${command.options[name]?.summary ?? ''}`);
  return cardText`type ${line} (${explanations.join('; ')})`;
}

/** The names of required options that were not given, so that a form can ask for them. */
export function missingOptions(parsed: ParsedCommand): readonly string[] {
  const lacks = (names: string | readonly string[] | undefined) =>
    [names].flat().every((name) => name !== undefined && parsed.options[name] === undefined);
  return Object.entries(parsed.command.options)
    .filter(([name, option]) => lacks(name) && (isOptionRequired(option) || lacks(option.neededWithout)))
    .map(([name]) => name);
}
