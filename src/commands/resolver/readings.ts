import type { CompletionChoice } from '../../core/chat/chat.ts';
import type { ListedKind } from '../../core/commands/vocabulary.ts';
import { missingOptions, type ParsedCommand } from '../parse.ts';
import { isTimeWord } from '../time-words.ts';
import { ALLOWANCE_PER_WORD, COSTS } from './costs.ts';
import type { Cue, LexiconEntry, Slot } from './lexicon.ts';
import { losesNegation } from './negation.ts';
import { isAmount, isPluralOfGuest, LOOKED_UP_KINDS, Placement } from './placement.ts';
import { accepts, addedDuration, resultingSize, withDigits } from './values.ts';
import {
  guestNamed,
  isAmong,
  isNegation,
  isUnknown,
  type NameableGuest,
  type Names,
  namesSomething,
  type Word,
} from './words.ts';

/** One way to understand a line. An option with an empty value is one that the person still has to give. */
export interface Reading extends ParsedCommand {
  /** The words that went into nothing, without fillers. */
  readonly unused: readonly Word[];
  /** The words that ask for a part of a list, which is shown whole. */
  readonly lackingFilters?: readonly Word[];
  /** It has a name or a value that the person did not type. */
  readonly isProposal: boolean;
  /** It mends a slip, or gives a word a role that the line does not state. */
  readonly isGuess?: boolean;
  /** What a proposed id stands for. */
  readonly about?: string | undefined;
  /** It takes a word for the name of something that is not known to exist. */
  readonly hasUnknownName?: boolean;
  /** The line names several targets, and each needs a command of its own. */
  readonly isOneOfSeveral?: true;
  readonly isWeak?: boolean;
  readonly cost: number;
}

type Variant = Pick<Reading, 'options' | 'about' | 'isOneOfSeveral'>;

export const MAX_READINGS = 3;
/** What may stand between two targets, with the word before it. After any other, a name has another role. */
const JOINT = / (?:and|&|\+|plus|first|then|also|next|finally|afterwards|before|the)$|^and (?:to|on|of|for|from)$/;
const TIME_PART = /^(?:until|till?)$|(?:minute|hour|day|week|month|year|night)s?$/;

/** Reads a line by one cue. There are several readings if it names several guests, or leaves a choice. */
export function readByCue(words: readonly Word[], entry: LexiconEntry, cue: Cue, names: Names): readonly Reading[] {
  if (!hasCue(words, cue)) return [];
  const placement = new Placement(words, entry, cue);
  if (!placement.place() || losesNegation(words, placement, entry)) return [];
  const { options } = placement;

  const guestSlot = entry.slots.find(({ kind }) => kind === 'guest' || kind === 'replication');
  const guest = guestNamed(options[guestSlot?.name ?? ''] ?? '?', names.guests);
  if (guest) dropRepetitionsOfGuest(placement, words, guest);
  if (guest && guestSlot?.kind === 'replication' && !chooseJob(placement, guestSlot, guest, names)) return [];
  turnChangesIntoSizes(placement, entry, words, guest);
  const length = options['for'];
  const addsTime = entry.slots.some(({ kind, option }) => kind === 'duration' && option.example?.includes('+'));
  if (length && addsTime && !words.some(({ label }) => label === 'for')) options['for'] = addedDuration(length, words);
  fillDefaults(placement, entry, cue, names);
  for (const name of missingOptions({ command: entry.command, options })) options[name] = '';
  const lacksRequest = entry.slots.some(({ kind, name }) => kind === 'request' && options[name] === '');
  if (lacksRequest && names.listed.request?.length === 0) return [];

  const several = forEachTarget(placement, entry, words);
  const proposed = several ? undefined : proposeValues(placement, entry, words, guest, names);
  const leftovers = sortLeftovers(placement, entry, words);
  if (isTooVague(placement, entry, cue, leftovers.unused)) return [];

  const isNamedInFull = words.some(({ lower }) => lower === entry.command.name);
  const common = {
    command: entry.command,
    unused: leftovers.unused,
    lackingFilters: leftovers.lackingFilters,
    isProposal: proposed !== undefined || placement.hasCorrectedName,
    isGuess: placement.isGuess || namesOtherType(words, guest) || (cue.isWeak && !isNamedInFull),
    isWeak: cue.isWeak,
    hasUnknownName: placement.hasUnknownName,
  };
  const cost = placement.cost + leftovers.cost + (cue.isWeak ? COSTS.weakCue : 0) + (proposed ? COSTS.proposal : 0);
  const variants: readonly Variant[] = several ?? proposed ?? [{ options: {} }];
  const readings = variants.map((variant): Reading => {
    const all = inOrderOfSlots({ ...options, ...variant.options }, entry);
    const gaps = Object.values(all).filter((value) => value === '').length;
    return { ...common, ...variant, options: all, cost: cost + gaps * COSTS.missingValue };
  });
  return readings.filter((reading) => reading.cost <= leftovers.explainedCount * ALLOWANCE_PER_WORD);
}

function hasCue(words: readonly Word[], { terms, excluded }: Cue): boolean {
  const hasAllTerms = terms.every((term) => words.some((word) => isAmong(word, term) || term.has(word.nearForm ?? '')));
  return hasAllTerms && !words.some((word) => isAmong(word, excluded) || excluded.has(word.label ?? ''));
}

/** `102 wiki on ovh1` says the same three times, but `wiki and ovh1` names two targets. */
function dropRepetitionsOfGuest({ free }: Placement, words: readonly Word[], guest: NameableGuest): void {
  const saysWhere = (word: Word) =>
    /^(?:on|off?|from|at|in|node|host)$/.test(words[words.indexOf(word) - 1]?.lower ?? '');
  for (const word of free) {
    const isItsNode = word.names.node === guest.node && !word.label && saysWhere(word);
    if (word.guest === guest || isItsNode) free.delete(word);
  }
}

/** `2G more memory` asks for the size that results. */
function turnChangesIntoSizes(
  placement: Placement,
  entry: LexiconEntry,
  words: readonly Word[],
  guest: NameableGuest | undefined,
): void {
  if (!entry.command.shortFor) return;
  const { options } = placement;
  for (const slot of entry.slots.filter(isAmount)) {
    const value = options[slot.name];
    if (!value) continue;
    options[slot.name] = resultingSize(slot, value, words, guest);
    // In `2G more memory and 4 cores`, the cores may be the total.
    placement.isGuess ||= options[slot.name] !== value && [...placement.taken.keys()].filter(isAmount).length > 1;
  }
}

/** Sorts the words that went into no option, and says what they cost. */
function sortLeftovers(placement: Placement, entry: LexiconEntry, words: readonly Word[]) {
  const { free } = placement;
  // These name something by which the command cannot narrow its list.
  const unfiltered = [...free].filter((word) =>
    Object.keys(word.names).some((kind) => entry.lackingFilters.has(`{${kind}}`)),
  );
  const fillers = words.filter((word) => free.has(word) && word.isFiller);
  const others = words.filter((word) => free.has(word) && !word.isFiller && !unfiltered.includes(word));
  const unused = others.filter((word) => !placement.fits(word));

  let cost = unfiltered.length * COSTS.unfilteredName;
  for (const word of others) cost += unused.includes(word) ? costOfUnused(word) : COSTS.fittingWord;
  const asksForFilter = (word: Word) =>
    !namesSomething(word) && isAmong(word, entry.lackingFilters) && (free.has(word) || !isNegation(word));
  return {
    unused,
    lackingFilters: words.filter((word) => unfiltered.includes(word) || asksForFilter(word)),
    cost,
    explainedCount: words.length - new Set([...unused, ...unfiltered, ...fillers]).size,
  };
}

/** Beside words that it cannot explain, a name alone, an unknown name or a weak cue may mean anything. */
function isTooVague(placement: Placement, { command }: LexiconEntry, cue: Cue, unused: readonly Word[]): boolean {
  if (unused.length === 0) return false;
  if (cue.terms.length === 0 || (cue.isWeak && command.risk !== 'read')) return true;
  const hasProse = unused.some(({ label, typed }) => label === undefined && !typed.startsWith('-'));
  return placement.hasUnknownName && hasProse;
}

function inOrderOfSlots(options: Readonly<Record<string, string>>, { slots }: LexiconEntry): Record<string, string> {
  return Object.fromEntries(slots.filter(({ name }) => name in options).map(({ name }) => [name, options[name] ?? '']));
}

/** No default takes the place of a value that was typed, but could not be read. The person is asked for that. */
function fillDefaults(placement: Placement, { command, slots }: LexiconEntry, { defaults }: Cue, names: Names): void {
  const { free, options } = placement;
  const left = [...free].filter((word) => !word.isFiller && !placement.fits(word) && !namesSomething(word));
  const hasTime = left.some(
    ({ lower }) => isTimeWord(lower) || TIME_PART.test(lower) || (/^\d/.test(lower) && !slots.some(isAmount)),
  );
  const hasEnd = 'until' in options;
  for (const { name } of command.risk === 'read' ? [] : slots) {
    const isTime = name === 'from' || (name === 'for' && !hasEnd);
    if ((isTime && hasTime) || (name !== 'until' && left.some(({ lower }) => lower === name))) options[name] ??= '';
  }
  // In `move wiki to node 3`, the bot must not choose the node by itself.
  if ('target' in command.options && left.some(({ lower }) => /^\d\d?$/.test(lower))) options['target'] ??= '';
  for (const [name, value] of Object.entries(defaults))
    if (!(name === 'for' && hasEnd)) options[name] ??= value.replace('{now}', names.now);
  // Without this option, the command lists its choices.
  const listed = 'plan' in command && command.listsChoices?.option;
  if (listed && options[listed] === '') delete options[listed];
}

/** If 200 is a VM, the slip in `ct stop 200` may be the number. */
const namesOtherType = (words: readonly Word[], guest: NameableGuest | undefined): boolean =>
  guest !== undefined &&
  words.some(({ lower }) => (guest.type === 'lxc' ? /^(?:vm|qm)\d*$/ : /^(?:p?ct|lxc|container)\d*$/).test(lower));

/** A guest and a node name one replication job. Returns false if none is known, since the guest alone means another. */
function chooseJob({ free, options }: Placement, slot: Slot, guest: NameableGuest, names: Names): boolean {
  const target = [...free].find((word) => word.names.node);
  if (!target) return true;
  const job = names.listed.replication?.find(
    ({ label, value }) => value.startsWith(`${guest.vmid}-`) && label.toLowerCase().split(' ').includes(target.lower),
  );
  if (!job) return false;
  options[slot.name] = job.value;
  free.delete(target);
  return true;
}

export const isValue = (word: Word): boolean =>
  word.label !== undefined ||
  word.guest !== undefined ||
  (word.forms.length === 0 && (namesSomething(word) || /\d/.test(word.text)));

function costOfUnused(word: Word): number {
  if (isValue(word)) return COSTS.unusedValue;
  return word.forms.length > 0 && !word.typed.startsWith('-') ? COSTS.foreignWord : COSTS.unusedWord;
}

/** `start 115 and 120` becomes a line for each guest, unless the option takes a list. Both keep the typed order. */
function forEachTarget(placement: Placement, { slots }: LexiconEntry, words: readonly Word[]) {
  const { free, options, taken } = placement;
  let variants: readonly Variant[] | undefined;
  for (const [slot, [first]] of taken) {
    const { isRequired, kind, name, option } = slot;
    const isNew = name === 'hostname' && isRequired && words.some(isPluralOfGuest);
    if (!first || first.label === name || !options[name] || !(isNew || LOOKED_UP_KINDS.includes(kind))) continue;
    const nameOf = (word: Word) => {
      if (word === first) return options[name];
      if (!isNew) return word.names[kind] ?? word.nearNames?.[kind];
      return isUnknown(word) && /^[a-z]/.test(withDigits(word.lower)) && accepts(slot, word.text) && word.text;
    };
    const targets = words.filter((word) => word === first || (free.has(word) && !word.label && nameOf(word)));
    const span = words.slice(words.indexOf(targets[0]!), words.indexOf(targets.at(-1)!) + 1);
    const joins = (word: Word, at: number) =>
      nameOf(word) || JOINT.test(`${span[at - 1]!.lower} ${word.lower}`) || (placement.fits(word) && !word.isFiller);
    if (targets.length < 2 || !span.every(joins)) continue;
    const values = targets.flatMap((word) => nameOf(word) || []);
    const takesList = Array.isArray(option.schema.safeParse(values.join(',')).data);
    const isDestination = kind === 'node' && slots[0] !== slot && !isRequired;
    if (!takesList && (variants || isDestination || values.length > MAX_READINGS)) continue;
    for (const word of free)
      if (span.includes(word) || withDigits(word.lower) === `${values.length}`) free.delete(word);
    // `102 staging` may be meant as one guest, by number and name.
    placement.isGuess ||= targets.some((word) => !word.names[kind]) || /\b\d+,\D/.test(values.join());
    if (takesList) options[name] = values.join(',');
    else variants = values.map((value) => ({ options: { [name]: value }, isOneOfSeveral: true }));
  }
  return variants;
}

/** Where one value is missing and the bot knows the choices, it proposes those that the line describes best. */
function proposeValues(
  { free, options }: Placement,
  { slots }: LexiconEntry,
  words: readonly Word[],
  guest: NameableGuest | undefined,
  names: Names,
): readonly Variant[] | undefined {
  const [slot, ...otherGaps] = slots.filter(({ name }) => options[name] === '');
  if (!slot || otherGaps.length > 0) return undefined;
  const described = choicesFor(slot, guest, names).map((choice) => {
    const parts = new Set(choice.label.toLowerCase().split(/[^\w/-]+/));
    const isInLabel = (word: Word) =>
      parts.has(word.lower) || isAmong(word, parts) || parts.has(String(word.guest?.vmid));
    return { ...choice, matches: words.filter((word) => !word.isFiller && isInLabel(word)) };
  });
  const most = Math.max(...described.map(({ matches }) => matches.length));
  const best = described.filter(({ matches }) => matches.length === most).slice(0, MAX_READINGS);
  // Most past runs have nothing to do with the line.
  if (best.length === 0 || (slot.kind === 'run' && most === 0)) return undefined;
  for (const word of free) if (best.every(({ matches }) => matches.includes(word))) free.delete(word);
  return best.map(({ label, value }) => ({
    options: { [slot.name]: value },
    about: label === value ? undefined : label,
  }));
}

function choicesFor({ kind }: Slot, guest: NameableGuest | undefined, names: Names): readonly CompletionChoice[] {
  if (kind === 'storage' || kind === 'replication') return [];
  if (kind !== 'node') return names.listed[kind as ListedKind] ?? [];
  const others = guest?.neighbours.filter((node) => node !== guest.node) ?? [];
  return others.length > MAX_READINGS ? [] : others.map((node) => ({ label: node, value: node }));
}
