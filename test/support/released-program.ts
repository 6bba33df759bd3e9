import { readFileSync } from 'node:fs';
import type { SimulatedNodeProgram } from '../../adapters/simulator/node-program/index.ts';

/** The version, hash and fields of the last release's node program. */
const released: { version: string; sha256: string; fields: Record<string, string[]> } = JSON.parse(
  readFileSync(new URL('../fixtures/released-program.json', import.meta.url), 'utf8'),
);

/**
 * Makes a simulated node one that has not been updated: the bot accepts it, and it refuses every field that was added
 * since. Its answers stay those of today's program. Returns the function that updates the node.
 */
export function behaveAsReleased(program: SimulatedNodeProgram): () => void {
  const { version, sha256 } = program;
  Object.assign(program, { version: released.version, sha256: released.sha256, knownFields: released.fields });
  return () => void Object.assign(program, { version, sha256, knownFields: undefined });
}
