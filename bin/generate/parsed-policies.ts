// Writes `policies/parsed.jsonl`: the shipped policies as Cedar has parsed them, once they have passed its validator.

import { readFileSync, writeFileSync } from 'node:fs';
import { commands } from '../../handlers/index.ts';
import { readPolicies, shippedPolicyFiles } from '../../policies/read.ts';
import { allPolicyActions, buildPolicySchema } from '../../policies/schema.ts';
import { hashPolicyFile, PARSED_POLICIES_FILE } from '../../policies/shipped.ts';
import { BUILT_IN_ROLES } from '../../src/core/people/roles.ts';

/** Cedar's whole numbers are larger than JavaScript's, and a rounded one would change a policy. */
function refuseRoundedNumber(_key: string, value: unknown): unknown {
  if (typeof value === 'number' && !Number.isSafeInteger(value)) throw new Error(`${value} is too large for JSON`);
  return value;
}

const schema = buildPolicySchema([...BUILT_IN_ROLES.keys()], allPolicyActions(commands));
const files = new Set(['lead', 'solo', 'strict', 'team'].flatMap(shippedPolicyFiles));

const lines = [...files].map((file) => {
  const hash = hashPolicyFile(readFileSync(file, 'utf8'));
  const policies = readPolicies([file], [], schema).map(({ json }) => json);
  return `${JSON.stringify([hash, policies], refuseRoundedNumber)}\n`;
});
writeFileSync(PARSED_POLICIES_FILE, lines.join(''));
