import { existsSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';

/** SECURITY.md: a claim that no test holds is a promise nobody keeps. */
const page = readFileSync(new URL('../../SECURITY.md', import.meta.url), 'utf8');
const claims = [...page.matchAll(/\]\((test\/[^) ]+)(?: "([^"]+)")?\)/g)].map(([, file, sentence]) => ({
  sentence,
  file: file!,
}));

test('each claim of SECURITY.md names a test that is there, by words of its name in the title of the link', () => {
  expect(claims.length).toBeGreaterThan(30);
  const missing = claims.filter(({ sentence, file }) => {
    const url = new URL(`../../${file}`, import.meta.url);
    return !sentence || !existsSync(url) || !readFileSync(url, 'utf8').replaceAll(/\s+/g, ' ').includes(sentence);
  });
  expect(missing).toEqual([]);
  for (const [, file] of page.matchAll(/`(test\/[^`]+\.ts)`/g))
    expect(existsSync(new URL(`../../${file}`, import.meta.url))).toBe(true);
});
