import { z } from 'zod';
import type { CardText } from '../../core/chat/card.ts';
import {
  type Command,
  type CommandOption,
  type CompletionSource,
  shownCommandName,
} from '../../core/commands/command.ts';
import type { CommandCues, ValueKind, Vocabulary } from '../../core/commands/vocabulary.ts';
import { CLUSTER_OPTION, type CommandRegistry, isOptionRequired } from '../registry.ts';

/** This file joins the vocabulary with the commands of one bot, in the form in which lines are compared with it. */

export interface Cue {
  /** The line needs one word of each set. */
  readonly terms: readonly ReadonlySet<string>[];
  readonly excluded: ReadonlySet<string>;
  readonly needs: readonly string[];
  readonly defaults: Readonly<Record<string, string>>;
  readonly isWeak: boolean;
}

/** An option, as a place for the words of a line. */
export interface Slot {
  readonly name: string;
  readonly option: CommandOption;
  readonly kind: ValueKind;
  readonly labels: ReadonlySet<string>;
  readonly synonyms?: ReadonlySet<string>;
  readonly isRequired: boolean;
  /** An address names the guest that has it. */
  readonly takesAddress?: boolean;
}

export interface LexiconEntry {
  readonly command: Command;
  readonly cues: readonly Cue[];
  readonly fitting: ReadonlySet<string>;
  readonly lackingFilters: ReadonlySet<string>;
  readonly slots: readonly Slot[];
}

export interface Lexicon {
  readonly registry: CommandRegistry;
  readonly entries: readonly LexiconEntry[];
  readonly limits: readonly { readonly cues: readonly Cue[]; readonly says: CardText }[];
  readonly known: ReadonlySet<string>;
  readonly fillers: ReadonlySet<string>;
  readonly asking: ReadonlySet<string>;
  readonly verbsOfChange: ReadonlySet<string>;
  readonly usualNames: ReadonlySet<string>;
  readonly distributions: ReadonlySet<string>;
  readonly topics: ReadonlySet<string>;
}

const ONLY_CLUSTER: Slot = {
  name: CLUSTER_OPTION,
  option: { schema: z.string().optional(), summary: '' },
  kind: 'cluster',
  labels: new Set([CLUSTER_OPTION]),
  isRequired: false,
};

export function makeLexicon(registry: CommandRegistry, vocabulary: Vocabulary): Lexicon {
  const { commands, shortForms } = registry;
  const hasShortForm = ({ name }: Command) => /^(?:ct|vm) /.test(name) && shortForms.has(name.slice(3));
  const offered = [...shortForms.values(), ...[...commands.values()].filter((command) => !hasShortForm(command))];
  const entries = offered.map((command) => entryOf(command, vocabulary));
  const limits = vocabulary.limits.map(({ cues, says }) => ({ cues: readCues(cues, vocabulary), says }));
  const fillers = wordSet(vocabulary.fillers, vocabulary);
  const topics = new Set(vocabulary.topics);
  const sets = [
    ...entries.flatMap(({ fitting, slots }) => [fitting, ...slots.map(({ labels }) => labels)]),
    ...limits.flatMap(({ cues }) => cues.flatMap(({ terms }) => terms)),
  ];
  const changing = entries.filter(({ command }) => command.risk !== 'read').flatMap(({ cues }) => cues);
  return {
    registry,
    entries,
    limits,
    fillers,
    topics,
    known: new Set([...sets, fillers, topics].flatMap((set) => [...set])),
    asking: wordSet('SHOW', vocabulary),
    verbsOfChange: new Set(changing.flatMap(({ terms: [verbs = []] }) => [...verbs])),
    usualNames: wordSet(vocabulary.usualNames, vocabulary),
    distributions: wordSet(vocabulary.distributions, vocabulary),
  };
}

function wordSet(text: string, vocabulary: Vocabulary): ReadonlySet<string> {
  const expand = (word: string): readonly string[] => {
    if (!/^[A-Z]+$/.test(word)) return [word];
    const group = vocabulary.synonyms[word];
    if (group === undefined) throw new Error(`the vocabulary has no synonyms called ${word}`);
    return [...wordSet(group, vocabulary)];
  };
  return new Set(text.match(/[^\s|]+/g)?.flatMap(expand));
}

function readCues(text: string, vocabulary: Vocabulary): readonly Cue[] {
  return text.split(', ').map((cue) => {
    const parts = cue.split(' ');
    return {
      terms: parts.filter((part) => !/[{:?!]/.test(part)).map((part) => wordSet(part, vocabulary)),
      excluded: wordSet(cue.match(/(?<=!)\S+/g)?.join(' ') ?? '', vocabulary),
      needs: parts.filter((part) => part.startsWith('{')).map((part) => part.slice(1, -1)),
      defaults: Object.fromEntries(parts.filter((part) => part.includes(':')).map((part) => part.split(':'))),
      isWeak: parts.includes('?'),
    };
  });
}

function entryOf(command: Command, vocabulary: Vocabulary): LexiconEntry {
  const name = shownCommandName(command);
  const verbFirst = name.split(' ').toReversed();
  // A site's own script has no row, and people call it by its name alone.
  const byVerb: CommandCues = { cues: verbFirst[0]!, also: 'RUN' };
  const { cues: declared, also = '', lacks = '' } = vocabulary.commands[name] ?? byVerb;
  // `can` and `help` stand in many sentences that do not mean these commands.
  const isFiller = wordSet(vocabulary.fillers, vocabulary).has(name);
  const own = readCues(declared, vocabulary);
  // The bare name must not compete with a cue that has the same words and supplies defaults.
  const sameLength = own.filter(({ needs, terms }) => needs.length === 0 && terms.length === verbFirst.length);
  const hasName = sameLength.some(({ terms }) => verbFirst.every((word, index) => terms[index]?.has(word)));
  const cues = isFiller || hasName ? own : [...own, ...readCues(verbFirst.join(' '), vocabulary)];
  const slots: Slot[] = Object.entries(command.options).map(([option, definition]) => ({
    ...slotOf(name, option, definition, vocabulary),
    takesAddress: option === 'vmid' && 'findByAddress' in command,
  }));
  // With one cluster, no command lists this option, but all take it.
  if (!(CLUSTER_OPTION in command.options)) slots.push(ONLY_CLUSTER);
  const groups = [also, lacks];
  if (command.risk === 'read') groups.push('SHOW STATE');
  if (slots.some(({ kind }) => kind === 'guest' || kind === 'replication')) groups.push('GUEST');
  if (slots.some(({ kind }) => kind === 'node')) groups.push('NODE');
  const sets = [wordSet(groups.join(' '), vocabulary), ...cues.flatMap(({ terms }) => terms)];
  const fitting = new Set(sets.flatMap((set) => [...set]));
  return { command, cues, slots, fitting, lackingFilters: wordSet(lacks, vocabulary) };
}

function slotOf(command: string, name: string, option: CommandOption, vocabulary: Vocabulary): Slot {
  const own = vocabulary.options[`${command} ${name}`];
  const shared = vocabulary.options[name];
  return {
    name,
    option,
    kind: own?.kind ?? shared?.kind ?? evidentKind(option) ?? (option.takes === 'line' ? 'text' : 'name'),
    labels: wordSet(`${name} ${own?.labels ?? shared?.labels ?? ''}`, vocabulary),
    synonyms: wordSet(shared?.synonyms ?? '', vocabulary),
    isRequired: isOptionRequired(option) || (name === 'vmid' && option.neededWithout !== undefined),
  };
}

function evidentKind({ choices, completes, range }: CommandOption): ValueKind | undefined {
  if (choices) return choices.includes('yes') ? 'switch' : 'choice';
  if (range) return 'number';
  return completes && kindOfSource(completes);
}

function kindOfSource(source: CompletionSource): ValueKind {
  if (source === 'ct' || source === 'vm') return 'guest';
  if (source === 'image') return 'template';
  if (source === 'backup') return 'time';
  return source === 'command' ? 'name' : source;
}
