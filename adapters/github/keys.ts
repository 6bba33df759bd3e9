import type { GithubKey } from '../../src/core/people/github.ts';
import { sshKeyFingerprint } from '../../src/core/people/ssh-key-fingerprint.ts';
import { truncate, visibleLine } from '../../src/core/text/untrusted.ts';
import { ACCEPTED_KEY_TYPES, MalformedSshData, parseKeyBlob } from './ssh-key-blob.ts';

export interface SshKey extends GithubKey {
  readonly base64: string;
}

/** A listed key that is never used. It is safe to print: of a malformed key it holds only the first word, escaped. */
export interface RefusedSshKey {
  readonly why: string;
  readonly type: string;
  readonly fingerprint?: string;
}

/** A parsed list of keys: the valid ones as `type base64` lines, weak ones included, and the malformed ones. */
export interface ParsedKeyList {
  readonly lines: readonly string[];
  readonly broken: readonly RefusedSshKey[];
}

export interface CheckedKeys {
  readonly keys: readonly SshKey[];
  readonly refused: readonly RefusedSshKey[];
}

/** An RSA key of 16,384 bits takes 2.8 kB. */
const MAX_KEY_LENGTH = 8_192;
const RSA_STRONG_BITS = 3_072;
const RSA_MIN_BITS = 2_048;
const MAX_TYPE_LENGTH = 40;

/** Reads one key as it is written in authorized_keys, without options; a comment is dropped. It never throws. */
export function parseSshKey(text: string): SshKey | RefusedSshKey {
  if (text.length > MAX_KEY_LENGTH) return { why: 'it is too long', type: shownType(text) };
  // A line break would let one key bring a second line along, with any options.
  if (/[\p{Cc}\p{Zl}\p{Zp}]/u.test(text))
    return { why: 'it contains line breaks or control characters', type: shownType(text) };
  const [type = '', base64 = ''] = text.split(' ', 2);
  if (/["=,\\]/.test(type)) return { why: 'it begins with options, which are not allowed', type: shownType(text) };
  const blob = decodeStrictly(base64);
  const fingerprint = blob && sshKeyFingerprint(blob);
  const refused = (why: string): RefusedSshKey => {
    if (!fingerprint) return { why, type: shownType(text) };
    return { why, type: shownType(text), fingerprint };
  };
  if (!ACCEPTED_KEY_TYPES.includes(type)) return refused(whyTypeIsRefused(type));
  if (!blob || !fingerprint) return refused('its base64 is not valid');
  try {
    const { bits } = parseKeyBlob(type, blob);
    return { type, base64, fingerprint, bits, line: `${type} ${base64}` };
  } catch (error) {
    if (error instanceof MalformedSshData) return refused(error.message);
    throw error;
  }
}

/** Parses a list of keys. A key that is listed twice counts once, even with different comments. */
export function parseKeyList(texts: readonly string[]): ParsedKeyList {
  const lines = new Set<string>();
  const broken: RefusedSshKey[] = [];
  for (const text of texts) {
    const key = parseSshKey(text);
    if ('line' in key) lines.add(key.line);
    else broken.push(key);
  }
  return { lines: [...lines], broken };
}

/** Sorts the keys into those that may be used and those that are refused. */
export function applyKeyRules(offer: ParsedKeyList): CheckedKeys {
  const keys: SshKey[] = [];
  const refused: RefusedSshKey[] = [];
  for (const line of offer.lines) {
    const key = parseSshKey(line);
    if (!('line' in key)) {
      refused.push(key);
      continue;
    }
    const why = whyWeak(key);
    if (why !== undefined) refused.push({ why, type: key.type, fingerprint: key.fingerprint });
    else keys.push(key);
  }
  return { keys, refused: [...refused, ...offer.broken] };
}

/**
 * Node forgives stray characters, missing padding and left-over bits; sshd does not, and a key must have one spelling.
 */
function decodeStrictly(base64: string): Buffer | undefined {
  if (!/^[A-Za-z0-9+/]+={0,2}$/.test(base64)) return undefined;
  const blob = Buffer.from(base64, 'base64');
  return blob.toString('base64') === base64 ? blob : undefined;
}

function whyTypeIsRefused(type: string): string {
  if (type === 'ssh-dss') return 'DSA keys are not secure, and OpenSSH refuses them';
  if (type.includes('-cert-v0')) return 'it is a certificate, not a key';
  return 'this type of key is not accepted';
}

const isShortRsa = (key: SshKey): boolean => key.type === 'ssh-rsa' && (key.bits ?? 0) < RSA_STRONG_BITS;

function whyWeak(key: SshKey): string | undefined {
  if (!isShortRsa(key)) return undefined;
  if ((key.bits ?? 0) < RSA_MIN_BITS)
    return `RSA of ${key.bits ?? 'too few'} bits can be broken; ${RSA_STRONG_BITS} or ssh-ed25519 is needed`;
  return `RSA of ${key.bits ?? 'too few'} bits is weak; ${RSA_STRONG_BITS} or ssh-ed25519 is needed`;
}

const shownType = (text: string): string =>
  truncate(visibleLine(text.slice(0, 200).split(' ', 1)[0] ?? ''), MAX_TYPE_LENGTH);
