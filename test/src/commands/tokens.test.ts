import fc from 'fast-check';
import { expect, test } from 'vitest';
import { quoteWord } from '../../../src/core/text/quote-word.ts';
import { splitCommandWords } from '../../support/commands/command-words.ts';
import { failureNow } from '../../support/fakes/failures.ts';
import { anyText, soundOrFailed } from './any-text.ts';

test('names, values and bare words are told apart', () => {
  const { bare, named } = splitCommandWords(' ct  create hostname:robotoff\tNODE:ovh1 note:a:b ');
  expect(bare).toEqual(['ct', 'create']);
  expect([...named]).toEqual([
    ['hostname', 'robotoff'],
    ['node', 'ovh1'],
    ['note', 'a:b'],
  ]);
});

test.each([
  ['note:"two words"', 'two words'],
  ["note:'two words'", 'two words'],
  ['note:“two words”', 'two words'],
  ['note:”two words”', 'two words'],
  ['note:„two words“', 'two words'],
  ['note:‘two words’', 'two words'],
  ['note:«two words»', 'two words'],
  ['note:"say \\"no\\" \\\\ twice"', 'say "no" \\ twice'],
  ['note:""', ''],
  ['note:', ''],
  ["note:it's", "it's"],
  ['note:C:\\temp', 'C:\\temp'],
  ["note:'a\\b c'", 'a\\b c'],
  ['note:"line\nline"', 'line\nline'],
])('%s is read as its author meant it', (text, value) => {
  expect([...splitCommandWords(text).named]).toEqual([['note', value]]);
});

test('quotes around a whole word keep it one bare word, colon or not', () => {
  expect(splitCommandWords('help "ct create" "a:b"')).toEqual({
    bare: ['help', 'ct create', 'a:b'],
    named: new Map(),
  });
});

test('a quote that is never closed is refused and shows where it begins', () => {
  const { why, next } = failureNow(() => splitCommandWords('ct create hostname:“robotoff node:ovh1'));
  expect(why).toBe('It begins at “robotoff node:ovh1');
  expect(next).toBe('end it with ”');
});

test('an option given twice is refused, whatever its case', () => {
  expect(failureNow(() => splitCommandWords('ct list node:ovh1 Node:ovh2')).what).toBe('Not run: node: is given twice');
  expect(failureNow(() => splitCommandWords('ct list node:ovh1 node:ovh1')).what).toBe('Not run: node: is given twice');
});

test('4,000 characters are read, one more is not', () => {
  expect(splitCommandWords('x'.repeat(4000)).bare).toHaveLength(1);
  expect(failureNow(() => splitCommandWords('x'.repeat(4001))).why).toContain('4001 characters');
});

test('any value can be quoted so that it is read back the same', () => {
  fc.assert(
    fc.property(fc.array(anyText, { maxLength: 4 }), (values) => {
      const text = values.map((value, n) => `o${n}:${quoteWord(value)}`).join(' ');
      fc.pre(text.length <= 4000);
      const { bare, named } = splitCommandWords(text);
      expect(bare).toEqual([]);
      expect([...named]).toEqual(values.map((value, n) => [`o${n}`, value]));
    }),
    { numRuns: 1000 },
  );
});

test('any text is cut or refused, and nothing of it is lost', () => {
  fc.assert(
    fc.property(anyText, (text) => {
      soundOrFailed(() => {
        const { bare, named } = splitCommandWords(text);
        for (const word of [...bare, ...named.values()]) if (!text.includes('\\')) expect(text).toContain(word);
      });
    }),
    { numRuns: 2000 },
  );
});
