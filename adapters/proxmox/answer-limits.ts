import { MIB } from '../../src/core/basics/byte-units.ts';
import { isRecord, parseJson } from '../../src/core/basics/json.ts';
import { whyJsonIsTooBig } from '../../src/core/basics/json-limits.ts';

/** An answer of Proxmox VE or a Backup Server beyond these limits is refused whole. */

export const MAX_ANSWER_BYTES = 64 * MIB;

/** Commands keep much more for each snapshot or guest than its row. */
const MAX_ROWS: readonly (readonly [path: RegExp, rows: number])[] = [
  [/\/snapshot$/, 5000],
  [/\/(resources|qemu|lxc)$/, 50_000],
  [/./, 250_000],
];

export class AnswerTooBig extends Error {
  constructor(why: string) {
    super(`the answer ${why}`);
  }
}

/** Returns undefined for what is not JSON. Throws AnswerTooBig. */
export function parseAnswerWithinLimits(text: string, address: string): unknown {
  const why = whyJsonIsTooBig(text);
  if (why) throw new AnswerTooBig(why);
  const body = parseJson(text);
  if (!isRecord(body) || !Array.isArray(body['data'])) return body;
  const [path = ''] = address.split('?', 1);
  const [, maxRows = 0] = MAX_ROWS.find(([paths]) => paths.test(path)) ?? [];
  if (body['data'].length > maxRows)
    throw new AnswerTooBig(`lists more than the limit of ${maxRows.toLocaleString('en')} entries`);
  return body;
}

/** It is undefined for an error of another kind. */
export function describeTooBigAnswer(error: unknown): string | undefined {
  if (error instanceof AnswerTooBig) return error.message;
  if ((error as NodeJS.ErrnoException).code !== 'UND_ERR_RES_EXCEEDED_MAX_SIZE') return undefined;
  return `the answer is larger than the limit of ${MAX_ANSWER_BYTES / MIB} MiB`;
}
