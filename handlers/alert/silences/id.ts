import { createHash } from 'node:crypto';
import { canonicalJson, type Json } from '../../../src/core/plans/plan.ts';

/** The same options give the same id, so that planning again makes the same plan. */
export function silenceId(options: object): string {
  const alphabet = '23456789abcdefghjkmnpqrstvwxyz';
  const bytes = createHash('sha256')
    .update(canonicalJson(options as Json))
    .digest()
    .subarray(0, 6);
  return `s${[...bytes].map((byte) => alphabet[byte % alphabet.length]).join('')}`;
}
