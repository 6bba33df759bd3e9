import { createHash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { PolicyJson } from '@cedar-policy/cedar-wasm/nodejs';
import type { Policy } from './read.ts';
import { countedRoles } from './shape.ts';
import { splitPolicies } from './split.ts';

/**
 * A line for each shipped file: its hash, and its policies as Cedar has parsed them. `npm run docs` writes it, and a
 * test puts the files before Cedar's parser and validator and compares.
 */
export const PARSED = join(import.meta.dirname, 'parsed.jsonl');

export const hashOf = (text: string): string => createHash('sha256').update(text).digest('hex');

/**
 * The policies of these files without asking the parser and the validator, which would be the largest part of a start.
 * Undefined unless each file is there and exactly as it was shipped.
 */
export function readUnchanged(files: readonly string[]): readonly Policy[] | undefined {
  const lines = readFileSync(PARSED, 'utf8').trim().split('\n');
  const parsed = new Map<string, readonly PolicyJson[]>(lines.map((line) => JSON.parse(line)));
  const policies: Policy[] = [];
  for (const file of files) {
    if (!existsSync(file)) return undefined;
    const text = readFileSync(file, 'utf8');
    const forms = parsed.get(hashOf(text));
    if (!forms) return undefined;
    for (const [n, policy] of splitPolicies(file, text).entries()) {
      const json = forms[n]!;
      const { id, says } = json.annotations as { readonly id: string; readonly says?: string };
      policies.push({ ...policy, id, ...(says ? { says } : {}), counts: countedRoles(json), json, exact: true });
    }
  }
  return policies;
}
