import { fail } from '../core/failure.ts';
import { parseIpAddress } from '../core/network/ip-addresses.ts';

/** A word or `name:value`, and where it stands in the text. */
export interface CommandToken {
  /** The name of the option, in lower case. A bare word has none. */
  readonly name?: string;
  /** Whether it ends free text that began before it. `name:` and `--name` do, while `name=` may be part of that text. */
  readonly endsFreeText?: boolean;
  readonly value: string;
  readonly quoted: boolean;
  /** If the value opens a quote and never closes it, this is the character that is missing. */
  readonly unclosed?: string;
  readonly from: number;
  /** Where the value begins. */
  readonly at: number;
  readonly to: number;
}

/** No option has an underscore, but a name with one must be refused as unknown and not pass for a value. */
const OPTION_NAME = /^([a-z_][a-z0-9_-]{0,31}):(?!\/\/)/i;
const WINDOWS_DRIVE = /^[a-z]:[\\/]/i;
/** HA writes a guest as `ct:102`. */
const HA_GUEST_ID = /^(?:ct|vm|lxc|qemu):\d{3,9}(?=[\s.,;!?]|$)/i;
/** People also write a known option as `vmid=102`, `vmid : 102` or `--vmid 102`, which phones turn into `—vmid 102`. */
const OTHER_SPELLING = /^(--|[–—]-?)?([a-z][a-z0-9_-]{0,31})(\s?[:：]|=|(?=\s|$))/i;

/** For each opening quote, all that may close it. Phones, word processors and other languages write these. */
const CLOSING_QUOTES: Readonly<Record<string, string>> = {
  '"': '"',
  "'": "'",
  '“': '”“',
  '”': '”',
  '„': '“”"',
  '‟': '”',
  '‘': '’‘',
  '’': '’',
  '‚': '‘’',
  '«': '»',
  '»': '«»',
  '‹': '›',
  '›': '‹›',
};
const DOUBLE_QUOTES = '"”“„«»';
const SINGLE_QUOTES = "'’‘‹›";
const MAX_LINE_LENGTH = 4000;

/** Cuts a line into tokens. With `isOption`, names that it knows are also read in other people's spelling. */
export function tokenizeCommand(
  text: string,
  isOption: (name: string) => boolean = () => false,
): readonly CommandToken[] {
  if (text.length > MAX_LINE_LENGTH) {
    fail('bad-input', {
      what: 'Not run: the command is too long',
      why: `It has ${text.length} characters, at most ${MAX_LINE_LENGTH} are read`,
      next: 'shorten it',
    });
  }
  const tokens: CommandToken[] = [];
  let from = skipBlanks(text, 0);
  while (from < text.length) {
    const rest = text.slice(from);
    // The address `fd00::5` is no option.
    const prefix = parseIpAddress(rest.split(/\s/, 1)[0] ?? '') ? undefined : readOptionPrefix(rest, isOption);
    const at = from + (prefix?.length ?? 0);
    const token = { ...readValue(text, at), from, at };
    if (prefix) tokens.push({ name: prefix.name, endsFreeText: prefix.ends, ...token });
    else tokens.push(token);
    from = skipBlanks(text, token.to);
  }
  return tokens;
}

const skipBlanks = (text: string, from: number): number => {
  const blanks = text.slice(from).search(/\S/);
  return blanks < 0 ? text.length : from + blanks;
};

/** Reads the `name:` with which the text begins, if it does. */
function readOptionPrefix(text: string, isOption: (name: string) => boolean) {
  const onlyLooksLikeOption = WINDOWS_DRIVE.test(text) || HA_GUEST_ID.test(text);
  const plainName = OPTION_NAME.exec(text)?.[1];
  if (plainName !== undefined && !onlyLooksLikeOption)
    return { name: plainName.toLowerCase(), length: plainName.length + 1, ends: true };
  const [prefix, dashes, typedName = '', separator = ''] = OTHER_SPELLING.exec(text) ?? [];
  const name = typedName.toLowerCase();
  if (prefix === undefined || !isOption(name)) return undefined;
  if (separator === '' && dashes === undefined) return undefined;
  return { name, length: prefix.length, ends: dashes !== undefined };
}

type Value = Pick<CommandToken, 'value' | 'quoted' | 'unclosed' | 'to'>;

function readValue(text: string, at: number): Value {
  const opener = text.charAt(at);
  const closers = CLOSING_QUOTES[opener];
  if (closers === undefined) return readUpToBlank(text, at);
  // A quote may be opened on one keyboard and closed on another: `"like this”`.
  const similarClosers = DOUBLE_QUOTES.includes(opener) ? DOUBLE_QUOTES : SINGLE_QUOTES;
  const quoted =
    readQuoted(text, at, closers, opener === '"') ??
    readQuoted(text, at, closers, false) ??
    readQuoted(text, at, similarClosers, false);
  return quoted ?? { ...readUpToBlank(text, at), unclosed: closers.charAt(0) };
}

function readUpToBlank(text: string, at: number): Value {
  const length = text.slice(at).search(/\s/);
  const to = length < 0 ? text.length : at + length;
  return { value: text.slice(at, to), quoted: false, to };
}

/**
 * Returns undefined if none of `closers` ends the quote. With `hasEscapes`, a backslash protects a quote or a backslash.
 * Before anything else it is an ordinary character, as in `D:\backup`.
 */
function readQuoted(text: string, at: number, closers: string, hasEscapes: boolean): Value | undefined {
  const isSingle = SINGLE_QUOTES.includes(closers.charAt(0));
  // A Windows share such as `\\nas\backup` keeps both of its first backslashes.
  const isShare = hasEscapes && /^\\\\[\p{L}\p{N}]/u.test(text.slice(at + 1, at + 5));
  let value = isShare ? '\\\\' : '';
  for (let i = at + 1 + value.length; i < text.length; i += 1) {
    const character = text.charAt(i);
    const next = text.charAt(i + 1);
    if (hasEscapes && character === '\\' && next !== '' && '"”\\'.includes(next)) {
      value += next;
      i += 1;
      continue;
    }
    // The apostrophe of `'it's late'` closes nothing.
    const isApostrophe = isSingle && /[\p{L}\p{N}]/u.test(next);
    if (closers.includes(character) && !isApostrophe) {
      if (/[«»‹›]/.test(closers)) value = value.trim();
      return { value, quoted: true, to: i + 1 };
    }
    value += character;
  }
  return undefined;
}

/** Throws Failed on a quote that is never closed: it may have swallowed anything. */
export function assertQuoteClosed(token: CommandToken, text: string): void {
  if (token.unclosed === undefined) return;
  fail('bad-input', {
    what: 'Not run: a quote is opened and never closed',
    why: `It begins at ${text.slice(token.at, token.at + 40)}`,
    next: `end it with ${token.unclosed}`,
  });
}

export function failOptionGivenTwice(name: string): never {
  return fail('bad-input', { what: `Not run: ${name}: is given twice`, why: '', next: `keep one ${name}:` });
}
