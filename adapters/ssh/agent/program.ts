import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';

/**
 * A node gets one file, assembled from `parts/` in the order of their numbers. A line `#include NAME` is replaced by
 * the file of that name; those are the programs that run inside the sandbox and the container.
 */
const PARTS_FOLDER = new URL('parts/', import.meta.url);

function readPart(name: string): string {
  const text = readFileSync(new URL(name, PARTS_FOLDER), 'utf8');
  return text.replace(/^#include ([a-z-]+\.(?:pl|sh))$/gm, (_, included: string) => readPart(included).trimEnd());
}

/** Returns the text of `bascule-node`. The same version of Bascule always gives the same bytes. */
export function nodeProgram(): string {
  return readdirSync(PARTS_FOLDER)
    .filter((name) => /^\d\d-[a-z]+\.pl$/.test(name))
    .sort()
    .map(readPart)
    .join('');
}

/** Returns lower-case hex, as `sha256sum` prints it and `hello` answers it. */
export function nodeProgramSha256(): string {
  return createHash('sha256').update(nodeProgram()).digest('hex');
}

/** Lists every verb that the program knows, sorted. The README describes each. */
export function nodeVerbs(): readonly string[] {
  const verbs = nodeProgram().match(/(?<=^\$VERB\{')[a-z.]+(?='\} = )/gm);
  if (!verbs) throw new Error('the node program registers no verbs');
  return verbs.sort();
}
