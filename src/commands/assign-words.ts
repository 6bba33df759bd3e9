import { type Command, type CommandOption, shownCommandName, takesSetTime } from '../core/commands/command.ts';
import { isGroupKind, isGuestSelection, termsOfSelection } from '../core/commands/guest-selection.ts';
import { Failed, fail } from '../core/failure.ts';
import { WAS_NOT_RUN } from '../core/text/common-words.ts';
import { continuesGuests, isTypeAndVmid, leadingSelection } from './guest-lists.ts';
import { assertNoMistypedOption, mayBeMistypedOption, type NamedWord } from './mistyped-option.ts';
import { isFreeName, isGuestOption, isNumberWithUnit, isOneWordOption } from './option-kinds.ts';
import { CLUSTER_OPTION, type CommandRegistry, isOptionRequired } from './registry.ts';
import { mayBeginTime, namesSetTime } from './time-words.ts';
import { assertQuoteClosed, type CommandToken, failOptionGivenTwice, tokenizeCommand } from './tokens.ts';
import { assertOptionExists, ownOptionName } from './unknown-option.ts';

/** A longer list of options helps nobody to find the one that a word was meant for. */
const MOST_OPTIONS_NAMED = 5;

/**
 * Decides which words belong to which option. A bare word fills a positional option only if it cannot be part of the value
 * before it. In `hostname:web shop` nobody knows what `shop` is, so the person is asked and the word is never used.
 */

export interface TypedCommandLine {
  readonly command: Command;
  readonly text: string;
  /** How many bare words name the command: two for `ct list`. */
  readonly nameLength: number;
}

/** A word that is neither part of the command's name nor of a `name:value`. */
interface BareWord {
  readonly token: CommandToken;
  /** Its index among all tokens of the line. */
  readonly index: number;
  /** The option before it, if the word might be part of that option's value. */
  readonly mayBelongTo: string | undefined;
}

type OptionTexts = Record<string, string>;

/** In `ssh grant oscar to 103` or `replication add 110 to ovh1`, these words add nothing to the order of the others. */
const FILLER_WORDS: ReadonlySet<string> = new Set(['to', 'from', 'on', 'at', 'in', 'for', 'the', 'of', 'and', 'with']);
const FLAG = /^--?[a-z][a-z-]*$/i;
const FILE_VERSION = /^(?:current|live|now|[a-z][a-z0-9]*[\d_:-].*)$/i;
/** A file of a guest in one word, as in `wiki:/etc/hosts`. */
const GUEST_AND_PATH = /^([^:/]+):(\/.*)$/;
/** No date, size or schedule has this many words. */
const MAX_VALUE_WORDS = 5;

const isFiller = (word: string): boolean => FILLER_WORDS.has(word.toLowerCase());

export function readOptions(
  { command, text, nameLength }: TypedCommandLine,
  registry: CommandRegistry,
  root: string,
): Readonly<OptionTexts> {
  const reader = new LineReader(command, text, registry, root);
  let options: Readonly<OptionTexts>;
  try {
    options = reader.read(nameLength);
  } catch (error) {
    if (error instanceof Failed) assertNoMistypedOption(command, reader.doubtfulWords, undefined, root);
    throw error;
  }
  assertNoMistypedOption(command, reader.doubtfulWords, options, root);
  return options;
}

class LineReader {
  /** These were read as words, and might as well be mistyped options. */
  readonly doubtfulWords: NamedWord[] = [];
  readonly #command: Command;
  readonly #text: string;
  readonly #registry: CommandRegistry;
  readonly #root: string;
  readonly #tokens: readonly CommandToken[];
  readonly #given: OptionTexts = Object.create(null);

  constructor(command: Command, text: string, registry: CommandRegistry, root: string) {
    this.#command = command;
    this.#text = text;
    this.#registry = registry;
    this.#root = root;
    this.#tokens = tokenizeCommand(text, (name) => this.#hasOption(ownOptionName(command, name))).map((token) =>
      token.name === undefined ? token : { ...token, name: ownOptionName(command, token.name) },
    );
  }

  read(nameLength: number): Readonly<OptionTexts> {
    const bareWords: BareWord[] = [];
    let nameWordsSeen = 0;
    let mayBelongTo: string | undefined;
    let index = 0;
    while (index < this.#tokens.length) {
      const selecting = nameWordsSeen === nameLength ? this.#readSelection(index, bareWords, mayBelongTo) : 0;
      if (selecting > 0) {
        if (isFiller(bareWords.at(-1)?.token.value ?? '')) bareWords.pop();
        mayBelongTo = undefined;
        index += selecting;
        continue;
      }
      const typed = this.#tokenAt(index);
      const token = nameWordsSeen === nameLength ? this.#asWordIfNoOption(typed) : typed;
      const endOfTime = nameWordsSeen === nameLength ? this.#endOfBareTime(index) : undefined;
      if (endOfTime !== undefined) {
        if (this.#given['at'] !== undefined) failOptionGivenTwice('at');
        this.#given['at'] = this.#textBetween(index, endOfTime).replace(/^at\s+/i, '');
        index = endOfTime + 1;
        continue;
      }
      if (token.name !== undefined) {
        const { nextIndex, mayContinue } = this.#readNamedOption(index, token.name, nameWordsSeen === nameLength);
        mayBelongTo = mayContinue ? token.name : undefined;
        index = nextIndex;
        continue;
      }
      if (nameWordsSeen < nameLength) {
        nameWordsSeen += 1;
        mayBelongTo = undefined;
      } else {
        bareWords.push({ token, index, mayBelongTo });
      }
      index += 1;
    }
    this.#fillPositionals(this.#leaveWordsToCommand(bareWords));
    return { ...this.#given };
  }

  /** Reads a list, tag or pool of guests after `vmid:`, or in the place of the guest. Returns how many tokens it took. */
  #readSelection(index: number, before: readonly BareWord[], mayBelongTo: string | undefined): number {
    const { name, at, from } = this.#tokenAt(index);
    if (this.#given['vmid'] !== undefined || (name === undefined && mayBelongTo !== undefined)) return 0;
    const slots = (this.#command.positional ?? []).filter((slot) => !this.#tokens.some((one) => one.name === slot));
    const filled = before.filter(({ token }) => !isFiller(token.value)).length;
    const place = slots.indexOf('vmid');
    if (name !== 'vmid' && (name === undefined ? filled !== place : filled > place)) return 0;
    // `backup cover 110, nightly` names a job, although it could do without one.
    const isNeeded = (option?: CommandOption) => option && (isOptionRequired(option) || option.completes !== 'node');
    const needed = slots.slice(filled).filter((slot) => slot !== 'vmid' && isNeeded(this.#optionNamed(slot)));
    const tokens = leadingSelection(this.#command, this.#tokens.slice(index), needed.length);
    const text = this.#text.slice(name === 'vmid' ? at : from, tokens.at(-1)?.to ?? from).trim();
    const isOneValue = tokens.length === 1 && !isGroupKind(name);
    if (isOneValue || !isGuestSelection(text)) return 0;
    for (const token of tokens) assertQuoteClosed(token, this.#text);
    this.#given['vmid'] = termsOfSelection(text).join(',');
    return tokens.length;
  }

  /** If a time such as `at 22:00` or `tomorrow 3am` begins here, this is the index of its last word. */
  #endOfBareTime(index: number): number | undefined {
    if (!takesSetTime(this.#command) || !mayBeginTime(this.#tokenAt(index))) return undefined;
    const last = this.#lastIndexOfValue(this.#optionNamed('at'), index);
    return last > index ? last : undefined;
  }

  /** Returns the words that the command does not take by a rule of its own. */
  #leaveWordsToCommand(words: readonly BareWord[]): readonly BareWord[] {
    const values = words.map(({ token }) => token.value);
    const { options, taken = [] } = this.#command.takeWords?.(values, this.#given) ?? {};
    Object.assign(this.#given, options);
    return words.filter((_, index) => !taken.includes(index));
  }

  #hasOption(name: string): boolean {
    return Object.hasOwn(this.#command.options, name) || name === CLUSTER_OPTION;
  }

  #optionNamed(name: string | undefined): CommandOption | undefined {
    return name === undefined ? undefined : this.#command.options[name];
  }

  #tokenAt(index: number): CommandToken {
    const token = this.#tokens[index];
    if (!token) throw new Error(`the line has no token ${index}`);
    return token;
  }

  #isBareAt(index: number): boolean {
    const token = this.#tokens[index];
    return token !== undefined && token.name === undefined;
  }

  /** The text as it was typed, from the value of the first token to the end of the last. */
  #textBetween(first: number, last: number): string {
    return this.#text.slice(this.#tokenAt(first).at, this.#tokenAt(last).to).trim();
  }

  /** A version of a file (`ovh2:before-upgrade`), a guest's file (`wiki:/etc/hosts`) or port (`wiki:80`) only look like options. */
  #asWordIfNoOption(token: CommandToken): CommandToken {
    const { name, ...unnamed } = token;
    if (name === undefined || token.value === '' || this.#hasOption(name)) return token;
    const sources = (this.#command.positional ?? []).map((slot) => this.#command.options[slot]?.completes);
    const isFile = sources.includes('path') && token.value.startsWith('/');
    const isHostAndPort = this.#hasOption('port') && /^\d+$/.test(token.value);
    const mayBeWord = sources.includes('version') || isFile || isHostAndPort;
    if (!mayBeWord) return token;
    const word = { name, value: token.value, text: this.#text.slice(token.from, token.to) };
    if (mayBeMistypedOption(this.#command, word)) this.doubtfulWords.push(word);
    return { ...unnamed, value: word.text };
  }

  /**
   * Reads `name:value`, and after the command's name also the following words that belong to the value. `mayContinue` says
   * that the next word might belong to it as well.
   */
  #readNamedOption(
    index: number,
    name: string,
    isAfterCommandName: boolean,
  ): { readonly nextIndex: number; readonly mayContinue: boolean } {
    assertOptionExists(this.#command, name, this.#root);
    if (this.#given[name] !== undefined) failOptionGivenTwice(name);
    const option = this.#command.options[name];
    const named = this.#tokenAt(index);
    // In `vmid: 102` the value is the next token.
    const isValueAfterBlank = isAfterCommandName && named.to === named.at && this.#isBareAt(index + 1);
    const first = isValueAfterBlank ? index + 1 : index;
    const token = this.#tokenAt(first);
    let last = first;
    if (isAfterCommandName && !token.quoted) last = this.#lastIndexOfValue(option, first);
    if (option?.takes !== 'line')
      for (const part of this.#tokens.slice(first, last + 1)) assertQuoteClosed(part, this.#text);
    this.#given[name] = last === first ? token.value : this.#textBetween(first, last);
    const isComplete =
      token.quoted || option?.choices !== undefined || name === CLUSTER_OPTION || isOneWordOption(option);
    const isWholeTime = option?.readSetTime !== undefined && option.schema.safeParse(this.#given[name]).success;
    return { nextIndex: last + 1, mayContinue: !isComplete && !isWholeTime };
  }

  /** The index of the last token of an unquoted value that begins at `first`. */
  #lastIndexOfValue(option: CommandOption | undefined, first: number): number {
    if (option === undefined) return first;
    if (option.takes === 'line') {
      // In `reason:see ticket: 42`, `ticket:` is no option of this command, and so is part of the text.
      const endsText = ({ endsFreeText, name }: CommandToken, index: number) =>
        namesSetTime(this.#command, this.#tokens, index) ??
        (endsFreeText === true && name !== undefined && this.#hasOption(name));
      const nextOption = this.#tokens.findIndex((token, index) => index > first && endsText(token, index));
      return nextOption < 0 ? this.#tokens.length - 1 : nextOption - 1;
    }
    const next = isGuestOption(option) && this.#isBareAt(first + 1) && this.#tokenAt(first + 1).value;
    const isList = option.isList === true && option !== this.#optionNamed('vmid');
    if (next && continuesGuests(this.#tokenAt(first).value, next, isList))
      return isList ? this.#lastIndexOfValue(option, first + 1) : first + 1;
    if (option.takes === undefined && option.completes !== 'command') return first;
    let last = first;
    for (let index = first + 1; this.#isBareAt(index) && index <= first + MAX_VALUE_WORDS; index += 1) {
      // An option that takes any word, as `tags:` does, would swallow a time, or an option without its colon.
      const beginsOption = this.#hasOption(this.#tokenAt(index).value) && this.#isBareAt(index + 1);
      const isListed = this.#tokenAt(index - 1).value.endsWith(',');
      const isOther = () => (beginsOption && !isListed) || this.#endOfBareTime(index) !== undefined;
      if (this.#isValidValue(option, 'at') && isOther()) break;
      const text = this.#textBetween(first, index);
      if (this.#isValidValue(option, text) || (!isGuestOption(option) && isNumberWithUnit(text))) last = index;
    }
    return last;
  }

  #isValidValue(option: CommandOption, text: string): boolean {
    if (option.completes === 'command') return this.#registry.commands.has(text.toLowerCase().replace(/\s+/g, ' '));
    return option.schema.safeParse(text).success;
  }

  /** Gives the bare words to the positional options that have no value yet, in their order. */
  #fillPositionals(words: readonly BareWord[]): void {
    const slots = (this.#command.positional ?? []).filter((name) => this.#given[name] === undefined);
    const freeWords = words.filter(({ mayBelongTo }) => mayBelongTo === undefined).length;
    let usedWords = 0;
    let lastFilled: string | undefined;
    for (const [slotIndex, slot] of slots.entries()) {
      const option = this.#command.options[slot];
      if (!option) throw new Error(`${shownCommandName(this.#command)} has no option for its positional ${slot}`);
      const surplus = () => freeWords - usedWords - (slots.length - slotIndex);
      // A filler word is skipped only if there are too many words anyway, since a guest may be called `to`.
      while (surplus() > 0 && isFillerBefore(option, words[usedWords])) usedWords += 1;
      const word = words[usedWords];
      if (word === undefined) return;
      const { token } = word;
      if (word.mayBelongTo !== undefined) break;
      const isMention = /^<?@/.test(token.value);
      if (isGuestOption(option) && isMention) break;
      if (this.#given[slot] !== undefined) continue;
      const nextSlot = slots[slotIndex + 1];
      if (this.#fillGuestAndPath(token, slot, nextSlot)) {
        usedWords += 1;
        continue;
      }
      if (option.takes !== 'line' && !token.quoted && FLAG.test(token.value))
        assertOptionExists(this.#command, token.value.replace(/^-+/, ''), this.#root);
      // `/srv/Shared Docs` is one path, so a plain word after a path is taken for a version only if it looks like one.
      if (option.completes === 'version' && lastFilled && !token.quoted && !FILE_VERSION.test(token.value)) break;
      // In `102 before upgrade`, if a new name comes next, `before` is part of that name and not the name of the guest.
      const nextOption = this.#optionNamed(nextSlot);
      const spareWords = nextOption && isFreeName(nextOption) ? 0 : surplus();
      const following = this.#wordsDirectlyAfter(word, words.slice(usedWords + 1));
      const count = this.#countWordsOfValue(option, word, following, spareWords);
      if (option.takes !== 'line') assertQuoteClosed(token, this.#text);
      this.#given[slot] = this.#textOfWords(words.slice(usedWords, usedWords + count));
      usedWords += count;
      lastFilled = slot;
    }
    this.#refuseLeftovers(words.slice(usedWords));
  }

  /** Fills two options from one word such as `wiki:/etc/hosts`. Returns whether it did. */
  #fillGuestAndPath(token: CommandToken, slot: string, nextSlot: string | undefined): boolean {
    if (nextSlot === undefined || this.#optionNamed(nextSlot)?.completes !== 'path') return false;
    const [, guest, path] = GUEST_AND_PATH.exec(token.value) ?? [];
    if (guest === undefined || path === undefined) return false;
    this.#given[slot] = guest;
    this.#given[nextSlot] = path;
    return true;
  }

  /** The words up to the next option or line break. What stands after that belongs elsewhere. */
  #wordsDirectlyAfter(word: BareWord, later: readonly BareWord[]): readonly CommandToken[] {
    const isOnSameLine = (token: CommandToken) => !this.#text.slice(word.token.to, token.from).includes('\n');
    const adjacent = later.filter(({ index }, offset) => index === word.index + offset + 1);
    return adjacent.map(({ token }) => token).filter(isOnSameLine);
  }

  /** How many words a positional option takes, from `word` on. `spareWords` is how many no other option would take. */
  #countWordsOfValue(
    option: CommandOption,
    word: BareWord,
    following: readonly CommandToken[],
    spareWords: number,
  ): number {
    if (option.takes === 'line') return 1 + following.length;
    if (word.token.quoted) return 1;
    if (isGuestOption(option)) return countWordsOfGuest(word.token, following, spareWords);
    if (option.completes === 'path') {
      // In `/srv/My Documents/plan.txt` the second word is part of the path: no version of a file has a slash in its name.
      const lastPart = following.findLastIndex((token) => !token.quoted && /^[^/]+\//.test(token.value));
      return 2 + lastPart;
    }
    // A list goes on for as long as its words end in a comma or semicolon.
    let count = 1;
    let previous = word.token;
    for (const token of following) {
      if (!/[,;]$/.test(previous.value)) break;
      count += 1;
      previous = token;
    }
    if (count > 1) return count;
    return this.#lastIndexOfValue(option, word.index) - word.index + 1;
  }

  #textOfWords(words: readonly BareWord[]): string {
    const [first] = words;
    const last = words.at(-1);
    if (!first || !last) throw new Error('a value has no words');
    if (first === last) return first.token.value;
    return this.#textBetween(first.index, last.index);
  }

  #refuseLeftovers(leftovers: readonly BareWord[]): void {
    const [first] = leftovers;
    if (!first || this.#appendToUnreadableValue(first)) return;
    const { token } = leftovers.find((word) => !isFiller(word.token.value)) ?? first;
    assertQuoteClosed(token, this.#text);
    const unused = Object.keys(this.#command.options).filter((name) => this.#given[name] === undefined);
    const name = shownCommandName(this.#command);
    let next = `leave it out, or write what it is: ${unused.map((option) => `${option}:`).join(' ')}`;
    if (unused.length === 0) next = 'leave it out';
    if (unused.length > MOST_OPTIONS_NAMED) next = `leave it out, or see the options: ${this.#root}help ${name}`;
    const asPath =
      'path' in this.#given ? 'if it is part of the path, quote that, as in "/srv/My Notes". If not, ' : '';
    fail('bad-input', {
      what: `${name} ${WAS_NOT_RUN}: "${token.value.slice(0, 40)}" is one word too many`,
      why: 'Options are written name:value, and a value with blanks needs quotes',
      next: asPath + next,
    });
  }

  /**
   * In `until:tomorrow 8` the words are one value that cannot be read. They are put together, so that the option's own
   * message says why. Returns whether this was such a case.
   */
  #appendToUnreadableValue({ index, mayBelongTo: name }: BareWord): boolean {
    const option = this.#optionNamed(name);
    if (name === undefined || option?.takes !== 'words') return false;
    let last = index;
    while (this.#isBareAt(last + 1)) last += 1;
    const rest = this.#textBetween(index, last);
    const isHourOfEnd = name === 'until' && /^(?:at )?\d\d?$/.test(rest);
    if (!isHourOfEnd && option.schema.safeParse(this.#given[name]).success) return false;
    this.#given[name] = `${this.#given[name] ?? ''} ${rest}`;
    return true;
  }
}

function isFillerBefore(option: CommandOption, word: BareWord | undefined): boolean {
  if (word === undefined || word.mayBelongTo !== undefined || word.token.quoted) return false;
  return isOneWordOption(option) && isFiller(word.token.value);
}

/** A guest is `102` or `CT 102`. Its name may follow, as in `102 off-query`, if no other option would take that word. */
function countWordsOfGuest(first: CommandToken, following: readonly CommandToken[], spareWords: number): number {
  const words = [first, ...following].map(({ value }) => value);
  const typeWords = isTypeAndVmid(first.value, words[1]) ? 1 : 0;
  const [vmid, name] = words.slice(typeWords);
  const count = typeWords + 1;
  if (vmid === undefined || name === undefined || spareWords <= typeWords) return count;
  const isFollowedByName = /(?:^|[:/#])\d+$/.test(vmid) && /^\(?[a-z]/i.test(name) && !isFiller(name);
  return isFollowedByName ? count + 1 : count;
}
