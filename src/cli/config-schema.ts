import { configJsonSchema } from '../config/json-schema.ts';
import { print } from './print.ts';

/** Runs `bascule config schema`. With its output, editors complete settings and mark what is wrong. */
export function printConfigSchema(): void {
  const schema = configJsonSchema();
  // The `x-` keywords are the bot's own, and a strict reader refuses keywords that it does not know.
  print(JSON.stringify(schema, (key, value) => (key.startsWith('x-') ? undefined : value), 2));
}
