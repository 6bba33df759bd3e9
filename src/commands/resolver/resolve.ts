import type { CardText } from '../../core/chat/card.ts';
import { type Command, shownCommandName, takesSetTime } from '../../core/commands/command.ts';
import { isGroupKind } from '../../core/commands/guest-selection.ts';
import { asCode, cardText } from '../../core/text/card-text.ts';
import { countTypos } from '../../core/text/closest-match.ts';
import { formatCommandLine } from '../../core/text/format-command-line.ts';
import { maskSecrets } from '../../core/text/mask-secrets.ts';
import { truncate } from '../../core/text/untrusted.ts';
import { WINDOWS_PATH } from '../../core/text/windows-path.ts';
import type { ParsedCommand } from '../parse.ts';
import { isTimeWord, NO_SET_TIME, saysHowOften } from '../time-words.ts';
import { readWithColons } from './colons.ts';
import { CLEAR_LEAD, COSTS, OFFER_MARGIN } from './costs.ts';
import type { Cue, Lexicon } from './lexicon.ts';
import { isPluralOfGuest } from './placement.ts';
import { isValue, MAX_READINGS, type Reading, readByCue } from './readings.ts';
import { dropsSubject } from './subject.ts';
import { withTagPhrase } from './tag-phrase.ts';
import { findTimePhrase, saysHowLong } from './time-phrase.ts';
import {
  guestNamed,
  isAmong,
  isNegation,
  type Names,
  recogniseWords,
  saysNo,
  splitLine,
  type TypedWord,
  valuesNamedBy,
  type Word,
} from './words.ts';

/** Finds what a line that is no command may mean. It asks nobody and runs nothing. */

export type Resolution =
  /** The one clear reading, which reads or leads to a plan. */
  | { readonly answer: Reading }
  /** The likeliest comes first. There are none if the line was not understood. */
  | { readonly offers: readonly Reading[] }
  /** Why the bot cannot do this. */
  | { readonly limit: CardText };

const NEGATION = /\b(?:do not|don['’]?t|never|except|excluding|(?:all|everything) but)\b/i;
/** Such a line wonders about a change, and does not ask for it. */
const HEDGE =
  /^(?!(?:can|could|would|will) you )(?:(?:how|can|could|may|is|are|was|were|did|does|do|has|have|will|would) |.*\?$)| (?:if|or|is|was|has|did) |\b(?:should|shall|maybe)\b/i;
/** The commands that end or delete something. `task stop` is left out: it asks which task is meant. */
const TAKES_AWAY = /\b(?:remove|delete|exclude|revoke|rollback|shutdown|(?<!task )stop)$/;
const MAX_NAMESAKES = 3;

export const lineOf = ({ command, options }: ParsedCommand): string =>
  formatCommandLine(shownCommandName(command), options);

export function readingsOf(resolution: Resolution): readonly Reading[] {
  if ('limit' in resolution) return [];
  return 'answer' in resolution ? [resolution.answer] : resolution.offers;
}

export function resolveText(text: string, lexicon: Lexicon, names: Names): Resolution {
  const words = withTagPhrase(splitLine(withNoteInQuotes(text, names)), names.guests);
  const exact = words.length > 0 && readWithColons(text, lexicon, names);
  const resolution = exact ? { offers: [exact] } : resolveLine(words, lexicon, names);
  if (exact && exact.command.risk === 'read') return { answer: exact };
  const [best, ...others] = 'offers' in resolution ? resolution.offers : [];
  if (!exact && asksForRecurrence(words, resolution, lexicon, names)) return { limit: NOTHING_RECURS };
  // Its plan can only refuse, and says how else to get the file. A choice of versions would be a detour.
  if (best && !hasGaps(best) && WINDOWS_PATH.test(best.options['path'] ?? '')) return { answer: best };
  const ownWords = text.replace(/["“].*["”]|\b(?:because|reason|notes:|description:).*/gi, '');
  const isSure = best && mayPlanAtOnce(best) && !HEDGE.test(ownWords) && !others.some((one) => isRival(one, best));
  return isSure ? { answer: best } : resolution;
}

/** In `add note to wiki: paid until 2028`, the colon ends the name of the guest, and all after it is the note. */
function withNoteInQuotes(text: string, { guests }: Names): string {
  const [, opening = '', name = '', note] =
    /^(.*\b(?:note|comment|description)s? (?:to|on|of|for) )(\S+): ([^"]+)$/i.exec(text) ?? [];
  return note && guestNamed(name, guests) ? `${opening}${name} "${note.trim()}"` : text;
}

const NOTHING_RECURS = cardText`Nothing recurs from the chat: a request runs once, now or at the time in at:. Backups and replication have jobs (${asCode('{root}backup add')}, ${asCode('{root}replication add')}), and snapshots have house.snapshots in the config.`;

/** A change that is offered for `every sunday` must take a schedule. Any other would run only once. */
function asksForRecurrence(
  words: readonly TypedWord[],
  resolution: Resolution,
  lexicon: Lexicon,
  names: Names,
): boolean {
  const isOwnWord = ({ isQuoted, label, text }: TypedWord) => !isQuoted && !label && !guestNamed(text, names.guests);
  const own = words.filter(isOwnWord).map(({ text }) => text);
  if (!saysHowOften(own.join(' '))) return false;
  const [best] = readingsOf(resolution);
  if (!best) return !('limit' in resolution) && own.some((word) => lexicon.verbsOfChange.has(word.toLowerCase()));
  const { slots = [] } = lexicon.entries.find(({ command }) => command === best.command) ?? {};
  const takesSchedule = slots.some(({ kind }) => kind === 'schedule' || kind === 'retention');
  // In `reboot wiki, it hangs every night` the words are a part of the reason.
  const isInReason = saysHowOften(best.options['reason'] ?? '');
  return best.command.risk !== 'read' && !takesSchedule && !isInReason;
}

/** No policy lets a plan run before a person has agreed to it, so the plan can be the question. */
function mayPlanAtOnce(reading: Reading): boolean {
  const { command, hasUnknownName, isGuess, isProposal, options, unused } = reading;
  const destroys = command.risk === 'destructive' || ('confirm' in command.options && 'overwrite' in options);
  return (
    'plan' in command &&
    !destroys &&
    unused.length === 0 &&
    !(isGuess || isProposal || hasUnknownName || hasGaps(reading))
  );
}

/** The same command with a further option, which nobody typed, is no other reading. */
function isRival(other: Reading, { command, options }: Reading): boolean {
  if (other.command !== command) return !(other.isWeak && other.command.risk === 'read');
  return Object.entries(options).some(([name, value]) => other.options[name] !== value);
}

/** A guest may be called `backup`. Such a word is that guest wherever this explains the whole line. */
export function resolveLine(typed: readonly TypedWord[], lexicon: Lexicon, names: Names): Resolution {
  const all = withEachRole(typed, lexicon, names).map((words) => resolveWithTime(words, lexicon, names));
  const whole = all.filter((one) => readingsOf(one)[0]?.unused.length === 0);
  const [best] = whole.flatMap(readingsOf);
  // `show backup wiki` and `delete backup wiki` are about a backup, and not about showing or destroying two guests.
  const isStrained = best?.isOneOfSeveral ?? best?.options['reason'];
  const yields = best && isStrained && ['read', 'destructive'].includes(best.command.risk);
  const rival = whole.find((one) => yields && readingsOf(one)[0]?.command !== best.command);
  return rival ?? whole[0] ?? all.find((one) => 'limit' in one || readingsOf(one).length > 0) ?? { offers: [] };
}

/** Returns the line, and its variants in which names of guests are words of the vocabulary. Those in a list stay guests. */
function withEachRole(typed: readonly TypedWord[], lexicon: Lexicon, names: Names) {
  const isListed = (at: number) => [at - 1, at + 1].some((index) => /^(?:and|then)$/i.test(typed[index]?.text ?? ''));
  const isKnown = (word: TypedWord) => recogniseWords([{ ...word, isNoGuest: true }], lexicon, names)[0]?.[0]?.forms[0];
  const namesakes = typed.filter((word, at) => guestNamed(word.text, names.guests) && isKnown(word) && !isListed(at));
  // A line that opens with `backup wiki` has its verb there.
  const start = typed.findIndex(({ text }) => !lexicon.fillers.has(text.toLowerCase()));
  const verb = guestNamed(typed[start + 1]?.text ?? '?', names.guests) && namesakes.find((one) => one === typed[start]);
  const lines = [typed.map((word) => (word === verb ? { ...word, isNoGuest: true } : word))];
  for (const word of namesakes.slice(0, MAX_NAMESAKES))
    lines.push(...lines.map((line) => line.map((one) => (one === word ? { ...one, isNoGuest: true } : one))));
  return lines;
}

/** A line that says when is never offered as a change that would run at once. */
function resolveWithTime(typed: readonly TypedWord[], lexicon: Lexicon, names: Names): Resolution {
  const phrase = findTimePhrase(typed, names);
  const timed = phrase.length > 0 ? readForSetTime(typed, phrase, lexicon, names) : [];
  if (timed.length > 0) return { offers: timed };
  const resolution = resolveWords(typed, lexicon, names);
  if (!('offers' in resolution)) return resolution;
  const saysWhen = (word: Word) =>
    (isTimeWord(word.text) && !saysHowLong(word, typed)) || phrase.some((one) => one.typed === word.typed);
  const losesTime = ({ command, hasUnknownName, unused }: Reading) =>
    'plan' in command && (unused.some(saysWhen) || (phrase.length > 0 && (hasUnknownName || takesSetTime(command))));
  const [best] = resolution.offers;
  if (best && !best.hasUnknownName && phrase.length > 0 && losesTime(best) && !takesSetTime(best.command))
    return { limit: `${shownCommandName(best.command)}: ${NO_SET_TIME}` };
  return { offers: resolution.offers.filter((reading) => !losesTime(reading)) };
}

/** Reads the line without its time, and adds that as `at:`. A time such as `tonight` is left for the person to give. */
function readForSetTime(typed: readonly TypedWord[], phrase: readonly TypedWord[], lexicon: Lexicon, names: Names) {
  const others = typed.filter((word) => !phrase.includes(word));
  const rest = resolveWords(others, lexicon, names);
  const readings = 'offers' in rest ? rest.offers : [];
  if (!readings[0] || !takesSetTime(readings[0].command)) return [];
  const texts = phrase.map(({ text }) => text);
  const time = texts.join(' ').replace(/^(?:at|on) /i, '');
  return readings
    .filter(({ command }) => takesSetTime(command))
    .map((reading): Reading => {
      // A word that is left over may be a part of the time, such as its zone.
      const isClear = reading.unused.length === 0 && reading.command.options['at']?.schema.safeParse(time).success;
      // A name that is made from the present would be wrong at that time.
      const options = Object.entries(reading.options).map(([name, value]) => [
        name,
        value.includes(names.now) ? '' : value,
      ]);
      return { ...reading, options: { ...Object.fromEntries(options), at: isClear ? time : '' } };
    });
}

function resolveWords(typed: readonly TypedWord[], lexicon: Lexicon, names: Names): Resolution {
  const spellings = recogniseWords(typed, lexicon, names);
  const [words = []] = spellings;
  const permission = askedPermission(typed, lexicon, names);
  // A line that begins with the noun and verb of a command keeps that command, also with one typo in the verb.
  const { lower = '', nearForm } = words[1] ?? {};
  const verb = nearForm && countTypos(lower, nearForm) === 1 ? nearForm : typed[1]?.typed;
  const opening = [typed[0]?.typed, verb].join(' ').toLowerCase();
  const namesOf = (command: Command) => [command.name, shownCommandName(command), ...(command.shortFor ?? [])];
  const own = lexicon.entries.filter(({ command }) => namesOf(command).includes(opening));
  const ranked = rankReadings(spellings, own.length > 0 ? { ...lexicon, entries: own } : lexicon, names);
  const [best, second] = ranked;
  if (!best || best.isWeak || best.unused.length > 0 || hasGaps(best)) {
    const applies = (cue: Cue) => meetsLimit(words, cue) && (own.length === 0 || limitsTarget(words, cue));
    const limit = lexicon.limits.find(({ cues }) => cues.some(applies));
    if (limit) return { limit: limit.says };
  }
  if (permission) return { offers: permission };
  if (!best) return own.length > 0 ? { offers: [] } : helpOnTopic(words, lexicon);
  if (dropsWhatSelectsGuests(best, words)) return { limit: cannotTell(best.unused) };
  const isQuestion = words.some((word) => isAmong(word, lexicon.asking));
  // `run backup` lacks its guest, but is no question about backups.
  const changes = ranked.filter(({ command, unused }) => command.risk !== 'read' && unused.length === 0);
  const unfinished = changes.find((one) => (hasGaps(one) || one.about) && one.cost - COSTS.missingValue < best.cost);
  if (unfinished && !isQuestion && best.command.risk === 'read' && !hasGaps(best))
    return { offers: [unfinished, best] };
  // A word beside a path may be a part of it.
  const mayOmit = isQuestion && !words.some((word) => word.names.path);
  const isWhole = best.unused.every(
    (word) => mayOmit && word !== words[0] && !isValue(word) && !isNegation(word) && word.forms.length === 0,
  );
  const isClear = isWhole && !best.isProposal && !hasGaps(best) && (!second || second.cost - best.cost >= CLEAR_LEAD);
  if (isClear && best.command.risk === 'read') return { answer: best };
  // `backup wiki` opens with a verb, so it does not ask for the list of backups.
  const opensWithVerb = lexicon.verbsOfChange.has(words.find(({ isFiller }) => !isFiller)?.lower ?? '');
  const isOrder = opensWithVerb && !isQuestion && mayPlanAtOnce(best);
  // What deletes data is never offered as an afterthought, nor a change that passes over the verb of the line.
  const isLikely = ({ command, cost, unused }: Reading) =>
    (command.risk === 'read' || unused[0] !== words[0] || best.unused[0] === words[0]) &&
    !(isOrder && command.risk === 'read') &&
    (best.unused.length > 0 || unused.length === 0) &&
    cost - best.cost <= (command.risk === 'destructive' ? CLEAR_LEAD : OFFER_MARGIN);
  return { offers: ranked.filter(isLikely).slice(0, MAX_READINGS) };
}

/** The plain list is no answer to `which guests run windows`: it would name the others too. */
function dropsWhatSelectsGuests({ command, unused }: Reading, [first, second]: readonly Word[]): boolean {
  const asksWhich = /^(?:which|what)$/.test(first?.lower ?? '') && second !== undefined && isPluralOfGuest(second);
  return asksWhich && unused.length > 0 && command.name.endsWith('list');
}

function cannotTell(unused: readonly Word[]): CardText {
  const point = truncate(maskSecrets(unused.map(({ typed }) => typed).join(' ')), 60);
  return cardText`Bascule cannot tell guests apart by “${point}”. ${asCode('{root}help list')} shows what it can list them by.`;
}

export const hasGaps = ({ options }: ParsedCommand): boolean => Object.values(options).includes('');

/** Of each command, only the readings with its lowest cost are kept. */
function rankReadings(spellings: readonly Word[][], lexicon: Lexicon, names: Names): readonly Reading[] {
  const readings = lexicon.entries.flatMap((entry) => {
    const all = spellings.flatMap((words) =>
      entry.cues.flatMap((cue) => readByCue(words, entry, cue, names)).filter((one) => !isPoor(one, words, lexicon)),
    );
    const lowest = Math.min(...all.map(({ cost }) => cost));
    return [...new Map(all.filter(({ cost }) => cost === lowest).map((one) => [lineOf(one), one])).values()];
  });
  // Among equals, the change comes first: a question would have said that it is one.
  const onlyReads = ({ command }: Reading) => Number(command.risk === 'read');
  const ranked = readings.sort((a, b) => a.cost - b.cost || onlyReads(a) - onlyReads(b));
  // A name that nothing is known to have is no rival for a reading that explains every word without it.
  const isExplained = ranked[0]?.unused.length === 0 && !ranked[0].hasUnknownName;
  return ranked.filter(({ hasUnknownName }) => !(isExplained && hasUnknownName));
}

/** Such a reading would do something else than the line says, so it is not even offered. */
function isPoor(reading: Reading, words: readonly Word[], { asking, entries, verbsOfChange }: Lexicon): boolean {
  const { command, unused } = reading;
  const [first, second] = words.slice(words.findIndex(({ isFiller, lower }) => !isFiller && lower !== 'sudo'));
  const isVerb = (word: Word) => [first, second].includes(word) && verbsOfChange.has(word.typed.toLowerCase());
  if ((!first?.guest && unused.some(isVerb)) || (unused[0] === words[0] && hasGaps(reading))) return true;
  // `/srv/Shared Docs` is one path, and its first word would be another file.
  const next = words.filter(({ typed }) => typed !== 'file').find((_, at, all) => all[at - 1]?.names.path);
  if (next && (unused.includes(next) ? /^\w[^:]*$/ : /^[A-Z][a-z]+$/).test(next.typed)) return true;
  if (words.some(({ guest, names }, at) => (guest ?? names.node) && words[at - 1]?.lower === 'but')) return true;
  if (dropsSubject(reading, words)) return true;
  if (command.risk === 'read') return unused.some(({ names }) => names.path);
  const passedOver = words.filter((word) => word.isFiller || unused.includes(word)).map(({ typed }) => typed);
  const asks = (word: Word) => isAmong(word, asking) || entries.some((entry) => entry.command.name === word.lower);
  // Without its `force:no`, the offer for `stop 200 force:no` would do what the line rules out.
  if (unused.some((word) => saysNo({ ...word, label: undefined }))) return true;
  if (NEGATION.test(passedOver.join(' ')) || unused.some((word) => word === first && asks(word))) return true;
  // `remove wiki from the backup tests` asks for less than the end of its backups.
  if (TAKES_AWAY.test(command.name) && unused.some(namesOtherSubject)) return true;
  const isEssential = (word: Word) => {
    const [after, ...rest] = words.slice(words.indexOf(word) + 1).slice(0, 3);
    const isTarget = after?.guest || after?.names.node || isGroupKind(after?.label);
    if (word.guest || (/^(?:not|after)$/.test(word.lower) && isTarget)) return true;
    // `delete the logs of wiki` and `stop nginx on proxy` are not about the whole guest.
    if (command.shortFor && command.risk === 'destructive') return /^[a-z/@<][^:]*$/i.test(word.typed);
    const isPart = /^(?:on|in|of|for)$/.test(after?.lower ?? '') && rest.some(({ guest }) => guest);
    return (isPart || word.names.unit) && (command.shortFor || word.forms.length > 0);
  };
  return (command.shortFor !== undefined || !hasGaps(reading)) && unused.some(isEssential);
}

/** An option of Proxmox's own tools or a time says only how or when. */
const namesOtherSubject = ({ forms, names, text, typed }: Word): boolean =>
  names.path !== undefined ||
  (forms.length > 0 && !typed.startsWith('-') && !isTimeWord(text) && !/^yesterday$/i.test(text));

/** `can I reboot wiki` asks about a right, or politely for the reboot. `can nina reboot wiki` only asks. */
function askedPermission([first, who, ...rest]: readonly TypedWord[], lexicon: Lexicon, names: Names) {
  const can = lexicon.entries.find(({ command }) => command.name === 'can')?.command;
  if (!can || !who || !/^(?:can|may|am)$/i.test(first?.text ?? '')) return undefined;
  const { person } = valuesNamedBy(who.text, names);
  if (person === undefined && who.text.toLowerCase() !== 'i') return undefined;
  const wish = rest.filter(({ text }) => !/^(?:allowed|able)$/i.test(text));
  const [wanted] = rankReadings(recogniseWords(wish, lexicon, names), lexicon, names);
  if (!wanted || wanted.unused.length > 0 || wanted.command.risk === 'read' || wanted.command.options['person'])
    return undefined;
  const {
    command,
    options: { vmid },
  } = wanted;
  const isVm = command.shortFor && guestNamed(vmid || '?', names.guests)?.type === 'qemu';
  const action = isVm ? command.name.replace(/^ct/, 'vm') : command.name;
  const question: Reading = {
    ...wanted,
    command: can,
    options: { action, ...(vmid && { vmid }), ...(person && { person }) },
  };
  return person === undefined ? [wanted, question] : [question];
}

function meetsLimit(words: readonly Word[], { excluded, needs, terms }: Cue): boolean {
  const hasTerm = (term: ReadonlySet<string>) => words.some((word) => isAmong(word, term));
  if (hasTerm(excluded)) return false;
  return terms.every(hasTerm) && needs.every((kind) => words.some(({ names }) => kind in names));
}

/** Whether the limit is about the command that opens the line, given a target that it cannot take: `service restart ovh1`. */
function limitsTarget(words: readonly Word[], cue: Cue): boolean {
  const namesCommand = cue.terms.length === 2 && meetsLimit(words.slice(0, 2), { ...cue, needs: [] });
  return namesCommand && cue.needs.length > 0 && (cue.needs.includes('guest') || !words.some(({ guest }) => guest));
}

function helpOnTopic([first, ...rest]: readonly Word[], { entries, topics }: Lexicon): Resolution {
  const command = entries.find((entry) => entry.command.name === 'help')?.command;
  if (!command || !first || !isAmong(first, topics) || rest.length > 1) return { offers: [] };
  const unused = rest.filter(({ isFiller }) => !isFiller);
  return { answer: { command, options: { command: first.lower }, unused, isProposal: false, cost: 0 } };
}
