import { expect, test } from 'vitest';
import { instrument, SWITCH, type Switch } from './instrument.ts';

/** What the expression yields as it is, and with each mistake. */
function resultsOf(expression: string): Record<string, unknown> {
  const { code, mistakes } = instrument('a.ts', expression, () => true);
  const run = (active?: string) => {
    const decide: Switch = (mistake, forced, value) => (mistake === active ? forced : value);
    return new Function(SWITCH, 'yes', 'no', `return ${code}`)(decide, true, false);
  };
  const withMistakes = mistakes.map((mistake) => [mistake.replace(/^\S+ +/, '').replace(/ +/g, ' '), run(mistake)]);
  return { unchanged: run(), ...Object.fromEntries(withMistakes) };
}

// biome-ignore format: one case on each line
test.each([
  ['each side of an and', 'yes && no', { unchanged: false, 'yes → true': false, 'no → true': true }],
  ['each side of an or', 'yes || no', { unchanged: true, 'yes → false': false, 'no → false': true }],
  ['a test, both ways', "yes ? 'ä' : 'ö'", { unchanged: 'ä', 'yes → true': 'ä', 'yes → false': 'ö' }],
  ['no default value', "(null ?? no) || 'none'", { unchanged: 'none', 'null ?? no → false': 'none' }],
  ['a search', '[1, 2].find((n) => n > 1)', { unchanged: 2, 'n > 1 → true': 1 }],
  ['some for every', '[1, 0]?.every(Boolean)', { unchanged: false, 'every → some': true }],
  ['a condition inside another', '[1, 0].some(Boolean) && yes', { unchanged: true, '[1, 0].some(Boolean) → true': true, 'yes → true': true, 'some → every': false }],
])('drops %s', (_, expression, results) => {
  expect(resultsOf(expression)).toEqual(results);
});

test('leaves the lines alone that are not wanted', () => {
  const { code, mistakes } = instrument('a.ts', 'if (a) b();\nif (c) d();', (line) => line === 2);

  expect(mistakes).toEqual(['a.ts:2:5  c  →  true', 'a.ts:2:5  c  →  false']);
  expect(code.split('\n')[0]).toBe('if (a) b();');
});
