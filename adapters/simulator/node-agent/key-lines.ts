import { sshKeyFingerprint } from '../../../src/core/ssh-key-fingerprint.ts';
import { badInput, oneLine, visibleBytes } from './answer.ts';

/** This reads and checks lines of authorized_keys as the real program does. Strings hold one byte per character. */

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

/** Parses a line that is known to be a key line, because it was checked or has our marker. */
export function requireKeyLine(line: string): KeyLine {
  const key = parseAuthorizedKey(line);
  if (!key) throw new Error('a checked line has no key');
  return key;
}

const isBase64 = (text: string): boolean => /^[A-Za-z0-9+/]+={0,2}$/.test(text) && text.length % 4 === 0;

/** Returns the fingerprint as ssh-keygen -l prints it, or null when the base64 is invalid. */
export function keyBlobFingerprint(base64: string): string | null {
  return isBase64(base64) ? sshKeyFingerprint(Buffer.from(base64, 'base64')) : null;
}

/** Splits a key blob into its SSH strings. Returns undefined if there are bytes between or after them. */
function blobParts(blob: Buffer): Buffer[] | undefined {
  const parts: Buffer[] = [];
  for (let offset = 0; offset < blob.length; ) {
    if (blob.length - offset < 4) return undefined;
    const length = blob.readUInt32BE(offset);
    if (length > blob.length - offset - 4) return undefined;
    parts.push(blob.subarray(offset + 4, offset + 4 + length));
    offset += 4 + length;
  }
  return parts;
}

function bits(integer: Buffer): number {
  const first = integer.findIndex((byte) => byte !== 0);
  if (first < 0) return 0;
  return 8 * (integer.length - first - 1) + (32 - Math.clz32(integer.readUInt8(first)));
}

const CURVES: Readonly<Record<string, readonly [string, number]>> = {
  'ecdsa-sha2-nistp256': ['nistp256', 65],
  'ecdsa-sha2-nistp384': ['nistp384', 97],
  'ecdsa-sha2-nistp521': ['nistp521', 133],
};

/** Says why a key may not be written, or returns undefined when it is valid. */
function keyFlaw(type: string, base64: string): string | undefined {
  if (!isBase64(base64)) return 'is not base64';
  const blob = Buffer.from(base64, 'base64');
  if (blob.toString('base64') !== base64) return 'is not base64 in its shortest form';
  const [typeName, ...fields] = blobParts(blob) ?? [];
  if (typeName?.toString('latin1') !== type) return 'is damaged';
  if (type === 'ssh-rsa') return rsaFlaw(fields);
  // The key of a security token (sk-…) has one more field, its application.
  const plainType = type.replace(/^sk-(.*)@openssh[.]com$/, '$1');
  const hasApplication = plainType !== type;
  if (plainType === 'ssh-ed25519') return ed25519Flaw(fields, hasApplication);
  return ecdsaFlaw(plainType, fields, hasApplication);
}

function rsaFlaw([exponent, modulus, ...rest]: readonly Buffer[]): string | undefined {
  if (!exponent || !modulus || rest.length > 0 || bits(exponent) < 2) return 'is damaged';
  const size = bits(modulus);
  if (size < 2048) return `is an RSA key of ${size} bits, at least 2048 are needed`;
  return undefined;
}

function ed25519Flaw([point, ...rest]: readonly Buffer[], hasApplication: boolean): string | undefined {
  if (point?.length !== 32 || rest.length !== Number(hasApplication)) return 'is damaged';
  if (rest.some((application) => application.length === 0)) return 'is damaged';
  return undefined;
}

function ecdsaFlaw(
  type: string,
  [curveName, point, ...rest]: readonly Buffer[],
  hasApplication: boolean,
): string | undefined {
  const curve = CURVES[type];
  if (!curve) return 'is of a type that is not taken';
  const [name, pointLength] = curve;
  if (rest.length !== Number(hasApplication) || curveName?.toString('latin1') !== name) return 'is damaged';
  if (point?.length !== pointLength || point[0] !== 4) return 'is damaged';
  return undefined;
}

const ADDRESS = '(?:[0-9]{1,3}(?:[.][0-9]{1,3}){3}|\\[[0-9A-Fa-f:.]{2,45}\\])';
const SOURCES = '!?[0-9A-Fa-f:.]{2,45}(?:/[0-9]{1,3})?';
const ALLOWED_OPTION = new RegExp(
  `^(?:restrict|pty|agent-forwarding|port-forwarding|X11-forwarding|no-(?:pty|agent-forwarding|port-forwarding|X11-forwarding|user-rc)|expiry-time="[0-9]{8}(?:[0-9]{4}(?:[0-9]{2})?)?Z"|from="${SOURCES}(?:,${SOURCES})*"|permitopen="${ADDRESS}:[1-9][0-9]{0,4}")$`,
);
const ALLOWED_TYPE =
  /^(?:ssh-(?:rsa|ed25519)|ecdsa-sha2-nistp(?:256|384|521)|sk-(?:ssh-ed25519|ecdsa-sha2-nistp256)@openssh[.]com)$/;

/** Splits options at the commas outside quotes. */
export const splitKeyOptions = (options: string): string[] => options.match(/(?:[^",]|"(?:[^"\\]|\\.)*")+/g) ?? [];

/** Splits a file into lines that keep their line break. */
export const linesWithBreaks = (text: string): string[] => text.match(/[^\n]*\n|[^\n]+$/g) ?? [];

/** Checks a line of a request part by part. A line for a jump account may only forward to named addresses. */
function checkedKeyLine(name: string, line: string, marker: string, isForJump: boolean): string {
  const key = parseAuthorizedKey(line) ?? badInput(`${name} is not a key line`);
  const options = splitKeyOptions(key.options);
  for (const option of options)
    if (!ALLOWED_OPTION.test(option)) badInput(`${name} has an option that is not allowed: ${oneLine(option)}`);
  if (options.join(',') !== key.options) badInput(`${name} has options that cannot be read`);
  if (!ALLOWED_TYPE.test(key.type)) badInput(`${name} has a key of a type that is not taken: ${key.type}`);
  if (!/^[A-Za-z0-9+/]{40,16000}={0,2}$/.test(key.base64)) badInput(`the key of ${name} is not base64`);
  const flaw = keyFlaw(key.type, key.base64);
  if (flaw !== undefined) badInput(`the key of ${name} ${flaw}`);
  if (key.comment !== marker) badInput(`${name} does not end with the marker ${marker}`);
  if (isForJump) jumpRules(name, options);
  const keyAndMarker = `${key.type} ${key.base64} ${marker}`;
  if (options.length === 0) return keyAndMarker;
  return `${options.join(',')} ${keyAndMarker}`;
}

const REQUIRED_JUMP_OPTIONS = ['restrict', 'port-forwarding', 'permitopen', 'expiry-time'];

function jumpRules(name: string, options: readonly string[]): void {
  const names = new Set(options.map((option) => /^[A-Za-z0-9-]+/.exec(option)?.[0] ?? ''));
  for (const needed of REQUIRED_JUMP_OPTIONS)
    if (!names.has(needed)) badInput(`${name} is for a jump account and lacks ${needed}`);
  for (const extra of [...names].sort())
    if (![...REQUIRED_JUMP_OPTIONS, 'from'].includes(extra))
      badInput(`${name} is for a jump account and may not have ${extra}`);
  if (options.filter((option) => option === 'port-forwarding').length > 1)
    badInput(`${name} has port-forwarding twice`);
}

/** Returns the lines of a request, or ends the call if one is invalid. */
export function checkedLines(args: { marker: string; lines: readonly string[] }, isForJump: boolean): string[] {
  const lines = args.lines.map((line, index) => checkedKeyLine(`lines[${index}]`, line, args.marker, isForJump));
  if (new Set(lines).size !== lines.length) badInput('the same line is given twice');
  return lines;
}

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
  const wanted = new Set(lines.map((line) => requireKeyLine(line).base64));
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
  const marked = new Set(markedLines(text, marker).map((line) => requireKeyLine(line).base64));
  const markedCount = wanted.filter((line) => marked.has(requireKeyLine(line).base64)).length;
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
export function keyFacts(text: string, limit = 500) {
  const facts = [];
  for (const [index, line] of text.split('\n').entries()) {
    if (/^\s*(?:#.*)?$/.test(line)) continue;
    facts.push({ line: index + 1, ...lineFacts(line) });
    if (facts.length >= limit) break;
  }
  return facts;
}

function lineFacts(line: string) {
  const key = parseAuthorizedKey(line);
  if (!key) return { unreadable: visibleBytes(line, 200), ours: false };
  const marker = markerOfKey(key);
  return {
    type: key.type,
    fingerprint: keyBlobFingerprint(key.base64),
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
