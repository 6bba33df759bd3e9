// Reads the shipped policies without Cedar's parser and validator, which would be the largest part of a start.
import { createHash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { PolicyJson } from '@cedar-policy/cedar-wasm/nodejs';
import { countedRoles } from './inspect.ts';
import type { Policy } from './read.ts';
import { splitPolicies } from './split.ts';

/**
 * This file has a line for each shipped file: its hash, and its policies as Cedar has parsed them. `npm run generate`
 * writes it, and a test compares it with what Cedar's parser and validator say.
 */
export const PARSED_POLICIES_FILE = join(import.meta.dirname, 'parsed.jsonl');

export const hashPolicyFile = (text: string): string => createHash('sha256').update(text).digest('hex');

/** Returns undefined unless each file is there and exactly as it was shipped. */
export function readPreparsedPolicies(files: readonly string[]): readonly Policy[] | undefined {
  const lines = readFileSync(PARSED_POLICIES_FILE, 'utf8').trim().split('\n');
  const parsedByHash = new Map<string, readonly PolicyJson[]>(lines.map((line) => JSON.parse(line)));
  const policies: Policy[] = [];
  for (const file of files) {
    if (!existsSync(file)) return undefined;
    const text = readFileSync(file, 'utf8');
    const parsed = parsedByHash.get(hashPolicyFile(text));
    if (!parsed) return undefined;
    for (const [index, policy] of splitPolicies(file, text).entries()) {
      const json = parsed[index];
      if (!json) throw new Error(`${PARSED_POLICIES_FILE} lacks the policy at ${file}:${policy.line}`);
      const { id, says } = json.annotations as { readonly id: string; readonly says?: string };
      policies.push({
        ...policy,
        id,
        says: says || undefined,
        countedRoles: countedRoles(json),
        json,
        isJsonExact: true,
      });
    }
  }
  return policies;
}
