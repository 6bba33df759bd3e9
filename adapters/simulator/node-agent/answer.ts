import type { FailureKind, ReasonCode } from '../../../src/core/failure.ts';

/** The simulated bascule-node answers with the words and exit codes of the real one (adapters/ssh/agent/README.md). */

export type FaultKind = Exclude<FailureKind, 'no-quorum' | 'no-privilege'>;

export const FAULT_EXIT_CODES: Readonly<Record<FaultKind, number>> = {
  'bad-input': 2,
  'not-found': 3,
  forbidden: 4,
  conflict: 5,
  unavailable: 6,
  refused: 7,
  changed: 8,
  'in-doubt': 9,
  internal: 10,
};

/** Throwing this ends a call with an expected failure. */
export class AgentFault extends Error {
  override readonly name = 'Fault';
  readonly kind: FaultKind;
  readonly what: string;
  readonly why: string;
  readonly next: string;
  readonly code: ReasonCode;
  constructor(kind: FaultKind, what: string, why: string, next: string, code: ReasonCode = {}) {
    super(why);
    this.code = code;
    this.kind = kind;
    this.what = what;
    this.why = why;
    this.next = next;
  }
}

export function fault(kind: FaultKind, what: string, why: string, next: string, code?: ReasonCode): never {
  throw new AgentFault(kind, what, why, next, code);
}

export function badInput(why: string, code?: ReasonCode): never {
  return fault(
    'bad-input',
    'nothing was done',
    why,
    'update bascule-node on this node; if that does not help, report this',
    code,
  );
}

/** Bytes travel through the program as strings of one character per byte. */
export const utf8Bytes = (text: string): string => Buffer.from(text, 'utf8').toString('latin1');

const hexEscape = (character: string): string => `\\x${character.charCodeAt(0).toString(16).padStart(2, '0')}`;

/**
 * Turns bytes into text: UTF-8 if they are valid, otherwise with escapes (\xNN). Control characters are always escaped.
 */
export function visibleBytes(bytes: string, limit = 2000): string {
  const part = bytes.slice(0, limit);
  const text = tryDecodeUtf8(part) ?? part.replace(/[^\x20-\x7e\n\t]/g, hexEscape);
  const printable = text.replace(/[\x00-\x08\x0b-\x1f\x7f-\x9f]/g, hexEscape);
  if (bytes.length > limit) return `${printable}…`;
  return printable;
}

/** Returns undefined for bytes that are not UTF-8. */
export function tryDecodeUtf8(bytes: string): string | undefined {
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(Buffer.from(bytes, 'latin1'));
  } catch {
    return undefined;
  }
}

/** Does the same as `visibleBytes`, but gives one short line, as the `why` of a failure needs. */
export const oneLine = (bytes: string): string => visibleBytes(bytes, 400).replace(/\s+/g, ' ').trim();

/**
 * Writes one line of ASCII JSON with sorted keys. As in Perl, an undefined value is written as null, so an answer must
 * leave out a key that is meant to be absent.
 */
export function encodeAnswer(answer: unknown): string {
  const ascii = JSON.stringify(withSortedKeys(answer)).replace(
    /[\u007f-\uffff]/g,
    (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
  return `${ascii}\n`;
}

/** This is Perl's `cmp`. Unlike `localeCompare`, it does not depend on a language. */
export function compareBytes(a: string, b: string): number {
  if (a === b) return 0;
  return a < b ? -1 : 1;
}

function withSortedKeys(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withSortedKeys);
  if (value === null || typeof value !== 'object') return value ?? null;
  return Object.fromEntries(
    Object.entries(value)
      .sort(([a], [b]) => compareBytes(a, b))
      .map(([key, inner]) => [key, withSortedKeys(inner)]),
  );
}
