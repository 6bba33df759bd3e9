import { sshKeyFingerprint } from '../../../src/core/people/ssh-key-fingerprint.ts';
import { visibleBytes } from './answer.ts';

/** This reads lines of authorized_keys as the real program does. Strings hold one byte per character. */

interface KeyLine {
  readonly options: string;
  readonly type: string;
  readonly base64: string;
  readonly comment: string;
}

const KEY_TYPE =
  '(?:ssh-(?:rsa|dss|ed25519|ed448)|ecdsa-sha2-nistp(?:256|384|521)|sk-(?:ssh-ed25519|ecdsa-sha2-nistp256)@openssh[.]com|[a-z0-9-]+-cert-v01@openssh[.]com)';
const BARE_LINE = new RegExp(`^(?<type>${KEY_TYPE})[ \\t]+(?<base64>\\S+)(?:[ \\t]+(?<comment>.*))?$`, 's');
const LINE_WITH_OPTIONS = new RegExp(
  `^(?<options>(?:[^"\\s]|"(?:[^"\\\\]|\\\\.)*")+)[ \\t]+(?<type>${KEY_TYPE})[ \\t]+(?<base64>\\S+)(?:[ \\t]+(?<comment>.*))?$`,
  's',
);

/** Returns undefined if it is no key line. */
export function parseAuthorizedKey(line: string): KeyLine | undefined {
  const text = line.replace(/^[ \t]+|[ \t\r\n]+$/g, '');
  if (text === '' || text.startsWith('#')) return undefined;
  const match = BARE_LINE.exec(text) ?? LINE_WITH_OPTIONS.exec(text);
  const { options = '', type, base64, comment = '' } = match?.groups ?? {};
  if (type === undefined || base64 === undefined) return undefined;
  return { options, type, base64, comment };
}

const blobOf = (line: string): string | undefined => parseAuthorizedKey(line)?.base64;

/** Splits options at the commas outside quotes. */
export const splitKeyOptions = (options: string): string[] => options.match(/(?:[^",]|"(?:[^"\\]|\\.)*")+/g) ?? [];

/** Splits a file into lines that keep their line break. */
export const linesWithBreaks = (text: string): string[] => text.match(/[^\n]*\n|[^\n]+$/g) ?? [];

/** Returns the Bascule marker that a key's comment begins with. A line without one is not ours. */
export const markerOfKey = (key: KeyLine | undefined): string | null =>
  /^(bascule:[A-Za-z0-9][A-Za-z0-9._:-]{0,63})(?:\s|$)/.exec(key?.comment ?? '')?.[1] ?? null;

/** Replaces the lines that have this marker. All other lines stay byte for byte, and the new ones go to the end. */
export function replaceMarkedLines(old: string, marker: string, lines: readonly string[]): string {
  const keptLines = linesWithBreaks(old).filter((line) => markerOfKey(parseAuthorizedKey(line)) !== marker);
  let text = keptLines.join('');
  if (lines.length > 0 && text !== '' && !text.endsWith('\n')) text += '\n';
  for (const line of lines) text += `${line}\n`;
  return text;
}

/**
 * Adds the marker right behind the key in foreign lines with these keys, or removes it again. Lines with options stay
 * as they are.
 */
export function addOrRemoveMarker(old: string, marker: string, how: string, lines: readonly string[]): string {
  const wanted = new Set(lines.map(blobOf));
  return linesWithBreaks(old)
    .map((line) => {
      const key = parseAuthorizedKey(line.replace(/\n$/, ''));
      if (key?.options !== '' || !wanted.has(key.base64)) return line;
      const currentMarker = markerOfKey(key);
      const [, head = '', rest = ''] = /^([ \t]*\S+[ \t]+\S+)(.*)$/s.exec(line) ?? [];
      if (how === 'adopt' && currentMarker === null) return `${head} ${marker}${rest}`;
      if (how === 'release' && currentMarker === marker) return head + rest.slice(1 + marker.length);
      return line;
    })
    .join('');
}

/** Answers a probe about foreign lines that were to be adopted or released. */
export function probeMarkerChange(
  text: string,
  marker: string,
  how: string,
  wanted: readonly string[],
): { state: string; evidence: string } {
  const marked = new Set(markedLines(text, marker).map(blobOf));
  const markedCount = wanted.filter((line) => marked.has(blobOf(line))).length;
  const evidence = `${markedCount} of ${wanted.length} keys carry ${marker}`;
  if (how === 'release' && markedCount === 0)
    return { state: 'already', evidence: `${evidence}; who took it out is not recorded` };
  if (how === 'adopt' && markedCount === wanted.length) return { state: 'done', evidence };
  const markedBefore = how === 'adopt' ? 0 : wanted.length;
  if (markedCount === markedBefore) return { state: 'absent', evidence };
  return { state: 'partial', evidence };
}

export const markedLines = (text: string, marker: string): string[] =>
  text.split('\n').filter((line) => markerOfKey(parseAuthorizedKey(line)) === marker);

/** Describes each key line of a file. A line that is neither a key nor a comment is reported as unreadable. */
export const keyFacts = (text: string) =>
  text
    .split('\n')
    .flatMap((line, index) => (/^\s*(?:#.*)?$/.test(line) ? [] : { line: index + 1, ...lineFacts(line) }));

function lineFacts(line: string) {
  const key = parseAuthorizedKey(line);
  if (!key) return { unreadable: visibleBytes(line, 200), ours: false };
  const marker = markerOfKey(key);
  return {
    type: key.type,
    fingerprint: sshKeyFingerprint(Buffer.from(key.base64, 'base64')),
    options: visibleBytes(key.options, 1000),
    comment: visibleBytes(key.comment, 200),
    marker,
    ours: marker !== null,
  };
}

/** Answers a probe by comparing the wanted lines with those in the file. */
export function linesState(text: string, marker: string, wanted: readonly string[]): object {
  const present = markedLines(text, marker);
  const isSame = [...present].sort().join('\n') === [...wanted].sort().join('\n');
  if (wanted.length === 0) {
    if (isSame) return { state: 'already', evidence: `no line carries ${marker}; who removed them is not recorded` };
    return { state: 'absent', evidence: `${marker} is still there` };
  }
  const evidence = `${present.length} of ${wanted.length} lines carry ${marker}`;
  if (isSame) return { state: 'done', evidence };
  if (present.length > 0) return { state: 'partial', evidence };
  return { state: 'absent', evidence };
}
