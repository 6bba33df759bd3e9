import { expect, test } from 'vitest';
import { splitPolicies } from '../../policies/split.ts';

// biome-ignore format: this is a table
test.each([
  ['', []],
  [' // only; a comment\n\n', []],
  ['a;b;', [[1, 'a;'], [1, 'b;']]],
  ['// one\n\n// two\n  a\n// within;\n;\nb', [[4, 'a\n// within;\n;'], [7, 'b']]],
  ['a "x;//" ;\n"\\";" ;', [[1, 'a "x;//" ;'], [2, '"\\";" ;']]],
  ['"\\\\"; "\\\n;";', [[1, '"\\\\";'], [1, '"\\\n;";']]],
  ['1 / 2; "open; b', [[1, '1 / 2;'], [1, '"open;'], [1, 'b']]],
])('the file %j has the policies %j', (source, policies) => {
  expect(splitPolicies('f', source).map(({ line, text }) => [line, text])).toEqual(policies);
});

test('a file with CR line ends keeps the rules after its comment', () => {
  const rule = 'forbid (principal, action, resource);';
  expect(splitPolicies('site.cedar', `// Ours\r${rule}\r`)).toEqual([{ file: 'site.cedar', line: 2, text: rule }]);
});
