import { Ajv, type AnySchema, type ValidateFunction } from 'ajv';
import addFormats from 'ajv-formats';
import { hasDocument, readDocument } from './documents.ts';

const FILE = 'chat/slack-manifest-schema.json';

/** True where Slack's own manifest schema is at hand. */
export const manifestSchemaPresent = hasDocument(FILE);

let compiled: ValidateFunction | undefined;

/** What Slack's manifest schema refuses, one line each; empty for a good manifest. */
export function manifestProblems(manifest: unknown): string[] {
  compiled ??= compile();
  if (compiled(manifest)) return [];
  return (compiled.errors ?? []).map(
    (error) => `${error.instancePath || '/'} ${error.message} ${JSON.stringify(error.params)}`,
  );
}

function compile(): ValidateFunction {
  const ajv = new Ajv({ strict: false, allErrors: true });
  addFormats.default(ajv);
  return ajv.compile(readDocument<AnySchema>(FILE));
}
