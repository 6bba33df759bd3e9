// Keeps `npm ci` from warning about packages that never run on the machine's Node. npm compares that Node with the
// `engines` in the lock file, but the launcher and npm's scripts use the Node that is installed with Bascule.
import { readFileSync, writeFileSync } from 'node:fs';

/** These refuse a Node that package.json accepts. The build runs on the machine's Node, so it must use none of them. */
const ON_OUR_NODE = ['kysely', 'undici', 'vitest'];

const file = new URL('../../package-lock.json', import.meta.url);
const lock = JSON.parse(readFileSync(file, 'utf8')) as { packages: Record<string, { engines?: unknown }> };
for (const name of ON_OUR_NODE) delete lock.packages[`node_modules/${name}`]!.engines;
writeFileSync(file, `${JSON.stringify(lock, null, 2)}\n`);
