import { GOALS } from '../../handlers/help/topics/goals.ts';
import { commands } from '../../handlers/index.ts';
import { type Command, type CommandOption, shownCommandName } from '../../src/core/commands/command.ts';
import { initStepsFor, type SetupStep } from '../../src/core/site/init-steps.ts';
import { markdownTable } from './markdown-table.ts';

/** What is described together: one command, or a `ct` command and its counterpart for VMs. */
type Entry = readonly [Command] | readonly [ct: Command, vm: Command];

/** The reference of commands: a link to each entry, then a section for each with its risk and options. */
export function commandsPage(): string {
  const counterparts = new Set(commands.map(counterpartForVms));
  const entries = commands.filter((command) => !counterparts.has(command)).map(entryOf);
  const common = commonOptions(entries);
  const sections = entries.map((entry) => entrySection(entry, common));
  return [listOfLinks(entries), commonOptionsSection(common), ...sections].join('\n\n');
}

const OPTION_HEADINGS = ['Option', 'Meaning'];

/** An option that means the same in this many entries is explained once. */
const COMMON_FROM = 3;

/** By the name of an option, its explanation. */
type CommonOptions = ReadonlyMap<string, string>;

function commonOptions(entries: readonly Entry[]): CommonOptions {
  const rows = entries.flatMap(optionRows);
  const alike = [...Map.groupBy(rows, ({ name, says }) => `${name} ${says}`).values()];
  // Where a name has several frequent meanings, the most frequent comes last, and stays.
  const frequent = alike.filter((same) => same.length >= COMMON_FROM).sort((a, b) => a.length - b.length);
  return new Map(frequent.flat().map(({ name, says }) => [name, says]));
}

function commonOptionsSection(common: CommonOptions): string {
  const rows = [...common].sort(([a], [b]) => a.localeCompare(b, 'en')).map(([name, says]) => [`\`${name}:\``, says]);
  return `## Common options\n\nThe commands below only name these.\n\n${markdownTable(OPTION_HEADINGS, rows)}`;
}

/** One line for each first word that several commands share, such as `backup`, and a last one for all others. */
function listOfLinks(entries: readonly Entry[]): string {
  const byFirstWord = Map.groupBy(entries, (entry) => titleOf(entry).split(' ')[0]);
  const families = [...byFirstWord.values()].filter((family) => family.length > 1);
  const others = [...byFirstWord.values()].filter((family) => family.length === 1).flat();
  return [...families, others].map((line) => `- ${line.map(linkTo).join(', ')}`).join('\n');
}

const linkTo = (entry: Entry): string => `[${shownCommandName(entry[0])}](#${titleOf(entry).replaceAll(/,? /g, '-')})`;

/** `ct create` and `vm create` work differently, and each has many options of its own. */
function counterpartForVms({ name }: Command): Command | undefined {
  if (!name.startsWith('ct ') || name === 'ct create') return undefined;
  return commands.find((command) => command.name === name.replace('ct ', 'vm '));
}

function entryOf(command: Command): Entry {
  const forVms = counterpartForVms(command);
  return forVms ? [command, forVms] : [command];
}

const titleOf = (entry: Entry): string => entry.map(shownCommandName).join(', ');

/** Says once what a pair has in common, and keeps both texts where they differ in more than the kind of guest. */
function describe([first, second]: Entry, textOf: (command: Command) => string | undefined): string {
  const ct = textOf(first);
  const vm = second ? textOf(second) : ct;
  if (ct === vm) return ct ?? '';
  if (!ct) return vm ? `VMs only: ${vm}` : '';
  if (!vm) return `Containers only: ${ct}`;
  if (ct.replaceAll('container', 'VM') === vm) return ct.replaceAll(/container(s?)/g, 'container$1 or VM$1');
  return `\`ct\`: ${ct}. \`vm\`: ${vm}`;
}

function introduction(entry: Entry): string {
  const summary = describe(entry, (command) => command.summary);
  const risk = describe(entry, (command) => command.risk);
  const steps = describe(entry, (command) => formatSteps(initStepsFor(command)));
  const needs = steps === '' ? '' : `; needs ${steps}`;
  return `${summary}. *(${risk}${needs})*`;
}

const formatSteps = (steps: readonly SetupStep[]): string => steps.map((step) => `\`--${step}\``).join(', ');

/** What people want to do, as `help` begins with it. What needs fewer steps of `init` comes first. */
export function goalsTable(): string {
  const rows = GOALS.map(({ command: name, findsLittleWithout, line, wants }) => {
    const command = commands.find((candidate) => shownCommandName(candidate) === name);
    if (!command) throw new Error(`the goal "${wants}" names no command`);
    const steps = initStepsFor(command).concat(findsLittleWithout ?? []);
    return { steps: steps.length, cells: [wants, `\`${line}\``, formatSteps(steps)] };
  });
  const sorted = rows.toSorted((a, b) => a.steps - b.steps).map(({ cells }) => cells);
  return markdownTable(['You want to', 'Type', 'Needs `init`'], sorted);
}

function entrySection(entry: Entry, common: CommonOptions): string {
  const [first, second] = entry;
  const examples = [...first.examples, ...(second?.examples.slice(0, 1) ?? [])];
  const parts = [`## ${titleOf(entry)}`, introduction(entry), `\`\`\`\n${examples.join('\n')}\n\`\`\``];
  const { shared = [], own = [] } = Object.groupBy(optionRows(entry), ({ name, says }) =>
    common.get(name) === says ? 'shared' : 'own',
  );
  if (shared.length > 0) parts.push(`Takes ${shared.map(labelOf).join(', ')}.`);
  const rows = own.map((option) => [labelOf(option), option.says]);
  if (rows.length > 0) parts.push(markdownTable(OPTION_HEADINGS, rows));
  // Policies, scripts and old audit records may still have the name from an earlier release.
  if (first.shownAs !== undefined) parts.push(`Also called \`${first.name}\`.`);
  return parts.join('\n\n');
}

interface OptionRow {
  readonly name: string;
  readonly needed: string;
  readonly says: string;
}

const labelOf = ({ name, needed }: OptionRow): string => `\`${name}:\`${needed && ` (${needed})`}`;

function optionRows(entry: Entry): readonly OptionRow[] {
  const names = new Set(entry.flatMap(({ options }) => Object.keys(options)));
  return [...names].map((name) => {
    const cell = (textOf: (option: CommandOption) => string) =>
      describe(entry, ({ options }) => options[name] && textOf(options[name]));
    return {
      name,
      needed: cell(({ schema }) => (schema.safeParse(undefined).success ? '' : 'needed')),
      // A container or VM is a guest, and the entry's title says which kinds it takes.
      says: cell(explainOption).replace(/^(Number or name of the) container or VM$/, '$1 guest'),
    };
  });
}

/** The choices follow the summary, unless that has just listed them. */
function explainOption({ summary, choices }: CommandOption): string {
  return !choices || summary.endsWith(choices.join(' or ')) ? summary : `${summary} (${choices.join(', ')})`;
}
