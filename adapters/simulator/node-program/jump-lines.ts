import { compareBytes } from './answer.ts';
import { linesWithBreaks, markerOfKey, parseAuthorizedKey, splitKeyOptions } from './key-lines.ts';

/**
 * sshd uses the first unexpired line of a key and ignores the rest. So in a jump account each line also carries the
 * permitopen options of the same key's lines that expire later, and the line that expires first comes first. A second
 * port-forwarding marks where the borrowed options begin.
 */
interface JumpLineParts {
  readonly key: { readonly type: string; readonly base64: string; readonly comment: string };
  /** The line's options without the borrowed ones. */
  readonly own: string;
  /** The expiry is padded to 14 digits, so that it sorts as text. */
  readonly end: string;
  readonly opens: readonly string[];
}

/** Returns undefined for a line that is not ours. */
function jumpParts(line: string): JumpLineParts | undefined {
  const key = parseAuthorizedKey(line.replace(/\n$/, ''));
  if (!key || markerOfKey(key) === null) return undefined;
  const options = splitKeyOptions(key.options);
  const first = options.indexOf('port-forwarding');
  if (first < 0) return undefined;
  const second = options.indexOf('port-forwarding', first + 1);
  const own = second < 0 ? options : options.slice(0, second);
  const end = own
    .map((option) => /^expiry-time="([0-9]{8,14})Z?"$/.exec(option)?.[1])
    .find((digits) => digits !== undefined);
  const opens = own.filter((option) => option.startsWith('permitopen='));
  if (end === undefined || opens.length === 0) return undefined;
  return { key, own: own.join(','), end: end.padEnd(14, '0'), opens };
}

function jumpLine({ key, own }: JumpLineParts, borrowed: readonly string[] = []): string {
  const options = [own];
  if (borrowed.length > 0) options.push('port-forwarding', ...borrowed);
  return `${options.join(',')} ${key.type} ${key.base64} ${key.comment}\n`;
}

/** Removes the borrowed options from a file's text, so that it can be compared with a request. */
export function withoutBorrowedOptions(text: string): string {
  let result = '';
  for (const line of linesWithBreaks(text)) {
    const parts = jumpParts(line);
    result += parts ? jumpLine(parts) : line;
  }
  return result;
}

/** Writes the text as sshd needs it: foreign lines unchanged, then ours, sorted by expiry. */
export function withBorrowedOptions(text: string): string {
  const ours: JumpLineParts[] = [];
  let result = '';
  for (const line of linesWithBreaks(text)) {
    const parts = jumpParts(line);
    if (parts) ours.push(parts);
    else result += line;
  }
  if (ours.length > 0 && result !== '' && !result.endsWith('\n')) result += '\n';

  ours.sort((a, b) => compareBytes(a.end, b.end));
  for (const [index, parts] of ours.entries()) {
    const laterLines = ours.slice(index + 1).filter(({ key }) => key.base64 === parts.key.base64);
    const laterOpens = new Set(laterLines.flatMap(({ opens }) => opens));
    const borrowed = [...laterOpens].filter((open) => !parts.opens.includes(open));
    result += jumpLine(parts, borrowed);
  }
  return result;
}
