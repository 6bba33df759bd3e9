import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { Simulator } from '../../../adapters/simulator/simulator.ts';
import { generatedPages } from '../../../bin/generate/manual.ts';
import { documentedSettings } from '../../../bin/generate/manual-settings.ts';
import { commands } from '../../../handlers/index.ts';
import { sharedOptions } from '../../../handlers/options/index.ts';
import { translateShellHabit } from '../../../handlers/shell-habits.ts';
import { parseCommandText } from '../../../src/commands/parse.ts';
import { makeRegistry } from '../../../src/commands/registry.ts';
import { MANUAL, PAGES, read, root } from './pages.ts';

const README = read('README.md');
const registry = makeRegistry(commands, ['off', 'home'], sharedOptions);

describe('what the manual repeats is what the code says', () => {
  test.each(Object.keys(generatedPages))('%s: if this fails, run npm run docs', (file) => {
    expect(read(file), 'run npm run docs').toBe(generatedPages[file]!());
  });

  test('every setting is explained', () => {
    expect(documentedSettings().length).toBeGreaterThan(40);
    expect(documentedSettings().filter(({ about }) => about.length < 5)).toEqual([]);
  });
});

describe('README.md', () => {
  test('leads to every page of the manual, itself or through one of two indexes', () => {
    const indexes = ['docs/reference/README.md', 'CONTRIBUTING.md'];
    expect(pagesLinkedFrom('README.md')).toEqual(expect.arrayContaining(indexes));
    const reached = ['README.md', ...indexes].flatMap(pagesLinkedFrom);
    expect(MANUAL.filter((page) => page !== 'README.md' && !reached.includes(page))).toEqual([]);
  });
});

describe('what the pages name exists', () => {
  test.each(PAGES)('links of %s lead somewhere', (page) => {
    const dead = [...read(page).matchAll(/\]\(([^)\s]+)\)/g)]
      .map(([, target]) => target!)
      .filter((target) => !/^https?:/.test(target))
      .filter((target) => {
        const [path, anchor] = target.split('#');
        const file = path ? join(dirname(page), path) : page;
        if (!existsSync(join(root, file))) return true;
        return anchor !== undefined && !anchors(read(file)).includes(anchor);
      });
    expect(dead).toEqual([]);
  });

  test.each(PAGES)('files named in %s', (page) => {
    const named = [...read(page).matchAll(/`((?:src|test|handlers|policies|adapters|docs|\.ci)\/[\w./-]*)`/g)];
    expect(named.map(([, path]) => path!).filter((path) => !existsSync(join(root, path)))).toEqual([]);
  });

  test.each(PAGES)('npm scripts named in %s', (page) => {
    const { scripts } = JSON.parse(read('package.json')) as { scripts: Record<string, string> };
    const named = [...read(page).matchAll(/npm run (?:--silent )?([\w:-]+)/g)].map(([, name]) => name!);
    expect(named.filter((name) => !(name in scripts))).toEqual([]);
  });

  test('what the page of the simulator calls is there', () => {
    const page = read('adapters/simulator/README.md');
    const named = [...page.matchAll(/(?:simulator\.|`)([a-z]\w+)\(/g)].map(([, name]) => name!);
    expect(named.length).toBeGreaterThan(10);
    expect(named.filter((name) => name !== 'close' && !(name in Simulator.prototype))).toEqual([]);
  });

  test('habits that README.md promises to understand are understood', () => {
    for (const line of ['pct list', 'pvecm status']) {
      expect(README).toContain(`\`${line}\``);
      expect(parseCommandText(line, registry, translateShellHabit, '/pve ').command.risk).toBe('read');
    }
  });
});

function pagesLinkedFrom(page: string): string[] {
  return [...read(page).matchAll(/\]\(([\w./-]+\.md)[#)]/g)].map(([, path]) => join(dirname(page), path!));
}

/** Headings as GitHub makes anchors of them. */
function anchors(text: string): string[] {
  return [...text.matchAll(/^#+ (.+)$/gm)].map(([, title]) =>
    title!
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N}\- ]/gu, '')
      .replaceAll(' ', '-'),
  );
}
