import { ApplicationCommandOptionType, ApplicationCommandType, InteractionContextType } from 'discord.js';
import type { MenuEntry, MenuOption } from '../../src/core/chat/chat.ts';
import { namesOutsideShortMenu } from '../../src/core/commands/short-menu.ts';
import { fail } from '../../src/core/failure.ts';
import { truncate, visibleLine } from '../../src/core/text/untrusted.ts';
import {
  CHOICE_MAX,
  COMMAND_CHOICES_MAX,
  COMMAND_DESCRIPTION_MAX,
  COMMAND_NAME,
  COMMAND_OPTIONS_MAX,
  COMMAND_TOTAL_MAX,
  COMMANDS_MAX,
} from './limits.ts';

/** A root command as Discord stores it, in the words of its API. */
export interface DiscordCommand {
  readonly name: string;
  /** A slash command has no type. */
  readonly type?: ApplicationCommandType.User;
  readonly description: string;
  readonly options?: readonly (ValueOption | Subcommand)[];
  /** Every member sees the command, and policies decide. Admins could lift any other value only command by command. */
  readonly default_member_permissions: null;
  readonly contexts: readonly InteractionContextType[];
}

interface Subcommand {
  readonly type: ApplicationCommandOptionType.Subcommand;
  readonly name: string;
  readonly description: string;
  readonly options?: readonly ValueOption[];
}

interface ValueOption {
  readonly type:
    | ApplicationCommandOptionType.String
    | ApplicationCommandOptionType.Integer
    | ApplicationCommandOptionType.User;
  readonly name: string;
  readonly description: string;
  readonly required?: true;
  readonly autocomplete?: true;
  readonly min_value?: number;
  readonly max_value?: number;
  readonly choices?: readonly { readonly name: string; readonly value: string }[];
}

/** On Discord a noun with verbs cannot be a command itself. It gets the first of these that is free: `/cluster show`. */
const DEFAULT_VERBS = ['show', 'status', 'all', 'this'];

/** Where each command is found on Discord: `ct create` → root `ct`, verb `create`; `quorum` → root `quorum`, no verb. */
interface CommandPath {
  readonly root: string;
  readonly verb?: string;
  readonly entry: MenuEntry;
}

export interface MenuLength {
  /** Each command and each option is registered under one name only. */
  readonly shortMenu?: boolean;
}

/** The root commands for the menu, in the order of their nouns. Throws Failed internal when Discord would refuse one. */
export function discordCommands(menu: readonly MenuEntry[], { shortMenu }: MenuLength = {}): DiscordCommand[] {
  const leftOut = shortMenu ? namesOutsideShortMenu(menu) : undefined;
  const entries = shortMenu ? menu.map(withoutFormerNames) : menu;
  const offered = commandPaths(entries).filter(({ entry }) => !leftOut?.has(entry.name));
  const roots = [...Map.groupBy(offered, (path) => path.root)].map(([root, paths]) => buildRootCommand(root, paths));
  if (roots.length > COMMANDS_MAX) failAsUnfit('the menu', `has ${roots.length} nouns, Discord allows ${COMMANDS_MAX}`);
  if (menu.some(({ name }) => name === PERSON_COMMAND)) roots.push(PERSON_MENU_COMMAND);
  return roots;
}

/** The context menu of a person opens the form of this command, with that person filled in. */
export const PERSON_COMMAND = 'ssh grant';
export const PERSON_MENU_LABEL = 'SSH access…';
const PERSON_MENU_COMMAND: DiscordCommand = {
  name: PERSON_MENU_LABEL,
  type: ApplicationCommandType.User,
  description: '',
  default_member_permissions: null,
  contexts: [InteractionContextType.Guild],
};

/**
 * Finds a menu entry by what Discord calls it: the root command and its subcommand, if any. It also knows the names that
 * the short menu leaves out, since a client may still show an earlier registration.
 */
export function createCommandFinder(
  menu: readonly MenuEntry[],
): (root: string, verb?: string) => MenuEntry | undefined {
  const joinWords = (root: string, verb?: string) => (verb === undefined ? root : `${root} ${verb}`);
  const entries = new Map(commandPaths(menu).map((path) => [joinWords(path.root, path.verb), path.entry]));
  return (root, verb) => entries.get(joinWords(root, verb));
}

/** A command is registered under both of its names, so that what people typed in earlier releases goes on working. */
const withOtherNames = (menu: readonly MenuEntry[]): MenuEntry[] =>
  menu.flatMap((entry) => (entry.otherName === undefined ? [entry] : [entry, { ...entry, name: entry.otherName }]));

function commandPaths(entries: readonly MenuEntry[]): CommandPath[] {
  const menu = withOtherNames(entries);
  const taken = new Set(menu.map((entry) => entry.name));
  return menu.map((entry) => {
    const [root = '', ...words] = entry.name.split(' ');
    if (words.length > 0) return { root, verb: words.join('-'), entry };
    const hasVerbs = menu.some((other) => other.name.startsWith(`${root} `));
    if (!hasVerbs) return { root, entry };
    const verb = DEFAULT_VERBS.find((word) => !taken.has(`${root} ${word}`));
    if (!verb) failAsUnfit(root, 'is a command and a noun, and no verb is left for it');
    return { root, verb, entry };
  });
}

function buildRootCommand(root: string, paths: readonly CommandPath[]): DiscordCommand {
  const { summary, options } = contentOfRoot(root, paths);
  const command: DiscordCommand = {
    name: checkName(root, root),
    description: fitDescription(summary, root),
    ...(options.length > 0 && { options: checkCount(options, COMMAND_OPTIONS_MAX, root) }),
    default_member_permissions: null,
    contexts: [InteractionContextType.Guild],
  };
  const size = countCommandCharacters(command);
  if (size > COMMAND_TOTAL_MAX) failAsUnfit(root, `holds ${size} characters, Discord allows ${COMMAND_TOTAL_MAX}`);
  return command;
}

/** A root is either a command with options of its own, or it has a subcommand for each verb. */
function contentOfRoot(
  root: string,
  paths: readonly CommandPath[],
): { summary: string; options: (ValueOption | Subcommand)[] } {
  const subcommands: Subcommand[] = [];
  for (const { verb, entry } of paths) {
    if (verb === undefined) return { summary: entry.summary, options: buildOptions(entry) };
    subcommands.push(buildSubcommand(verb, entry));
  }
  return { summary: `${root}: ${subcommands.map(({ name }) => name).join(', ')}`, options: subcommands };
}

function buildSubcommand(verb: string, entry: MenuEntry): Subcommand {
  const options = buildOptions(entry);
  const subcommand: Subcommand = {
    type: ApplicationCommandOptionType.Subcommand,
    name: checkName(verb, entry.name),
    description: fitDescription(entry.summary, entry.name),
  };
  return options.length > 0 ? { ...subcommand, options } : subcommand;
}

const withoutFormerNames = (entry: MenuEntry): MenuEntry => ({
  ...entry,
  options: entry.options.map(({ formerly: _, ...option }) => option),
});

/** A renamed option has a field under each name. Neither can be required then, and the bot says when both are missing. */
function withFormerNames({ options }: MenuEntry): readonly MenuOption[] {
  const current = options.map((option) => (option.formerly ? { ...option, required: false } : option));
  const former = current.flatMap(({ formerly: name, ...option }) =>
    name ? { ...option, name, summary: `Same as ${option.name}: ${option.summary}`, completes: false } : [],
  );
  return [...current, ...former];
}

/** `ct create` has three to five options more than Discord takes, depending on the menu and the clusters. */
const RAREST_OF_CT_CREATE = ['until', 'mount', 'gateway6', 'address6', 'protection'];

/** The picker of members needs a field too, and gets one if that many options can do without theirs. */
function optionsWithoutField(entry: MenuEntry): readonly string[] {
  const options = withFormerNames(entry);
  const spare = options.filter(({ mayLackField }) => mayLackField).map(({ name }) => name);
  const surplus = options.length - COMMAND_OPTIONS_MAX;
  if (spare.length === 0) return RAREST_OF_CT_CREATE.slice(0, Math.max(0, surplus));
  const picker = options.some(({ takesPerson }) => takesPerson) ? 1 : 0;
  return spare.toReversed().slice(0, Math.max(0, surplus + picker));
}

/** These had no field in earlier releases, so people have learnt to type them after the name. */
const ONCE_WITHOUT_FIELD: ReadonlyMap<string, readonly string[]> = new Map([['ct create', ['for', 'github']]]);

/**
 * An option without a field is typed after the value of another, and arrives as a part of that. So does a former name
 * in a line that is pasted where the short menu has no field for it.
 */
export function splitOffOptions(entry: MenuEntry, given: Readonly<Record<string, string>>): Record<string, string> {
  const options = { ...given };
  const formerNames = entry.options.flatMap(({ name, formerly }) => (formerly && !(name in given) ? [formerly] : []));
  for (const name of [...optionsWithoutField(entry), ...(ONCE_WITHOUT_FIELD.get(entry.name) ?? []), ...formerNames]) {
    for (const [field, text] of Object.entries(options)) {
      const [typed, value] = new RegExp(`\\s${name}:("[^"]+"|\\S+)`, 'i').exec(text) ?? [];
      if (!typed || !value || name in options) continue;
      options[field] = text.replace(typed, '');
      options[name] = value.replace(/^"(.+)"$/, '$1');
    }
  }
  return options;
}

/** The description of the first field names the options that have none. */
function optionsWithField(entry: MenuEntry): readonly MenuOption[] {
  const without = optionsWithoutField(entry);
  const options = withFormerNames(entry);
  const [first, ...others] = options.filter(({ name }) => !without.includes(name));
  if (!first || without.length === 0) return options;
  const names = without.map((name) => `${name}:…`);
  const summary = `${first.summary}; ${names.length > 2 ? `${names.at(-1)!} and more` : names.join(' and ')} may follow`;
  return [{ ...first, summary }, ...others];
}

/** Required options come first, or Discord refuses the command. */
function buildOptions(entry: MenuEntry): ValueOption[] {
  const hasPicker = optionWithPicker(entry) !== undefined;
  const built = optionsWithField(entry).flatMap((option) => {
    if (!option.takesPerson) return [buildOption(option, entry.name)];
    if (hasPicker) return [PICKER, buildOption({ ...option, required: false }, entry.name)];
    // Discord offers its members after an @ only in a text that has no suggestions of ours.
    return [buildOption({ ...option, completes: false }, entry.name)];
  });
  const sorted = built.toSorted((a, b) => Number(b.required ?? false) - Number(a.required ?? false));
  return checkCount(sorted, COMMAND_OPTIONS_MAX, entry.name);
}

/**
 * Discord's picker takes only its own accounts. So it stands beside the text option, which still takes people of the
 * config and those who have left. Neither can be required then, and the bot itself says when both are missing.
 */
export const PICKER_OPTION = 'member';
const PICKER: ValueOption = {
  type: ApplicationCommandOptionType.User,
  name: PICKER_OPTION,
  description: 'Who: choose a member of this server, instead of typing person',
};

/** The name of the option that the picker fills, if the command has one and room for the picker. */
export function optionWithPicker(entry: MenuEntry): string | undefined {
  const options = optionsWithField(entry);
  if (options.length >= COMMAND_OPTIONS_MAX) return undefined;
  return options.find(({ takesPerson }) => takesPerson)?.name;
}

/**
 * Options for yes or no are choices and no booleans: Discord spells those True and False, so a line that is pasted from a
 * card, such as `overwrite:yes`, would not be taken. Guests and sizes are texts, since they also take `wiki` and `4G`.
 */
function buildOption(option: MenuOption, owner: string): ValueOption {
  let built: ValueOption = {
    type: ApplicationCommandOptionType.String,
    name: checkName(option.name, `${owner} ${option.name}`),
    description: fitDescription(option.summary, `${owner} ${option.name}`),
  };
  if (option.required) built = { ...built, required: true };
  const { range } = option;
  if (range)
    return { ...built, type: ApplicationCommandOptionType.Integer, min_value: range.min, max_value: range.max };
  const choices = fixedChoices(option);
  if (choices) return { ...built, choices: choices.map((value) => ({ name: value, value })) };
  if (option.completes || option.choices) return { ...built, autocomplete: true };
  return built;
}

/** The choices of an option, if Discord can hold them. A longer list is completed while typing instead. */
function fixedChoices({ choices }: MenuOption): readonly string[] | undefined {
  if (!choices || choices.length === 0 || choices.length > COMMAND_CHOICES_MAX) return undefined;
  if (choices.some((value) => value === '' || value.length > CHOICE_MAX)) return undefined;
  return choices;
}

/** Counts the characters of a root command as Discord does: every name, description and choice value in it. */
export function countCommandCharacters(part: DiscordCommand | Subcommand | ValueOption): number {
  let characters = part.name.length + part.description.length;
  if ('options' in part) for (const option of part.options ?? []) characters += countCommandCharacters(option);
  if ('choices' in part) for (const { name, value } of part.choices ?? []) characters += name.length + value.length;
  return characters;
}

function checkName(name: string, owner: string): string {
  if (COMMAND_NAME.test(name) && name === name.toLowerCase()) return name;
  return failAsUnfit(
    owner,
    `cannot be called "${visibleLine(name)}" on Discord: 1 to 32 small letters, digits, - or _`,
  );
}

const fitDescription = (summary: string, fallback: string): string =>
  truncate(visibleLine(summary).trim() || fallback, COMMAND_DESCRIPTION_MAX);

function checkCount<T>(list: readonly T[], max: number, owner: string): T[] {
  if (list.length > max) failAsUnfit(owner, `has ${list.length} options or verbs, Discord allows ${max}`);
  return [...list];
}

function failAsUnfit(owner: string, why: string): never {
  return fail('internal', {
    what: 'Slash commands do not fit on Discord',
    why: `${owner} ${why}`,
    next: 'report this with the log',
  });
}
