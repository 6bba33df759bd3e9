import { expect, test } from 'vitest';
import { PLAIN_CONFIG, saidOf } from './sample-configs.ts';

test.each([
  ['with a BOM', `\ufeff${PLAIN_CONFIG}`],
  ['with CRLF', PLAIN_CONFIG.replaceAll('\n', '\r\n')],
  ['with carriage returns alone', PLAIN_CONFIG.replaceAll('\n', '\r')],
  ['with blanks at the ends of lines', PLAIN_CONFIG.replaceAll('\n', '  \n')],
  ['with blanks that do not break', PLAIN_CONFIG.replaceAll(': ', ':\u00a0')],
])('a file saved %s is read as the clean one', (_, saved) => {
  expect(saidOf(saved)).toBe(saidOf(PLAIN_CONFIG));
  expect(saidOf(saved)).toContain('name: Zoë');
});

test.each([`\ufeff${PLAIN_CONFIG}`, 'clusters: {}'])('a file saved as UTF-16 is refused with the cause', (text) => {
  expect(saidOf(Buffer.from(text, 'utf16le'))).toContain('save it as UTF-8');
});

test.each([
  ['is larger than the limit of 1 MiB', `${PLAIN_CONFIG}${'# filler\n'.repeat(120_000)}`],
  ['nested deeper than the limit of 100 levels', `people: ${'['.repeat(100_000)}`],
  ['nested deeper than the limit of 100 levels', `people:\n${'- '.repeat(5000)}x`],
  ['nested deeper than the limit of 100 levels', 'people: &all { alice: *all }'],
  ['more than the limit of 300,000 words and signs', `people: [${'1,'.repeat(110_000)}]`],
])('a config that is far too big is refused: %s', (limit, text) => {
  expect(saidOf(text)).toContain(limit);
});
