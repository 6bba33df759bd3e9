import { basename, dirname } from 'node:path';

const TEST_ENDING = /(\.slow|\.attack)?\.test\.ts$/;
const PERL_MODULES = 'adapters/ssh/agent/lib/Bascule/';
const GUARDS_ACCESS = /^(src\/access|src\/requests|policies)\/(?!.*\.md$)/;
const NOT_EVERYDAY = /^test\/(system|attacks|fuzz\/input)\/|\.slow\.test\.ts$/;

export const isSource = (file: string): boolean =>
  /^(src|handlers|adapters|policies)\/.*\.(ts|c?js|cedar|p[lm]|sh)$/.test(file);

/** The attacks have no mirrored paths. They all run when a file changes that decides who may do what. */
export const needsAttacks = (file: string): boolean => GUARDS_ACCESS.test(file);

/** Whether `npm test` has no test at the path of this source file, nor one that stands in for it by the rules below. */
export function lacksEverydayTest(file: string, tests: readonly string[]): boolean {
  return isSource(file) && mirroredTests(file, tests).every((test) => NOT_EVERYDAY.test(test));
}

/** Returns those of `tests` that belong to a file, by the rules in CONTRIBUTING.md. All paths begin at the root. */
export function mirroredTests(file: string, tests: readonly string[]): string[] {
  if (TEST_ENDING.test(file)) return tests.filter((test) => test === file);
  if (file.endsWith('.md'))
    return tests.filter((test) => test.startsWith('test/integration/manual/') && !test.includes('.slow.'));

  const named = (stem: string) => tests.filter((test) => test.replace(TEST_ENDING, '') === stem);
  const stem = testStemOf(file);
  const own = named(stem);
  if (own.length > 0) return own;

  // Without a test of its own, a file belongs to the nearest folder that has one, beside the folder or inside it.
  for (let folder = dirname(stem); folder.includes('/'); folder = dirname(folder)) {
    const inside = tests.filter((test) =>
      `${test.replace(TEST_ENDING, '')}-`.startsWith(`${folder}/${basename(folder)}-`),
    );
    const found = [...named(folder), ...inside];
    if (found.length > 0) return found;
  }
  return [];
}

function testStemOf(file: string): string {
  const stem = file.replace(/\.\w+$/, '');
  if (stem.startsWith('test/')) return stem;
  if (!stem.startsWith(PERL_MODULES)) return `test/${stem}`;
  const module = stem.slice(PERL_MODULES.length).replace(/([a-z])([A-Z])/g, '$1-$2');
  return `test/adapters/ssh/agent/${module.toLowerCase()}`;
}
