import { basename, dirname } from 'node:path';

const TEST_ENDING = /(\.slow|\.attack)?\.test\.ts$/;
const PERL_MODULES = 'adapters/ssh/agent/lib/Bascule/';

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
