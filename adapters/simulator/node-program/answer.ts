import type { FailureKind, ReasonCode } from '../../../src/core/failure.ts';

/** The simulated bascule-node answers with the exit codes of the real one (adapters/ssh/agent/README.md). */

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
export class ProgramFault extends Error {
  readonly failure: { kind: FaultKind; what: string; why: string; next: string } & ReasonCode;
  constructor(failure: ProgramFault['failure']) {
    super(failure.why);
    this.failure = failure;
  }
}

export function fault(kind: FaultKind, what: string, why: string, next: string, code?: ReasonCode): never {
  throw new ProgramFault({ kind, what, why, next, ...code });
}

export const UNWORDED_NEXT = 'check it on the node';

/** Refuses with the kind of failure that the real program gives, where neither the demo nor a story shows its advice. */
export function refuse(kind: FaultKind, why: string, code?: ReasonCode): never {
  return fault(kind, 'nothing was done', why, UNWORDED_NEXT, code);
}

export const badInput = (why: string, code?: ReasonCode): never => refuse('bad-input', why, code);

/** Answers the probe of a change that leaves no trace of who made it. */
export const alreadyOrAbsent = (isSo: boolean, evidence: string) => ({ state: isSo ? 'already' : 'absent', evidence });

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

/** As in Perl, an undefined value is written as null, so an answer must leave out a key that is meant to be absent. */
export const encodeAnswer = (answer: unknown): string => `${JSON.stringify(answer, (_, value) => value ?? null)}\n`;

/** Perl's `cmp`. Unlike `localeCompare`, it does not depend on a language. */
export function compareBytes(a: string, b: string): number {
  if (a === b) return 0;
  return a < b ? -1 : 1;
}
