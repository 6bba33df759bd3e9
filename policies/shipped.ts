import { createHash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { policyToJson } from '@cedar-policy/cedar-wasm/nodejs';
import type { Policy } from './read.ts';
import { countedRoles } from './shape.ts';
import { type PolicyText, splitPolicies } from './split.ts';

/** `sha256sum policies/*.cedar`: the texts that the tests have put before Cedar's validator. */
const VALIDATED = new Set([
  '4021b6bb0a685997ed65d24ea423076a72332903648258f7fbbd4a44de11a5e5', // common
  'b4b7f43d64fe4e9ff044e4c6363266e6adac7ae7e9e2b0ef2f93e6ac56cbbe84', // solo
  'a13c0cf61224a4afaff0d5f800c2f05cf8326d7556ce2851572e2f74724ef367', // strict
  '958924a11cbf554564d916d3a49f8f3144c27837bce6b02d5013fc218d407652', // team
]);

const PARSED = new Map<string, readonly Policy[]>();

/**
 * The policies of these files without asking the validator, which is the largest part of a start. Undefined unless
 * each file is there and exactly as it was shipped.
 */
export function readUnchanged(files: readonly string[]): readonly Policy[] | undefined {
  const policies: Policy[] = [];
  for (const file of files) {
    if (!existsSync(file)) return undefined;
    const text = readFileSync(file, 'utf8');
    if (!VALIDATED.has(createHash('sha256').update(text).digest('hex'))) return undefined;
    const parsed = PARSED.get(file + text) ?? splitPolicies(file, text).map(parse);
    PARSED.set(file + text, parsed);
    policies.push(...parsed);
  }
  return policies;
}

function parse(policy: PolicyText): Policy {
  const answer = policyToJson(policy.text);
  if (answer.type === 'failure') throw new Error(`${policy.file}:${policy.line}: ${answer.errors[0]?.message}`);
  const { json } = answer;
  const { id, says } = json.annotations as { readonly id: string; readonly says?: string };
  return { ...policy, id, ...(says ? { says } : {}), counts: countedRoles(json), json };
}
