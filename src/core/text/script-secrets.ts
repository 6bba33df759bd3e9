import { CREDENTIAL_RULES, SecretMasker, type SecretRule } from './mask-secrets.ts';
import { canBeSecretValue, isSecretName, splitSettingName } from './secret-names.ts';

/**
 * People approve what a script does, so this errs on the other side than `SecretMasker`: it hides only a literal that
 * cannot be a command, and in doubt shows the secret.
 */

interface LiteralSecret {
  readonly start: number;
  readonly end: number;
  readonly canBeHidden: boolean;
}

/** Returns a script or template as people read it. */
export function hideLiteralSecrets(text: string): string {
  const masker = new SecretMasker();
  let shown = '';
  let copiedUpTo = 0;
  for (const { start, end, canBeHidden } of findLiteralSecrets(text)) {
    if (!canBeHidden || start < copiedUpTo) continue;
    shown += text.slice(copiedUpTo, start) + masker.placeholderFor(text.slice(start, end));
    copiedUpTo = end;
  }
  return shown + text.slice(copiedUpTo);
}

/** Lists the lines that hold a secret, hidden or not. The first line is 1. */
export function linesWithLiteralSecrets(text: string): readonly number[] {
  return [...new Set(findLiteralSecrets(text).map(({ start }) => text.slice(0, start).split('\n').length))];
}

function findLiteralSecrets(text: string): readonly LiteralSecret[] {
  const isShell = !text.startsWith('#!') || /^#!.*\b(?:ba|da|a|k|z)?sh\b/.test(text);
  const openingQuotes = isShell ? findOpeningQuotes(text) : new Set<number>();
  const variablesThatRun = findVariablesThatRun(text);
  const bareArguments = findBareArguments(text);
  const found: LiteralSecret[] = [];
  for (const { pattern, when } of [...CREDENTIAL_RULES, ...SCRIPT_RULES, ...(isShell ? SHELL_RULES : [])]) {
    for (const { index, groups = {} } of text.matchAll(pattern)) {
      const { head = '', name = '', secret = '' } = groups;
      if (when?.(groups) === false) continue;
      const at = index + head.length;
      const before = text.slice(Math.max(0, at - 300), at);
      const literal = readLiteral(cutAtSeparator(secret, before), at, openingQuotes);
      if (!literal) continue;
      const value = text.slice(literal.start, literal.end);
      if (!isSecretValue(value) || /\balias +\S+$/.test(before)) continue;
      const mayRun = variablesThatRun.has(name) || (READS_AS_WORDS.test(value) && bareArguments.has(name));
      found.push(mayRun ? { ...literal, canBeHidden: false } : literal);
    }
  }
  for (const { index, 0: body } of text.matchAll(PRIVATE_KEY_BODY))
    found.push({ start: index, end: index + body.length, canBeHidden: true });
  return found.sort((a, b) => a.start - b.start || b.end - a.end);
}

/** A command, or the name of what it acts on: `vault token renew`, `reboot`, `production`. */
const READS_AS_WORDS = /\s|^[a-z._-]+$/;

/** One word can hold more than the secret: `-o password=a,ro`, `sed s/token=a/debug=1/`. */
function cutAtSeparator(word: string, before: string): string {
  if (/^['"]/.test(word)) return word;
  const [, delimiter] = /\b(?:sed|perl) .*[ '";](?:s|(?=\/))([/#,:@%!~])[^'"\n]*$/.exec(before) ?? [];
  // The colon ends the options of a remote, and the path follows.
  if (/\brclone .*,\w+=$/.test(before)) return word.split(/[,:]/)[0] ?? '';
  const isInList = /(?:,| -o +["']?)[\w.-]+=$/.test(before);
  return word.split(delimiter ?? (isInList ? ',' : /,(?=[\w.-]+=)/))[0] ?? '';
}

/**
 * A path, an address, an option, a pattern or a count says what a command acts on. A blank follows the quote that ends a
 * prompt.
 */
const isSecretValue = (value: string): boolean =>
  canBeSecretValue(value) && !/^(?:[.~]*\/|[-\s;]|\w+:\/\/|(?:\.[*+]|\d\d?|all)$)/.test(value);

/** However they are quoted, these characters neither end a word nor begin an expansion. */
const INERT = /^[\p{L}\p{N}_.,:/@%+=~^!#*?-]*/u;

/** Reads the literal with which `word` begins. A word with a variable or a substitution is none. */
function readLiteral(word: string, at: number, openingQuotes: ReadonlySet<number>): LiteralSecret | undefined {
  const inertLength = (text: string) => INERT.exec(text)?.[0].length ?? 0;
  if (/^(?:'[^']*'|"(?:[^"$`\\]|\\.)*")$/.test(word)) {
    const isInert = inertLength(word.slice(1)) === word.length - 2;
    // Another shell may be handed the text, and would run a substitution in it.
    const isQuotedText = openingQuotes.has(at) && !/\$\(|`/.test(word);
    return { start: at + 1, end: at + word.length - 1, canBeHidden: isInert || isQuotedText };
  }
  const length = inertLength(word);
  if (/^[$`([{\\]/.test(word.slice(length))) return undefined;
  return { start: at, end: at + length, canBeHidden: true };
}

const EXPANSION = /\$\((?:[^()'"`\\#]|'[^']*'|"[^"`\\()]*")*\)|\$\{[^{}'"`\\]*\}|\$(?![({'])/.source;
const DOUBLE_QUOTED = String.raw`"(?:[^"\\\x60$]|\\[^]|${EXPANSION})*"`;
const COMMENT = /(?<=^|(?<!\\)[\s;&|])#[^\n]*/.source;
const SHELL_TOKEN = new RegExp(
  String.raw`${COMMENT}|'[^']*'|${DOUBLE_QUOTED}|${EXPANSION}|\\[^]|<(?!<)|(?<![()])#|[^'"\x60\\$<#]+`,
  'gy',
);

/**
 * In `echo 'TOKEN='; reboot; echo ''` the quote after the name closes a text, and what follows it runs. The search ends
 * at grammar that it does not know, such as a here-document, since no later quote is certain.
 */
function findOpeningQuotes(text: string): ReadonlySet<number> {
  const quoted = [...text.matchAll(SHELL_TOKEN)].filter(([token]) => /^['"]/.test(token));
  return new Set(quoted.map(({ index }) => index));
}

/** With `GET_TOKEN='vault read x'` and `$($GET_TOKEN)`, the value is a command. With `rm $SECRET` it is what is lost. */
function findVariablesThatRun(text: string): ReadonlySet<string> {
  const command = /(?:^|[;&|(`{!]|\b(?:eval|exec|sudo|if|then|else|do|\w*sh -\w*c|ssh \S+) )[ \t]*"?\$\{?(\w+)/gm;
  const piped = /\$\{?(\w+)\b[^\n|$]*\|(?:[^\n|]*\|)? *(?:sudo )?(?:ba|da)?sh\b/g;
  const deleted = /\b(?:(?:rm|shred)(?: -[\w-]+){0,5}|(?:delete|destroy)(?: \w+)?) "?[\w./]*\$\{?(\w+)/g;
  return findNames(text, command, piped, deleted);
}

/** Any program may run its argument, as `timeout 5 $RENEW_TOKEN` does, unless it is given as a password or as input. */
function findBareArguments(text: string): ReadonlySet<string> {
  return findNames(
    text,
    /(?<!\becho(?: -n)?|\bprintf \S{1,9}|<<<| -[apwzP]|\[ -n| --pass[\w-]{0,9}|[:=]) "?\$\{?(\w+)/g,
  );
}

function findNames(text: string, ...patterns: readonly RegExp[]): ReadonlySet<string> {
  return new Set(patterns.flatMap((pattern) => [...text.matchAll(pattern)]).flatMap(([, name]) => name ?? []));
}

/** `TOKEN_TABLE=sessions` names no secret, but what a command acts on. */
function endsWithSecretWord({ name = '' }: Readonly<Record<string, string | undefined>>): boolean {
  const last = splitSettingName(name).findLast((word) => !/^\d+$/.test(word)) ?? '';
  if (/^(?:db|pg|sql|mysql|ftp|smtp|ssh|root|admin)(?:pass|pwd?)$|^pw$/.test(last)) return true;
  return isSecretName(name) && (isSecretName(last) || ['key', 'id', 'base'].includes(last));
}

const NAME = /(?<![\w.-])(?<name>[\w.-]{1,80})/.source;
const QUOTED = /'[^'\n]*'|"[^"\n]*"/.source;
const WORD = String.raw`${QUOTED}|[^\s'"]{1,4096}`;

/** The value is only looked at, so that an assignment within it is found too. */
function assignmentRule(head: string, value: string): SecretRule {
  return { pattern: new RegExp(`(?<head>${head})(?=(?<secret>${value}))`, 'gm'), when: endsWithSecretWord };
}

const SCRIPT_RULES: readonly SecretRule[] = [
  // A blank after the sign alone is no assignment: `TOKEN= "reboot"` runs a command.
  assignmentRule(String.raw`${NAME}["']?\]?(?:=| +=>? *|: *)`, QUOTED),
  { pattern: /(?<head>\b(?:IDENTIFIED BY|PASSWORD) +)(?<secret>'[^'\n]*')/g },
  { pattern: /(?<head>\bhtpasswd -[cimsB]*b[cimsB]* [^\s;&|-][^\s;&|]* [^\s;&|]+ )(?<secret>\S+)/g },
  { pattern: /(?<head>\becho +["']?[\w.-]+:)(?<secret>[^\s"'|]+)["']? *\| *chpasswd/g },
];

/** In other languages a word without quotes is code. */
const SHELL_RULES: readonly SecretRule[] = [
  assignmentRule(`${NAME}(?:=|:[-=])`, WORD),
  { pattern: /(?<secret>'\$(?:[156y]|2[aby]|apr1)\$[\w$./=]+')/g },
  // For the tools of PostgreSQL and MySQL, --password takes no value, and the next word is a database.
  assignmentRule(
    String.raw` --(?<!\b(?:psql|pg_|mysql|mariadb|[a-z]+db |(?:drop|create)user).{0,300})(?<name>password|passphrase|token|api-key) +`,
    WORD,
  ),
  // Lines of a config file in a here-document, HTTP headers, and directives of nginx.
  assignmentRule(String.raw`^[ \t]*${NAME}(?::| =) +`, String.raw`\S+$`),
  assignmentRule(`(?:-H|--header) +["']${NAME}: *`, WORD),
  assignmentRule(String.raw`^[ \t]*(?:\w+_(?:header|param) +|set +\$)${NAME} +`, WORD),
];

/** A short last line without padding could be a command, and stays. */
const PRIVATE_KEY_BODY = /(?<=PRIVATE KEY-----\n)[A-Za-z0-9+/]{40,}(?:\n(?:[A-Za-z0-9+/]{24,}|[A-Za-z0-9+/]+==?))*$/gm;
