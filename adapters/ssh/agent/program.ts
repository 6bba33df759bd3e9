import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';

const MODULE_IMPORT = /^use (Bascule(?:::\w+)+)/gm;

let program: string | undefined;
let programSha256: string | undefined;

/**
 * A line `#include NAME` is replaced by that file of `scripts/`. Those are the programs that run inside the sandbox
 * and the guests.
 */
function readSource(path: string): string {
  const text = readFileSync(new URL(path, import.meta.url), 'utf8');
  return text.replace(/^#include ([a-z-]+\.(?:pl|sh))$/gm, (_, name: string) =>
    readSource(`scripts/${name}`).trimEnd(),
  );
}

/**
 * Returns the modules that a text needs, each after those that it imports. A module is entered in `%INC`, so perl
 * never looks for it on the disk of the node.
 */
function embeddedModules(text: string, embedded = new Set<string>(), importers: readonly string[] = []): string {
  let modules = '';
  for (const [, name = ''] of text.matchAll(MODULE_IMPORT)) {
    if (importers.includes(name)) throw new Error(`imports in a circle: ${[...importers, name].join(' → ')}`);
    if (embedded.has(name)) continue;
    embedded.add(name);
    const file = `${name.replaceAll('::', '/')}.pm`;
    const source = readSource(`lib/${file}`);
    modules += embeddedModules(source, embedded, [...importers, name]);
    modules += `BEGIN {    ## no critic (ProhibitMultiplePackages)
$INC{'${file}'} = __FILE__;    ## no critic (RequireLocalizedPunctuationVars)
${source}}

`;
  }
  return modules;
}

/**
 * Returns the text of `bascule-node`: `bascule-node.pl`, with the modules of `lib/` before its first import. The same
 * version of Bascule always gives the same bytes.
 */
export function nodeProgram(): string {
  if (program) return program;
  const main = readSource('bascule-node.pl');
  const firstImport = main.search(MODULE_IMPORT);
  program = main.slice(0, firstImport) + embeddedModules(main) + main.slice(firstImport);
  return program;
}

/** Returns lower-case hex, as `sha256sum` prints it and `hello` answers it. */
export function nodeProgramSha256(): string {
  programSha256 ??= createHash('sha256').update(nodeProgram()).digest('hex');
  return programSha256;
}

export function nodeProgramVersion(): string {
  const version = /^our \$VERSION = '([\d.]+)';$/m.exec(nodeProgram())?.[1];
  if (!version) throw new Error('the node program names no version');
  return version;
}

/** Lists every verb that the program knows, sorted. The README describes each. */
export function nodeVerbs(): readonly string[] {
  const verbs = nodeProgram().match(/(?<=^\$VERB\{')[a-z.]+(?='\} = )/gm);
  if (!verbs) throw new Error('the node program registers no verbs');
  return verbs.sort();
}
