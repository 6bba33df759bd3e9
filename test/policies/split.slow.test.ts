import fc from 'fast-check';
import { expect, test } from 'vitest';
import { splitPolicies } from '../../policies/split.ts';

test('a file is cut into its policies at semicolons, but not those in texts and comments', () => {
  const file = '// a; b "\n@id("x;\\"//;") permit (a); // tail; "\r\n\r\n  @id("y")\nforbid (b)\n// inner;\n; // end';
  expect(splitPolicies('f', file)).toEqual([
    { file: 'f', line: 2, text: '@id("x;\\"//;") permit (a);' },
    { file: 'f', line: 4, text: '@id("y")\nforbid (b)\n// inner;\n;' },
  ]);
  expect(splitPolicies('f', '\uFEFF // nothing here;\n')).toEqual([]);
});

test('a file is cut into its policies without losing or moving a character, whatever the file holds', () => {
  const scrap = fc.constantFrom('"', '\\', '/', '//', ';', '\n', 'permit', ' ', 'ö', '@id("a")');
  fc.assert(
    fc.property(fc.array(scrap, { maxLength: 40 }), (scraps) => {
      const file = scraps.join('');
      let from = 0;
      for (const { line, text } of splitPolicies('f', file)) {
        // A comment before it may hold the same characters, so look from its own line on.
        const start =
          file
            .split('\n')
            .slice(0, line - 1)
            .join('\n').length + (line > 1 ? 1 : 0);
        const at = file.indexOf(text, Math.max(from, start));
        expect(at).toBeGreaterThanOrEqual(from);
        const between = file.slice(from, at);
        expect(between.replaceAll(/\/\/[^\n]*/g, '').trim()).toBe('');
        expect(line).toBe(file.slice(0, at).split('\n').length);
        from = at + text.length;
      }
      expect(
        file
          .slice(from)
          .replaceAll(/\/\/[^\n]*/g, '')
          .trim(),
      ).toBe('');
    }),
  );
});
