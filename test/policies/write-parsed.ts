import { readFileSync, writeFileSync } from 'node:fs';
import { commands } from '../../handlers/index.ts';
import { readPolicies, shippedFiles } from '../../policies/read.ts';
import { allActions, schemaFor } from '../../policies/schema.ts';
import { hashOf, PARSED } from '../../policies/shipped.ts';

/** Writes `policies/parsed.jsonl`, of files that pass the validator only. */
const schema = schemaFor(['viewer', 'operator', 'admin'], allActions(commands));

function exact(_key: string, value: unknown): unknown {
  if (typeof value === 'number' && !Number.isSafeInteger(value)) throw new Error(`${value} is too large for JSON`);
  return value;
}

const lines = [...new Set(['solo', 'strict', 'team'].flatMap(shippedFiles))].map((file) => {
  const forms = readPolicies([file], [], schema).map(({ json }) => json);
  return `${JSON.stringify([hashOf(readFileSync(file, 'utf8')), forms], exact)}\n`;
});
writeFileSync(PARSED, lines.join(''));
