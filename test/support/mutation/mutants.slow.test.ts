import { globSync } from 'node:fs';
import { stripTypeScriptTypes } from 'node:module';
import { runInNewContext } from 'node:vm';
import { expect, test } from 'vitest';
import { mutatedSource } from './compiler.ts';
import { withBoundedLoops } from './loops.ts';
import { drawSample, instrument } from './mutants.ts';
import { FILE_PATTERNS, filesInScope, functionsWith, ROOT } from './scope.ts';

const content = `const other = (n: number) => n + 1;
function decide(a: boolean, b: boolean, c: boolean): string {
  if (a && b && c) return 'remove-disk';
  return 'left as it is';
}
`;
const { mutants, code } = await instrument([
  { name: 'example.ts', area: 'checks', content, spans: functionsWith(/remove-disk/g, content) },
]);

const ASKED = [0, 1, 2, 3, 4, 5, 6, 7].map((bits) => `decide(${[1, 2, 4].map((bit) => (bits & bit) > 0)})`);
const answersOf = (source: string, globals = {}): string =>
  runInNewContext(`${stripTypeScriptTypes(source)}; JSON.stringify([${ASKED}])`, globals);

test('names are changed, but neither texts for people nor functions outside the scope', () => {
  const originals = mutants.map(({ original }) => original);
  expect(originals).toContain("'remove-disk'");
  expect(originals.filter((original) => original === "'left as it is'" || original.includes('n + 1'))).toEqual([]);
});

test('a mutant that is switched on does what the report and the compiler are told', () => {
  for (const mutant of mutants) {
    const switches = { stryCov_9fa48: () => undefined, stryMutAct_9fa48: (id: string) => id === mutant.id };
    const switched = answersOf(code.get('example.ts') ?? '', switches);
    expect(switched, mutant.replacement).toBe(answersOf(mutatedSource(mutant)));
    expect(switched, mutant.replacement).not.toBe(answersOf(content));
  }
});

test.each([
  'for (let day = 0; day < 99; day += 1) { continue; }',
  'let n = 0; "it’s while (text)"; while (n < 99) n++;',
  'let n = 0; do n++; while (n < 99);',
  'for (let a = 0; a < 2; a++) for (let b = 0; b < 99; b++);',
])('a loop without a mutant of its own can be stopped: %s', (loop) => {
  let turns = 0;
  const stopEndlessLoop = () => {
    if (++turns > 9) throw new Error('endless');
  };
  expect(() => runInNewContext(withBoundedLoops(loop), { stopEndlessLoop })).toThrow('endless');
});

test('a seed draws the same mutants in any order of files, and a larger sample begins with the smaller', () => {
  expect(drawSample(mutants.toReversed(), '1', 5).slice(0, 3)).toEqual(drawSample(mutants, '1', 3));
  expect(drawSample(mutants, '2', 5)).not.toEqual(drawSample(mutants, '1', 5));
});

test('no area has lost its code by a move or a new name', () => {
  const files = Object.groupBy(filesInScope(), ({ area }) => area);
  expect(['probes', 'endings'].filter((area) => (files[area]?.length ?? 0) < 10)).toEqual([]);
  const alternatives = FILE_PATTERNS.flatMap((pattern) => {
    const [before, choices = '', after = ''] = pattern.split(/[{}]/);
    return choices.split(',').map((choice) => before + choice + after);
  });
  expect(alternatives.filter((pattern) => globSync(pattern, { cwd: ROOT }).length === 0)).toEqual([]);
});
