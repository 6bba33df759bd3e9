import { readFileSync } from 'node:fs';
import { CALLS, compareRights } from './rights.ts';

/** A step of each release: see docs/internals/maintaining.md. It exits with 1 if anything differs. */
const [oldFile, newFile] = process.argv.slice(2);
if (!oldFile || !newFile) {
  console.error('Usage: npm run compare-rights -- OLD/apidoc.js NEW/apidoc.js');
  process.exit(2);
}
const differences = compareRights(readFileSync(oldFile, 'utf8'), readFileSync(newFile, 'utf8'));
console.log([...differences, `Calls compared: ${CALLS.length}. Differences: ${differences.length}.`].join('\n'));
process.exitCode = differences.length > 0 ? 1 : 0;
