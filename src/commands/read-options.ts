import { type Command, type Option, shownName } from '../core/command.ts';
import { fail } from '../core/failure.ts';
import { checkName, nearest } from './names.ts';
import { CLUSTER_OPTION, type Registry } from './registry.ts';
import { checkClosed, cutTokens, givenTwice, type Token } from './tokens.ts';
import { typedAgain } from './typed-again.ts';

/**
 * Which words belong to which option. A word fills an option by its place only where nothing before it is left open: in
 * `hostname:web shop` nobody knows what `shop` is, so it is asked about and never used.
 */

export interface Line {
  readonly command: Command;
  readonly text: string;
  /** Bare words that name the command: two of `ct list`. */
  readonly used: number;
}

interface Loose {
  readonly token: Token;
  readonly index: number;
  /** The option before it, whose value it may belong to. */
  readonly behind?: string;
}

type Given = Record<string, string>;

const ONE_WORD: ReadonlySet<string | undefined> = new Set(['cluster', 'node', 'guest', 'ct', 'vm']);
const GUESTS: ReadonlySet<string | undefined> = new Set(['guest', 'ct', 'vm']);
/** `CT 102`, as cards write it. */
const isApart = (word: string, next = ''): boolean =>
  /^(?:ct|vm|lxc|guest|container)$/i.test(word) && /^#?\d+[.,]?$/.test(next);

/** `ssh grant oscar to 103`, `replication add 110 to ovh1`: they say nothing that the places do not. */
const LITTLE: ReadonlySet<string> = new Set(['to', 'from', 'on', 'at', 'in', 'for', 'the', 'of', 'and', 'with']);
const FLAG = /^--?[a-z][a-z-]*$/i;

/** Nobody can complete what does not exist yet. */
const isNewName = ({ choices, completes, takes }: Option): boolean => !choices && !completes && !takes;

const VERSION = /^(?:current|live|now|[a-z][a-z0-9]*[\d_:-].*)$/i;
/** More words than any date, size or schedule has. */
const MOST_WORDS = 5;

export function readOptions({ command, text, used }: Line, registry: Registry, root: string): Readonly<Given> {
  const reader = new LineReader(command, text, registry, root);
  return reader.read(used);
}

class LineReader {
  readonly #command: Command;
  readonly #text: string;
  readonly #registry: Registry;
  readonly #root: string;
  readonly #tokens: readonly Token[];
  readonly #given: Given = Object.create(null);

  constructor(command: Command, text: string, registry: Registry, root: string) {
    this.#command = command;
    this.#text = text;
    this.#registry = registry;
    this.#root = root;
    this.#tokens = cutTokens(text, (name) => this.#has(name));
  }

  read(used: number): Readonly<Given> {
    const loose: Loose[] = [];
    let heads = 0;
    let behind: string | undefined;
    for (let i = 0; i < this.#tokens.length; ) {
      const token = this.#asWord(this.#tokens[i]!);
      if (token.name !== undefined) {
        const { next, isOpen } = this.#named(i, token.name, heads === used);
        behind = isOpen ? token.name : undefined;
        i = next;
        continue;
      }
      if (heads < used) {
        heads += 1;
        behind = undefined;
      } else loose.push({ token, index: i, ...(behind === undefined ? {} : { behind }) });
      i += 1;
    }
    this.#place(loose);
    return { ...this.#given };
  }

  #has(name: string): boolean {
    return Object.hasOwn(this.#command.options, name) || name === CLUSTER_OPTION;
  }

  /** A version of a file (`ovh2:before-upgrade`) and a file of a guest (`wiki:/etc/hosts`) look like options. */
  #asWord(token: Token): Token {
    const { name, ...plain } = token;
    if (name === undefined || plain.value === '' || this.#has(name)) return token;
    const kinds = (this.#command.positional ?? []).map((slot) => this.#command.options[slot]?.completes);
    const isWord = kinds.includes('version') || (kinds.includes('path') && plain.value.startsWith('/'));
    return isWord && nearest(name, Object.keys(this.#command.options)) === undefined
      ? { ...plain, value: this.#text.slice(token.from, token.to) }
      : token;
  }

  #raw(from: number, to: number): string {
    return this.#text.slice(this.#tokens[from]!.at, this.#tokens[to]!.to).trim();
  }

  /** Reads `name:value` and what belongs to it; open: the next word may belong to it as well. */
  #named(at: number, name: string, mayGrow: boolean): { readonly next: number; readonly isOpen: boolean } {
    checkName(this.#command, name, this.#root);
    if (this.#given[name] !== undefined) givenTwice(name);
    const option = this.#command.options[name];
    const follows = this.#tokens[at + 1];
    // `vmid: 102`
    const isSpaced = mayGrow && this.#tokens[at]!.to === this.#tokens[at]!.at && follows?.name === undefined;
    const start = isSpaced && follows ? at + 1 : at;
    const token = this.#tokens[start]!;
    const last = mayGrow && !token.quoted ? this.#lastOf(option, start) : start;
    for (let i = start; i <= last; i += 1) if (option?.takes !== 'line') checkClosed(this.#tokens[i]!, this.#text);
    this.#given[name] = last === start ? token.value : this.#raw(start, last);
    const isClosed = token.quoted || option?.choices !== undefined || name === CLUSTER_OPTION;
    return { next: last + 1, isOpen: !isClosed && !ONE_WORD.has(option?.completes) };
  }

  /** The last token of an unquoted value that begins at `start`. */
  #lastOf(option: Option | undefined, start: number): number {
    const isWord = (i: number) => this.#tokens[i] !== undefined && this.#tokens[i]!.name === undefined;
    let last = start;
    if (option?.takes === 'line') {
      // `reason:see ticket: 42` has no option of this command in it.
      const isOption = ({ ends, name }: Token) => ends === true && name !== undefined && this.#has(name);
      while (this.#tokens[last + 1] && !isOption(this.#tokens[last + 1]!)) last += 1;
      return last;
    }
    const [first, second] = [this.#tokens[start]!.value, this.#tokens[start + 1]?.value];
    if (GUESTS.has(option?.completes) && isWord(start + 1) && isApart(first, second)) return start + 1;
    if (option === undefined || (option.takes === undefined && option.completes !== 'command')) return start;
    for (let i = start + 1; isWord(i) && i <= start + MOST_WORDS; i += 1) {
      const whole = this.#raw(start, i);
      const fits = option.completes === 'command' ? this.#isCommand(whole) : option.schema.safeParse(whole).success;
      if (fits) last = i;
    }
    return last;
  }

  readonly #isCommand = (text: string): boolean => this.#registry.commands.has(text.toLowerCase().replace(/\s+/g, ' '));

  /** Words by themselves, in the order of the command's places. */
  #place(loose: readonly Loose[]): void {
    const slots = (this.#command.positional ?? []).filter((name) => this.#given[name] === undefined);
    const free = loose.filter(({ behind }) => behind === undefined).length;
    let at = 0;
    let filled: string | undefined;
    for (const [n, slot] of slots.entries()) {
      // Only where one word is too many anyway: a guest may be called `to`.
      while (free - at > slots.length - n && this.#isLittle(loose[at], slot)) at += 1;
      const word = loose[at];
      if (word === undefined) return;
      if (word.behind !== undefined) break;
      if (GUESTS.has(this.#command.options[slot]!.completes) && /^<?@/.test(word.token.value)) break;
      const option = this.#command.options[slot]!;
      if (this.#given[slot] !== undefined) continue;
      const file = /^([^:/]+):(\/.*)$/.exec(word.token.value);
      if (file && slots[n + 1] !== undefined && this.#command.options[slots[n + 1]!]!.completes === 'path') {
        [this.#given[slot], this.#given[slots[n + 1]!]] = [file[1]!, file[2]!];
        at += 1;
        continue;
      }
      if (option.takes !== 'line' && !word.token.quoted && FLAG.test(word.token.value))
        checkName(this.#command, word.token.value.replace(/^-+/, ''), this.#root);
      // `/srv/Shared Docs` is one path: a plain word behind one is taken for a version only where it looks like one.
      if (option.completes === 'version' && filled && !word.token.quoted && !VERSION.test(word.token.value)) break;
      // `102 before upgrade`: where a new name is next, `before` belongs to it and is not the guest's.
      const next = slots[n + 1] === undefined ? undefined : this.#command.options[slots[n + 1]!];
      const spare = next && isNewName(next) ? 0 : free - at - (slots.length - n);
      // Up to the next option or line: what stands behind that belongs elsewhere.
      const run = loose
        .slice(at)
        .filter(
          ({ index, token }, i) =>
            index === word.index + i && !this.#text.slice(word.token.to, token.from).includes('\n'),
        );
      const count = word.token.quoted && option.takes !== 'line' ? 1 : this.#wordsOf(option, run, spare);
      const last = loose[at + count - 1]!.index;
      if (option.takes !== 'line') checkClosed(word.token, this.#text);
      this.#given[slot] = count === 1 ? word.token.value : this.#raw(word.index, last);
      at += count;
      filled = slot;
    }
    const left = loose.slice(at);
    const [first] = left;
    if (first && this.#isHalfRead(first)) return;
    if (first) this.#tooMuch(left.find(({ token }) => !LITTLE.has(token.value.toLowerCase())) ?? first, filled);
  }

  /** `until:tomorrow 8`: the words are one value that cannot be read, and its own message says why. */
  #isHalfRead({ behind, index }: Loose): boolean {
    const option = this.#command.options[behind ?? ''];
    if (behind === undefined || option?.takes !== 'words') return false;
    if (option.schema.safeParse(this.#given[behind]).success) return false;
    let last = index;
    while (this.#tokens[last + 1] !== undefined && this.#tokens[last + 1]!.name === undefined) last += 1;
    this.#given[behind] = `${this.#given[behind] ?? ''} ${this.#raw(index, last)}`;
    return true;
  }

  #isLittle(word: Loose | undefined, slot: string): boolean {
    if (word === undefined || word.behind !== undefined || word.token.quoted) return false;
    return ONE_WORD.has(this.#command.options[slot]!.completes) && LITTLE.has(word.token.value.toLowerCase());
  }

  /** How many words one place takes. `spare`: words for which there is no place. */
  #wordsOf(option: Option, words: readonly Loose[], spare: number): number {
    const [first, second, third] = words.map(({ token }) => token.value);
    if (option.takes === 'line') return words.length;
    if (GUESTS.has(option.completes)) {
      // `102 off-query`, where the name has no other place to go.
      const apart = isApart(first!, second) ? 1 : 0;
      const [number, name] = apart ? [second, third] : [first, second];
      const isName = /^\(?[a-z]/i.test(name ?? '') && !LITTLE.has(name!.toLowerCase());
      const isNamed = spare > apart && /\d$/.test(number!) && isName;
      return 1 + apart + (isNamed ? 1 : 0);
    }
    if (option.completes === 'path') {
      // `/srv/My Documents/plan.txt`: no version of a file has a slash in its name.
      const rest = words.slice(1).findLastIndex(({ token }) => !token.quoted && /^[^/]+\//.test(token.value));
      return 2 + rest;
    }
    const isListed = (n: number) => /[,;]$/.test(words[n]!.token.value) && words[n + 1] !== undefined;
    let count = 1;
    while (!GUESTS.has(option.completes) && isListed(count - 1)) count += 1;
    return count > 1 ? count : this.#lastOf(option, words[0]!.index) - words[0]!.index + 1;
  }

  #tooMuch({ token, behind }: Loose, slot: string | undefined): never {
    checkClosed(token, this.#text);
    const name = shownName(this.#command);
    const what = `${name} was not run: "${token.value.slice(0, 40)}" is one word too many`;
    const before = behind ?? slot;
    const option = before === undefined ? undefined : this.#command.options[before];
    const value = before === undefined ? '' : this.#given[before]!;
    if (before !== undefined && GUESTS.has(option?.completes) && /^#?\d{3,},?$/.test(token.value))
      return fail('bad-input', {
        what,
        why: `${name} takes one guest at a time`,
        next: `${this.#root}${typedAgain(name, { ...this.#given, [before]: value.split(/[\s,;]/)[0]! })}, then the others`,
      });
    if (before !== undefined && option && isNewName(option)) {
      const joined = `${value}-${token.value}`;
      if (option.schema.safeParse(joined).success)
        return fail('bad-input', {
          what,
          why: `A name has no blanks (${before})`,
          next: `for example ${this.#root}${typedAgain(name, { ...this.#given, [before]: joined })}; or ${this.#options()}`,
        });
    }
    const whole = `${value} ${token.value}`;
    const mayBeLong = option?.takes !== undefined || option?.completes === 'path';
    if (before === undefined || !mayBeLong || !option?.schema.safeParse(whole).success)
      return fail('bad-input', { what, why: 'Options are written name:value', next: this.#options() });
    return fail('bad-input', {
      what,
      why: 'A value of several words needs quotes',
      next: `if it belongs to ${before}: ${this.#root}${typedAgain(name, { ...this.#given, [before]: whole })}`,
    });
  }

  #options(): string {
    const names = Object.keys(this.#command.options).filter((name) => this.#given[name] === undefined);
    return names.length === 0
      ? 'leave it out'
      : `leave it out, or write what it is: ${names.map((one) => `${one}:`).join(' ')}`;
  }
}
