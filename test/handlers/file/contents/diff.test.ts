import { expect, test } from 'vitest';
import { diffTexts, firstLinesForCard } from '../../../../handlers/file/contents/diff.ts';
import { SecretMasker } from '../../../../src/core/text/mask-secrets.ts';

test('a difference: is unified and counted', () => {
  expect(diffTexts('a\nb\nc\n', 'a\nB\nc\nd\n')).toEqual({
    text: '@@ -2,1 +2,1 @@\n-b\n+B\n@@ -4,0 +4,1 @@\n+d',
    added: 2,
    removed: 1,
    more: 0,
  });
});

test('a difference: is bounded in lines and in width, and given up where it is too much', () => {
  const old = Array.from({ length: 300 }, (_, at) => `old ${at}`).join('\n');
  const now = Array.from({ length: 300 }, (_, at) => `new ${at}`).join('\n');
  const found = diffTexts(old, now)!;
  expect([found.text.split('\n').length, found.added, found.more > 500]).toEqual([80, 300, true]);
  expect(diffTexts('x\n', 'y'.repeat(5000))!.text.length).toBeLessThan(700);
  const lines = (word: string) => Array.from({ length: 3000 }, (_, at) => `${word} ${at}`).join('\n');
  expect(diffTexts(lines('a'), lines('b'))).toBeUndefined();
});

test('a difference: of masked texts shows that a secret changed and not what it was', () => {
  const masker = new SecretMasker();
  const found = diffTexts(masker.mask('a=1\npassword=old1\n'), masker.mask('a=1\npassword=new2\n'))!;
  expect(found.text).toBe('@@ -2,1 +2,1 @@\n-password=***secret-1***\n+password=***secret-2***');
  expect(diffTexts(masker.mask('password=old1\n'), masker.mask('password=old1\n'))!.added).toBe(0);
});

test('a difference: a beginning has as many lines as a card bears', () => {
  expect(firstLinesForCard('a\nb\n')).toEqual({ text: 'a\nb', more: 0 });
  expect(firstLinesForCard('x\n'.repeat(100)).more).toBe(60);
});
