import type { CompletionChoice } from '../../core/chat/chat.ts';
import type { ListedKind, ValueKind } from '../../core/commands/vocabulary.ts';
import type { GuestRef } from '../../core/pve/guest-label.ts';
import { findClosestMatch } from '../../core/text/closest-match.ts';
import { WINDOWS_PATH } from '../../core/text/windows-path.ts';
import { isGuestOption, isNumberWithUnit } from '../option-kinds.ts';
import type { ParsedCommand } from '../parse.ts';
import { tokenizeCommand } from '../tokens.ts';
import type { Lexicon } from './lexicon.ts';

/** This file finds all that each word of a line may be. Only a reading decides between them. */

export interface NameableGuest extends GuestRef {
  /** The nodes of its cluster that are online. */
  readonly neighbours: readonly string[];
  readonly tags?: readonly string[];
  /** Its `cores`, and its `memory` and first `disk` in MiB, where they are known. */
  readonly sizes?: Readonly<Record<string, number | undefined>>;
}

/** What the person who typed the line may see. To the resolver, a hidden name is like any unknown word. */
export interface Names {
  readonly guests: readonly NameableGuest[];
  readonly nodes: readonly string[];
  /** The newest comes first. */
  readonly listed: Partial<Record<ListedKind, readonly CompletionChoice[]>>;
  /** Returns the value of `person:` for a name or a mention. */
  readonly findPerson: (text: string) => string | undefined;
  /** The date and time as a part of a name: `20270113-1010`. */
  readonly now: string;
}

/** A word, or the value of a `name:value`. */
export interface TypedWord {
  readonly typed: string;
  /** It has no punctuation around it. */
  readonly text: string;
  readonly label?: string | undefined;
  readonly isQuoted?: boolean;
  /** It is taken for a word of the vocabulary, even if a guest has this name. */
  readonly isNoGuest?: boolean;
}

type Values = Partial<Record<ValueKind, string>>;

export interface Word extends TypedWord {
  readonly lower: string;
  /** The words of the vocabulary of which this is a form. */
  readonly forms: readonly string[];
  readonly isFiller: boolean;
  readonly mayBeName: boolean;
  readonly hasKnownLabel: boolean;
  readonly names: Values;
  readonly guest: NameableGuest | undefined;
  /** What an unknown word would be or name without its typo. */
  readonly nearForm?: string | undefined;
  readonly nearNames?: Values;
}

const MAX_WORDS = 30;
const FREE_TEXT_LABEL = /^(?:reason|description|notes|seen|comment)$/;
/** `/srv/Main Page.txt` and `/srv/old models/best.pt` are one path each. */
const PATH_WITHOUT_ENDING = /^\/(?:.*\/)?[^/.,]+$/;
const REST_OF_PATH = /^(?!(?:ct|vm|lxc)\/\d+$)(?:[\w-]+\/[\w./-]+|[\w-]+\.[a-z]\w{0,3})$/i;
/** These openings make a question of what is a request. */
const POLITE_OPENING =
  /^(?:how (?:do|can|would|should) (?:i|we|you)|how to|(?:can|could|would|will) (?:you|u|someone|somebody)|is it possible to)\s+/i;
const WISH_OPENING = /^(?:(?:i |we )?(?:need|want)|i['’]d like|can i (?:get|have)) an?(?= (?!list|overview))/i;
const QUESTION_OPENING = /^(?:is|are|was|were|did|does|has|have|any|anything|do(?= (?:we|i|all)\b))\b/i;
/** People always type the two together, and an update of a node refreshes the list of packages anyway. */
const APT_UPDATE_FIRST = /\bapt(?:-get)? update ?(?:&&|;) ?(?:sudo )?(?=apt(?:-get)? (?:-y )?(?:dist-|full-)?upgrade)/i;
const GITHUB_PROFILE = /^(?:https?:\/\/)?(?:www\.)?github\.com\/[\w-]+(?:\.keys|\/)?$/i;

/** Returns nothing for what is not one line of its own, or where a guess would have to choose between two values. */
export function splitLine(line: string): readonly TypedWord[] {
  const text = line
    .replace(/(?<=^|\s)[–—](?=[a-z])/gi, '--')
    .replace(/\b(?:no longer |non[- ])(?=running|stopped)/gi, 'not ')
    .replace(/\blog (?:in|on) ?to\b/gi, 'login to')
    .replace(APT_UPDATE_FIRST, '')
    .replace(POLITE_OPENING, '')
    .replace(WISH_OPENING, 'new')
    .replace(QUESTION_OPENING, 'whether $&');
  const tokens = tokenizeCommand(text);
  const words: TypedWord[] = [];
  let pendingLabel: string | undefined;
  for (const { name, value, quoted, unclosed, from, to } of tokens) {
    const typed = text.slice(from, to);
    const last = words.at(-1);
    const goesOn = last?.label && (FREE_TEXT_LABEL.test(last.label) || isNumberWithUnit(`${last.text} ${typed}`));
    const endsPath = goesOnWithPath(last?.text ?? '', typed);
    if (last && (goesOn || endsPath) && !last.isQuoted && !name && !typed.startsWith('--')) {
      words[words.length - 1] = { ...last, typed: `${last.typed} ${typed}`, text: `${last.text} ${typed}` };
      continue;
    }
    if (pendingLabel === 'tag' && /^(?:with|as)$/i.test(typed)) continue;
    if (unclosed || name === 'upid' || (!quoted && /;|&&|^\|/.test(value))) return [];
    const [, assigned, rest = value] = (!name && !quoted && /^-{0,2}([a-z][\w-]*)=(.+)$/i.exec(value)) || [];
    const label =
      name ?? assigned?.toLowerCase() ?? pendingLabel ?? (GITHUB_PROFILE.test(value) ? 'github' : undefined);
    pendingLabel = value === '' ? name : labelOfNextWord(typed, last?.text);
    if (pendingLabel !== undefined) continue;
    const isVerbatim = quoted || FREE_TEXT_LABEL.test(label ?? '');
    const word = { typed, label, isQuoted: quoted, text: isVerbatim ? rest : withoutPunctuation(rest) };
    if (word.text !== '') words.push(...splitCompound(word));
  }
  const labels = words.flatMap(({ label }) => label ?? []);
  return words.length > MAX_WORDS || text.includes('\n') || new Set(labels).size < labels.length ? [] : words;
}

function goesOnWithPath(start: string, word: string): boolean {
  if (!WINDOWS_PATH.test(start)) return PATH_WITHOUT_ENDING.test(start) && REST_OF_PATH.test(word);
  return !/\.\w{1,4}$/.test(start) && /\\|\.[a-z]\w{0,3}$/i.test(word);
}

function labelOfNextWord(word: string, previous = ''): string | undefined {
  if (/^(?:called|named)$/i.test(word)) return 'name';
  if (/^-+delay$/i.test(word)) return 'delay';
  // A tag selects both kinds of guest, so `containers tagged dev` is no such selection.
  if (/^(?:all|everything|guests) tagged$/i.test(`${previous} ${word}`)) return 'tag';
  return /^(?:because|-*reason)$/i.test(word) ? 'reason' : undefined;
}

const withoutPunctuation = (text: string): string =>
  text
    .replace(/[\u2010-\u2015\u2212]/g, '-')
    .replace(/^[(`]+|^-+(?=[a-z]|$)|^[-=]?[>→]$|[)`,.!?:]{1,9}$/gi, '')
    .replace(/['’](?:s|re|d|m|ll|ve)$/i, '')
    .replace(/^[a-z]+n['’]t$|^(?:is|are|was|were|does|did|has|have|should)nt$/i, 'not');

/** `102:/etc/hosts`, `oscar@wiki` and `4cores` are two words each. */
function splitCompound(word: TypedWord): readonly TypedWord[] {
  if (word.isQuoted || word.label !== undefined) return [word];
  // The name of a file is no path, but says what the line is about.
  if (/^[\w.-]*\.(?:conf|cfg|ini|env|txt|ya?ml|json|php|html|sql)$/i.test(word.text)) return [plainWord('file'), word];
  const joined = /^([a-z]+)[/@]([\w-]+)$/i.exec(word.text);
  if (joined) return joined.slice(1).map(plainWord);
  const pair = /^(\d+):(\/.*)$/.exec(word.text) ?? /^(\d+)(cores?|v?cpus?)$/i.exec(word.text);
  return pair?.slice(1).map(plainWord) ?? [word];
}

const plainWord = (text: string): TypedWord => ({ typed: text, text });

/** Finds a guest by its name or number, also as in `CT102`, `ct:102` and `#102`. */
export function guestNamed<G extends NameableGuest>(text: string, guests: readonly G[]): G | undefined {
  const lower = text.toLowerCase();
  const number = Number(/^(?:(?:ct|vm|lxc)[ :/-]?|#)?(\d+)$/.exec(lower)?.[1]);
  return guests.find(({ name }) => name.toLowerCase() === lower) ?? guests.find(({ vmid }) => vmid === number);
}

const SHAPES: readonly (readonly [ValueKind, RegExp])[] = [
  ['path', /^\/./],
  ['path', WINDOWS_PATH],
  ['address', /^\d{1,3}(?:\.\d{1,3}){3}(?:\/\d+)?$/],
  ['domain', /^(?:https?:\/\/)?(?:[\w*-]+\.)+(?!conf|txt|ya?ml|json|php|service|log|iso)[a-z]{2,}\/?$/i],
  ['volume', /^(?:rootfs|(?:mp|scsi|virtio|sata|ide|unused)\d+)$/i],
  ['unit', /^(?:pve(?:proxy|daemon|statd|scheduler|-cluster|-firewall|-ha-[cl]rm)|corosync)(?:\.service)?$/],
  ['replication', /^\d{3,}-\d$/],
  ['medium', /^[\w.:/+-]+\.iso$/i],
];

export function valuesNamedBy(text: string, names: Names): Values {
  const lower = text.toLowerCase();
  const values: Values = {};
  const guest = guestNamed(text, names.guests);
  if (guest) {
    values.guest = guest.name.toLowerCase() === lower ? guest.name : String(guest.vmid);
    values.replication = values.guest;
  }
  const node = names.nodes.find((name) => name.toLowerCase() === lower);
  if (node !== undefined) values.node = node;
  const person = names.findPerson(text) ?? (/^<?@\w/.test(text) ? text : undefined);
  if (person !== undefined) values.person = person;
  for (const [kind, choices] of Object.entries(names.listed)) {
    const found = choices.find(({ value }) => value.toLowerCase() === lower);
    if (found) values[kind as ListedKind] = found.value;
  }
  for (const [kind, shape] of SHAPES) if (shape.test(text)) values[kind] = text;
  return values;
}

function formsOf(lower: string, { fillers, known }: Lexicon): readonly string[] {
  // `has` is not the plural of `ha`.
  if (lower.length < 4 && fillers.has(lower)) return [lower];
  const stem = lower.replace(/(?<=..)(?:ing|ed)$/, '');
  const tenses = stem === lower ? [] : [stem, `${stem}e`, stem.replace(/(.)\1$/, '$1')];
  const singulars = [
    lower.replace(/(?<=..)s$/, ''),
    lower.replace(/ie[sd]$/, 'y'),
    lower.replace(/(?<=ss|ch|x)es$/, ''),
  ];
  return [...new Set([lower, lower.replace(/[-_]/g, ''), ...singulars, ...tenses])].filter((form) => known.has(form));
}

/** People rarely miss the first letter, and `ovh9` is no typo for `ovh1`. */
function withoutTypo(lower: string, candidates: readonly string[]): string | undefined {
  const digitsOf = (text: string) => text.replace(/\D/g, '');
  const isAlike = (other: string) =>
    other[0] === lower[0] && Math.abs(other.length - lower.length) < 2 && digitsOf(other) === digitsOf(lower);
  // `strat` is rather `start` than `stat`, and `powerof` is not `poweron`.
  const differs = (other: string) =>
    Number(!other.startsWith(lower) && [...other].sort().join() !== [...lower].sort().join());
  const alike = candidates.filter(isAlike).sort((a, b) => differs(a) - differs(b));
  return findClosestMatch(lower, alike);
}

function recognise(word: TypedWord, lexicon: Lexicon, visible: Names): Word {
  const names = word.isNoGuest ? { ...visible, guests: [] } : visible;
  const lower = word.text.toLowerCase();
  const isPlain = word.label === undefined && !word.isQuoted;
  const forms = isPlain ? formsOf(lower, lexicon) : [];
  const values = valuesNamedBy(word.text, names);
  if (lexicon.distributions.has(/^[a-z]+(?=-?\d|$)/.exec(lower)?.[0] ?? '')) values.template = lower;
  if (lower.startsWith('vztmpl/')) values.template = lower.slice('vztmpl/'.length);
  const guest = guestNamed(word.text, names.guests);
  const isFiller = !guest && isPlain && !word.typed.startsWith('-') && lexicon.fillers.has(lower);
  const mayBeName = forms.length === 0 || lexicon.usualNames.has(lower);
  const hasKnownLabel = lexicon.known.has(word.label ?? '');
  const found = { ...word, mayBeName, hasKnownLabel, lower, forms, isFiller, guest, names: values };
  // A guest called `backup` keeps nothing by which a rule could take it for that word.
  if (guest && forms.length > 0) return { ...found, mayBeName: true, forms: [], lower: `#${guest.vmid}` };
  if (!isPlain || forms.length > 0 || namesSomething(found) || !/^[a-z][\w-]{2,40}$/.test(lower)) return found;
  const guestNames = names.guests.map(({ name }) => name);
  const begun = guestNames.filter((name) => lower.length > 3 && name.startsWith(lower));
  const nearName = withoutTypo(lower, [...guestNames, ...names.nodes]) ?? (begun.length === 1 ? begun[0] : undefined);
  const known = [...lexicon.known].filter((form) => !lexicon.fillers.has(form));
  return {
    ...found,
    nearForm: withoutTypo(lower, known) ?? withoutTypo(lower.replace(/s$/, ''), known),
    nearNames: nearName === undefined ? {} : valuesNamedBy(nearName, names),
  };
}

export const namesSomething = ({ names }: Word): boolean => Object.keys(names).length > 0;
export const isUnknown = (word: Word): boolean => word.mayBeName && !namesSomething(word);
export const saysNo = ({ label, lower }: Word): boolean =>
  !label && /^(?:no?|none|off|false|0|dont|without|never|disabled?|deactivated?)$/.test(lower);
export const isNegation = ({ isQuoted, label, lower }: Word): boolean =>
  !label && !isQuoted && /^(?:not?|never|without|except|excluding|besides|outside)$/.test(lower);
export const isAmong = (word: Word, set: ReadonlySet<string>): boolean => word.forms.some((form) => set.has(form));

const isSlipForBoth = ({ nearForm, nearNames }: Word) => nearForm !== undefined && nearNames?.guest === nearForm;

/** `ovh 3` is the node or guest `ovh3`, unless one is called `ovh`. */
function withWholeNames(typed: readonly TypedWord[], { guests, nodes }: Names): readonly TypedWord[] {
  const all = new Set([...nodes, ...guests.map(({ name }) => name)].map((name) => name.toLowerCase()));
  const words: TypedWord[] = [];
  for (const word of typed) {
    const last = words.at(-1);
    const start = last?.text.toLowerCase() ?? '';
    const mayEndName = /^\d{1,2}$/.test(word.text) && !word.label && !all.has(start);
    const name = mayEndName && [start + word.text, `${start}-${word.text}`].find((one) => all.has(one));
    if (last && name) words[words.length - 1] = { ...last, typed: `${last.typed} ${word.typed}`, text: name };
    else words.push(word);
  }
  return words;
}

/** Returns the line, and the line with `back up` or `read only` as one word if it has such a pair. */
export function recogniseWords(typed: readonly TypedWord[], lexicon: Lexicon, names: Names): readonly Word[][] {
  const words = withWholeNames(typed, names)
    .flatMap((word, index) => {
      const { label = '', text } = word;
      // `115,120` are two guests, but `web,prod` is one value.
      const listed = !label && !word.isQuoted && /^[\w-]{3,}(?:,[\w-]{3,})+$/.test(text) ? text.split(',') : [];
      if (listed.some((part) => Object.keys(valuesNamedBy(part, names)).length > 0)) return listed.map(plainWord);
      const parts = text.split(/[-_.]|(?<=[a-z])(?=[A-Z])/).map((part) => part.toLowerCase());
      const isJoinedCommand =
        index === 0 && parts.length > 1 && parts.every((part) => formsOf(part, lexicon).length > 0);
      if (isJoinedCommand && label === '' && !guestNamed(text, names.guests)) return parts.map(plainWord);
      const isOption = lexicon.entries.some(({ command }) => Object.hasOwn(command.options, label));
      const isGuestAndPlace = label !== '' && !isOption && /^\/|^\d+$/.test(text) && guestNamed(label, names.guests);
      return isGuestAndPlace ? [label, text].map(plainWord) : [word];
    })
    .map((word) => recognise(word, lexicon, names))
    // `bakup list` opens with a slip for the command, even if a guest is called `backup`.
    .map((word, at) => (at === 0 && isSlipForBoth(word) ? { ...word, nearNames: {} } : word));
  const joined: Word[] = [];
  for (const word of words) {
    const last = joined.at(-1);
    const starts = last && !last.label && !word.label && !last.guest && !word.guest ? [last.lower, ...last.forms] : [];
    const forms = starts.flatMap((start) => formsOf(start + word.lower, lexicon));
    if (!last || forms.length === 0) joined.push(word);
    else {
      const pair = { typed: `${last.typed} ${word.typed}`, text: last.text + word.text, isNoGuest: true };
      joined[joined.length - 1] = { ...recognise(pair, lexicon, names), forms, mayBeName: false };
    }
  }
  return joined.length < words.length ? [joined, words] : [words];
}

/** Whether a line parsed only because its words fell into options that they do not fit, as in `show backups`. */
export function hasMisplacedWord({ command, options }: ParsedCommand, names: Names): boolean {
  return Object.entries(options).some(([name, text]) => {
    const option = command.options[name];
    if (!option) return false;
    if (!option.schema.safeParse(text).success) return true;
    const named = valuesNamedBy(text, names);
    const { completes } = option;
    if (isGuestOption(option)) {
      if ((command.shownAs === 'recover' || 'findGuests' in command) && named.node !== undefined) return false;
      if ('findGuests' in command && text.toLowerCase() === 'all') return false;
      const type = guestNamed(text, names.guests)?.type;
      return type === undefined || completes === (type === 'lxc' ? 'vm' : 'ct');
    }
    if (completes === 'command' && /^(?:me|us|i|please|pls)(?: |$)/i.test(text)) return true;
    if (completes === 'request') return named.run === undefined;
    const isListed =
      completes && ['node', 'person', 'cluster', 'incident', 'replication', 'snapshot'].includes(completes);
    return isListed ? !(completes in named) : named.guest !== undefined || named.node !== undefined;
  });
}
