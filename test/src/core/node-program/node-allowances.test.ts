import { expect, test } from 'vitest';
import { isPortablePattern } from '../../../../src/core/node-program/node-allowances.ts';

test('only patterns that Perl reads in the same way are portable', () => {
  const portable = ['[a-z0-9.-]+', '^(?:www|api)\\.\\w{1,9}$', '[*+?]+', '[^/]+'];
  expect(portable.filter((pattern) => !isPortablePattern(pattern))).toEqual([]);
  const others = ['a)|(b', '(?=a)a', '\\p{L}', '[[:alpha:]]', '[^]', 'a{,3}', '\\1', 'é', '[\\s]'];
  expect(others.filter(isPortablePattern)).toEqual([]);
});
