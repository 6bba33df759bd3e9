import { PASSWORD_OPTION_PATTERNS } from './password-options.ts';
import { lengthBeforeEndMark, lengthOfUnmarkedKey } from './secret-blocks.ts';
import { canBeSecretValue, isSecretName } from './secret-names.ts';

/**
 * Takes what looks like a secret out of a text before people see it. It errs on the safe side and is no proof that
 * nothing is left: the policies decide who may see contents at all (`file.contents`).
 */
export class SecretMasker {
  readonly #numbers = new Map<string, number>();

  /** How many different secrets were masked so far. */
  get count(): number {
    return this.#numbers.size;
  }

  /** The same secret has the same number in every text, so that a diff shows a change and not what changed. */
  mask(text: string): string {
    let masked = this.maskBlocks(text);
    for (const rule of LINE_RULES) masked = this.#applyRule(masked, rule);
    return masked
      .split('\n')
      .map((line) => this.#maskAssignments(line))
      .join('\n');
  }

  /** Masks only what spans several lines. After this, single lines can be picked from a long text and masked alone. */
  maskBlocks(text: string): string {
    let masked = this.#maskKubernetesSecret(text);
    for (const rule of MULTI_LINE_RULES) masked = this.#applyRule(masked, rule);
    return masked;
  }

  /** Masks whole lines from the end of a text, which may begin inside a key. */
  maskLastLines(text: string): string {
    return this.#maskWithHeadlessBlock(text, lengthOfHeadlessBlock(text, 0));
  }

  /**
   * Masks a text whose beginning was cut off at any byte. Nothing marks the rest of a secret whose name is lost, so the
   * first quarter only serves to recognise what follows, and is left out up to the end of a line. Nothing may be left.
   */
  maskCutText(text: string): string {
    const margin = Math.floor(text.length / 4);
    const blockLength = lengthOfHeadlessBlock(text, margin);
    if (blockLength > margin) return this.#maskWithHeadlessBlock(text, blockLength);
    const marginEnd = text.indexOf('\n', margin);
    if (marginEnd < 0) return '';
    // With the blank, the rest of the first line is not taken for a heading that ends an indented block.
    const masked = this.mask(` ${text}`);
    // A masked key is one line, so the lines of the margin are counted after masking too.
    const linesInMargin = new SecretMasker().maskBlocks(` ${text.slice(0, marginEnd)}`).split('\n').length;
    return masked.split('\n').slice(linesInMargin).join('\n');
  }

  #maskWithHeadlessBlock(text: string, blockLength: number): string {
    if (blockLength === 0) return this.mask(text);
    return this.placeholderFor(text.slice(0, blockLength)) + this.mask(text.slice(blockLength));
  }

  /** Gives what stands in the place of a text that is known to be secret. */
  placeholderFor(secret: string): string {
    const number = this.#numbers.get(secret) ?? this.#numbers.size + 1;
    this.#numbers.set(secret, number);
    return `***secret-${number}***`;
  }

  #applyRule(text: string, { pattern, when }: SecretRule): string {
    return text.replace(pattern, (...match) => {
      const groups = match.at(-1) as Readonly<Record<string, string | undefined>>;
      const { head = '', secret = '', tail = '' } = groups;
      const whole = match[0] as string;
      if (secret.trim() === '' || MASKED.test(secret)) return whole;
      if (when && !when(groups)) return whole;
      return `${head}${this.placeholderFor(secret)}${tail}`;
    });
  }

  /** Masks every value of a Kubernetes Secret, since those are only base64. */
  #maskKubernetesSecret(text: string): string {
    if (!/^kind:\s*["']?Secret\b/m.test(text)) return text;
    // Indented lines at the very beginning have lost their heading, which may have been `data:`.
    let inside = true;
    return text
      .split('\n')
      .map((line) => {
        if (/^\S/.test(line)) inside = /^(?:data|stringData):/.test(line);
        if (!inside) return line;
        return line.replace(/^(\s+[^\s:]+:\s*)(\S.*)$/, (_all, head: string, value: string) => {
          const beginsBlock = /^[|>]/.test(value);
          if (beginsBlock) return `${head}${value}`;
          return `${head}${this.placeholderFor(value)}`;
        });
      })
      .join('\n');
  }

  /** Masks `name = value` in its many spellings. A line may hold several. */
  #maskAssignments(line: string): string {
    let masked = '';
    let copiedUpTo = 0;
    ASSIGNMENT.lastIndex = 0;
    for (let match = ASSIGNMENT.exec(line); match; match = ASSIGNMENT.exec(line)) {
      const { name = '', open = '', close = '', between = '' } = match.groups ?? {};
      const at = match.index + match[0].length;
      if (!assignsSecret(line, match.index, name, between)) {
        ASSIGNMENT.lastIndex = match.index + open.length + name.length;
        continue;
      }
      const beforeName = textBefore(line, match.index).trim();
      const [start, end] = valueRange(line, at, { beforeName, open, close, between });
      const value = line.slice(start, end);
      ASSIGNMENT.lastIndex = Math.max(end, at);
      if (value === '' || !canBeSecretValue(value) || MASKED.test(value)) continue;
      masked += `${line.slice(copiedUpTo, start)}${this.placeholderFor(value)}`;
      copiedUpTo = end;
    }
    return masked + line.slice(copiedUpTo);
  }
}

/** Masks one text. Mask before cutting, since half a secret is not recognised. */
export const maskSecrets = (text: string): string => new SecretMasker().mask(text);

const lengthOfHeadlessBlock = (text: string, margin: number): number =>
  lengthBeforeEndMark(text) || lengthOfUnmarkedKey(text, margin);

/** This matches a value that is already masked. It holds nothing that ends a value, so later rules see it whole. */
const MASKED = /^["']?\*{3}secret-\d+\*{3}["'”]?[;,]?$/;

/** This matches a name, perhaps in quotes, and what stands between it and its value. */
const ASSIGNMENT =
  /(?<open>["']?)(?<![\w.$-])(?<name>(?:--?|\$)?[A-Za-z_][\w.-]{0,80})(?<close>["']?\]?)(?<between>\s*(?:=>|:=|==?|:)\s*|\s*,\s*(?=["'])|[ \t]+(?=[^\s=:,]))/g;

/** Says whether this name and separator assign a secret. A mere blank does so only in a line of its own. */
function assignsSecret(line: string, index: number, name: string, between: string): boolean {
  if (!isSecretName(name)) return false;
  if (/[=:]/.test(between)) return true;
  const before = textBefore(line, index);
  if (between.includes(',')) return /\(\s*$/.test(before); // define('DB_PASSWORD', '…')
  if (name.startsWith('-')) return true; // --password hunter2
  if (/(?:^|\s)(?:machine|default|login)\s/.test(before)) return true; // .netrc
  if (!DIRECTIVE_START.test(before)) return false;
  return /^(?:"[^"]*"|'[^']*'|\S+)\s*;?$/.test(line.slice(index + name.length).trim());
}

/** Only an indent or one of these directives may stand before a name that a mere blank separates from its value. */
const DIRECTIVE_START =
  /^\s*(?:(?:set|SetEnv|\w+_(?:header|param)|RequestHeader\s+set|http-request\s+set-header)\s+)?["']?$/;

/** Returns what stands before a name. It is limited, so that a very long line with many names takes linear time. */
const textBefore = (line: string, index: number): string => line.slice(Math.max(0, index - 300), index);

interface Assignment {
  /** What stands before the name in its line. */
  readonly beforeName: string;
  /** The quotes around the name, and the separator after it. */
  readonly open: string;
  readonly close: string;
  readonly between: string;
}

/** Finds where the value begins and ends. */
function valueRange(
  line: string,
  at: number,
  { beforeName, open, close, between }: Assignment,
): readonly [number, number] {
  const quote = line[at];
  if (quote === '"' || quote === "'" || quote === '`') {
    const end = findClosingQuote(line, at + 1, quote);
    return [at + 1, end];
  }
  // In `"DB_PASSWORD=a b"` the quote began before the name.
  if (open !== '' && !close.startsWith(open)) return [at, findClosingQuote(line, at, open)];
  // If the assignment has a line of its own, all the rest is the value, with blanks and semicolons.
  if (/[=:]/.test(between) && /^(?:export|set|-|\$|[#;]|\/\/)*$/.test(beforeName.replaceAll(/\s/g, '')))
    return [at, endOfValueLine(line)];
  const length = line.slice(at).search(/[\s;,&)}\]"'<]/);
  if (length < 0) return [at, line.length];
  return [at, at + length];
}

/** Finds the end of a line without its blanks and one comma or semicolon. The pattern `\s*[,;]?\s*$` would take cubic time. */
function endOfValueLine(line: string): number {
  const end = line.trimEnd();
  if (/[,;]$/.test(end)) return end.slice(0, -1).trimEnd().length;
  return end.length;
}

function findClosingQuote(line: string, from: number, quote: string): number {
  for (let at = from; at < line.length; at += 1) {
    if (line[at] === '\\') at += 1;
    else if (line[at] === quote) return at;
  }
  return line.length;
}

export interface SecretRule {
  /** It must be global. The groups `head` and `tail` stay, and the group `secret` is masked. */
  readonly pattern: RegExp;
  readonly when?: (groups: Readonly<Record<string, string | undefined>>) => boolean;
}

const hasSecretNameAndValue = (groups: Readonly<Record<string, string | undefined>>): boolean =>
  isSecretName(groups['name'] ?? '') && canBeSecretValue(groups['secret'] ?? '');

const MULTI_LINE_RULES: readonly SecretRule[] = [
  // Any key that is not called public is masked. If the text ends inside the key, it is masked to the end.
  {
    pattern:
      /(?<head>-----BEGIN (?!(?:[\w ]|-(?!-))*PUBLIC)(?:[\w ]|-(?!-))*KEY(?: BLOCK| V\d+)?-----)(?<secret>[\s\S]*?)(?<tail>-----END (?:[\w ]|-(?!-))*KEY(?: BLOCK| V\d+)?-----|$(?![\s\S]))/gi,
  },
  // The end of what a program printed may begin inside a key. In a journal, each line begins with its time and program.
  {
    pattern:
      /(?<secret>(?:^(?:\d\S{1,40} \S{1,100}: )?[A-Za-z0-9+/=]{1,100}\n){1,120})(?<tail>(?:\d\S{1,40} \S{1,100}: )?-----END (?:[A-Z0-9 ]*PRIVATE KEY|OpenVPN Static key))/gm,
  },
  // OpenVPN can hold the contents of such files inside its config.
  {
    pattern: /(?<head><(?<name>auth-user-pass|pkcs12)>)(?<secret>[\s\S]*?)(?<tail><\/\k<name>>|$(?![\s\S]))/g,
  },
  { pattern: /(?<head>^Private-Lines: \d+\n)(?<secret>(?:[A-Za-z0-9+/=]+\n?)+)/gm },
  // In YAML, the secret is what is indented below `password: |`.
  {
    pattern:
      /(?<head>^(?<indent>[ \t]*)(?:- )?["']?(?<name>[\w.-]+)["']?:[ \t]*[|>][+-]?\d?[ \t]*\n)(?<secret>(?:\k<indent>[ \t]+\S.*(?:\n|$))+)/gm,
    when: (groups) => isSecretName(groups['name'] ?? ''),
  },
  // Kubernetes writes `name: DB_PASSWORD`, and `value: …` on the next line.
  {
    pattern: /(?<head>\bname:[ \t]*["']?(?<name>[\w.-]+)["']?[ \t]*\n[ \t]*value:[ \t]*)(?<secret>\S.*)/g,
    when: hasSecretNameAndValue,
  },
];

/** These hold in any kind of text, also in a script. */
export const CREDENTIAL_RULES: readonly SecretRule[] = [
  // These tokens are recognised by their prefix.
  { pattern: /(?<secret>\b(?:AKIA|ASIA|ABIA|ACCA)[A-Z0-9]{16}\b)/g },
  { pattern: /(?<secret>\b(?:gh[pousr]_[A-Za-z0-9]{20,}|github_pat_\w{20,}|gl[a-z]{2,5}-[\w-]{20,}))/g },
  { pattern: /(?<secret>\bxox[abeoprsc]-[\w-]{8,}|\bxapp-\d-[\w-]{8,})/g },
  { pattern: /(?<head>hooks\.slack\.com\/(?:services|workflows)\/)(?<secret>[\w/-]+)/g },
  { pattern: /(?<head>discord(?:app)?\.com\/api\/webhooks\/\d+\/)(?<secret>[\w-]+)/g },
  { pattern: /(?<secret>\b(?:sk|rk)_(?:live|test)_[A-Za-z0-9]{10,}|\bwhsec_[A-Za-z0-9+/=]{16,}|\bsk-[\w-]{20,})/g },
  { pattern: /(?<secret>\bAIza[\w-]{30,}|\bya29\.[\w-]{20,}|\bGOCSPX-[\w-]{20,})/g },
  { pattern: /(?<secret>\b(?:npm_[A-Za-z0-9]{30,}|pypi-[\w-]{40,}|dop_v1_[0-9a-f]{60,}|hf_[A-Za-z0-9]{30,}))/g },
  { pattern: /(?<secret>\bSG\.[\w-]{16,}\.[\w-]{16,}|\bhv[sb]\.[\w-]{20,}|\bAGE-SECRET-KEY-1[0-9A-Z]{40,})/g },
  { pattern: /(?<secret>\b\d{8,10}:AA[\w-]{30,}|\beyJ[\w-]{8,2000}\.eyJ[\w-]{8,}\.[\w-]*)/g },
  // These credentials are sent in a header or on a command line.
  {
    pattern:
      /(?<head>\bauthorization["']?[\s:=,]{1,20}["']?(?:bearer|basic|token|digest|negotiate)\s+)(?<secret>[^\s"']+)/gi,
  },
  { pattern: /(?<head>\bbearer\s+)(?<secret>[\w.~+/=-]{16,})/gi },
  { pattern: /(?<head>\bP(?:VE|BS|MG)APIToken=[^\s=:]+[=:])(?<secret>[^\s"']+)/g },
  ...PASSWORD_OPTION_PATTERNS.map((pattern) => ({ pattern, when: isNoVariable })),
  // URLs hold secrets as `//user:password@`, `//token@`, `?api_key=…`.
  {
    pattern: /(?<head>\b[a-z][a-z0-9+.-]{0,30}:\/\/[^\s/:@"'<>]*:)(?<secret>[^\s/"'<>]+)(?<tail>@|…$)/gim,
    when: isNoVariable,
  },
  { pattern: /(?<head>\b[a-z][a-z0-9+.-]{0,30}:\/\/)(?<secret>[\w-]{20,})(?<tail>@)/gi },
  { pattern: /(?<head>[?&](?<name>[\w.-]+)=)(?<secret>[^&\s"'#<>]+)/g, when: hasSecretNameAndValue },
];

/** Where a rule needs what follows a secret, the `…` of a line that was cut short stands for it. */
const LINE_RULES: readonly SecretRule[] = [
  // Hashes of passwords: crypt(3), bcrypt, Argon2, Django, LDAP, and htpasswd's DES and digest lines.
  { pattern: /(?<secret>\$(?:1|2[abxy]?|5|6|7|y|gy|sha1|apr1|md5|argon2(?:id|i|d)|scrypt|P|H|S)\$[^\s:"',;]+)/g },
  { pattern: /(?<secret>\b(?:pbkdf2_sha\d+|bcrypt(?:_sha256)?|argon2|scrypt)\$[^\s:"',;]+)/g },
  { pattern: /(?<secret>\{(?:S?SHA(?:256|384|512)?|S?MD5|CRYPT|PBKDF2[\w-]*)\}[A-Za-z0-9+/=.$]{8,})/g },
  { pattern: /(?<head>^[^\s:#]+:)(?<secret>[./0-9A-Za-z]{13})$/gm },
  { pattern: /(?<head>^[^\s:#]+:[^:\n]+:)(?<secret>[0-9a-f]{32})$/gm },
  ...CREDENTIAL_RULES,
  { pattern: /(?<head>\s(?:-u|--user)[ =]["']?[^\s:"'=]+:)(?<secret>[^\s"']+)/g },
  // These programs have a syntax of their own: Postfix, IPsec, pgbouncer, Redis, HAProxy, SNMP.
  { pattern: /(?<head>^\[[^\]\s]+\](?::\w+)?[ \t]+[^\s:]+:)(?<secret>\S.*)/gm },
  { pattern: /(?<head>:[ \t]*(?:PSK|EAP|XAUTH|NTLM)[ \t]+)(?<secret>"[^"\n]*"|\S+)/g },
  { pattern: /(?<head>")(?<secret>(?:md5|SCRAM-SHA-256\$)[^"\n]+)(?<tail>"[ \t]*$)/gm },
  {
    pattern:
      /(?<head>^[ \t]*user[ \t]+\S+(?:[ \t]+[^\s>#]\S*)*[ \t]+)(?<secret>(?:>\S+|#[0-9a-f]{64})(?:[ \t]+[>#]\S+)*)/gm,
  },
  { pattern: /(?<head>\bstats[ \t]+auth[ \t]+[^\s:]+:)(?<secret>\S+)/g },
  { pattern: /(?<head>\binsecure-password[ \t]+)(?<secret>\S+)/g },
  { pattern: /(?<head>^[ \t]*createUser[ \t]+(?:-e[ \t]+\S+[ \t]+)?\S+[ \t]+)(?<secret>\S.*)/gm },
  { pattern: /(?<head>^[ \t]*com2sec6?[ \t]+(?:-Cn[ \t]+\S+[ \t]+)?\S+[ \t]+\S+[ \t]+)(?<secret>\S+)/gm },
  // These rules are for SQL and XML.
  { pattern: /(?<head>\bIDENTIFIED\s+(?:WITH\s+\S+\s+)?(?:BY|AS)\s+(?:PASSWORD\s+)?['"])(?<secret>[^'"\n]+)/gi },
  { pattern: /(?<head>\bPASSWORD\s+')(?<secret>[^'\n]+)(?<tail>'|…$)/gim },
  {
    pattern: /(?<head><(?<name>[\w.:-]+)(?:\s[^<>]*)?>)(?<secret>[^<>\n]+)(?<tail><\/\k<name>>|…$)/gm,
    when: hasSecretNameAndValue,
  },
];

/** `//user:${PASSWORD}@` names the secret and does not hold it. */
function isNoVariable({ secret = '' }: Readonly<Record<string, string | undefined>>): boolean {
  return !/^(?:\$\{[^}]*\}|\$\w+|\{\{.*\}\}|%\(\w+\)s|<[^<>]*>)$/.test(secret);
}
