import { z } from 'zod';
import { isRecord } from '../../../src/core/basics/json.ts';
import { NODE_VERBS, type VerbName } from '../../../src/core/verbs/index.ts';
import { badInput } from './answer.ts';

/** These become names of files on this machine, and must not lead out of the simulator's folders. */
const FILE_NAME_FIELDS = ['run', 'stamp', 'user', 'domain'];

/**
 * Holds a request to the types of its verb. Only the real program knows which values it takes, so the tests show it
 * every request first (test/adapters/ssh/agent/field-checks.ts).
 */
export function checkedArgs(verb: VerbName, given: unknown): Record<string, unknown> {
  const { data: args, error } = z.strictObject<z.ZodRawShape>(NODE_VERBS[verb].args).safeParse(given);
  if (error) return badInput(error.issues.map(({ path, message }) => `${path.join('.')}: ${message}`).join('; '));
  for (const name of FILE_NAME_FIELDS) {
    const value = args[name];
    if (typeof value === 'string' && !/^\w[\w.:-]*$/.test(value)) badInput(`${name} is not a plain name`);
  }
  return args;
}

/** Refuses in the words of the real program. It looks inside a field only if some of its inner fields are known. */
export function refuseUnknownFields(owner: string, given: unknown, known: readonly string[]): void {
  for (const [name, value] of [given].flat().filter(isRecord).flatMap(Object.entries)) {
    if (!known.includes(name)) badInput(`${owner} has no field named ${name}`);
    const inner = known.filter((path) => path.startsWith(`${name}.`)).map((path) => path.slice(name.length + 1));
    if (inner.length > 0) refuseUnknownFields(name, value, inner);
  }
}
