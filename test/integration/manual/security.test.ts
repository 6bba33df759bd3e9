import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { read, root } from './pages.ts';
import { SECURITY_CLAIMS } from './security-claims.ts';

/** SECURITY.md: a claim that no test holds is a promise nobody keeps. */
const page = read('SECURITY.md');

test('each listed claim stands in SECURITY.md, or in its details about node actions', () => {
  const details = read('docs/reference/rights.md').split('<!-- /actions -->')[1];
  expect(SECURITY_CLAIMS.filter(({ claim }) => !`${page}${details}`.includes(claim))).toEqual([]);
});

test('each listed claim names a test that is there', () => {
  const missing = SECURITY_CLAIMS.filter(
    ({ file, test: name }) => !existsSync(join(root, file)) || !read(file).replaceAll(/\s+/g, ' ').includes(name),
  );
  expect(missing).toEqual([]);
});

test('the section on each attacker has claims with a test', () => {
  const sections = page.split(/^## /m).filter((section) => /^(Somebody|An admin) /.test(section));
  expect(sections.length).toBeGreaterThan(5);
  const untested = sections.filter((section) => !SECURITY_CLAIMS.some(({ claim }) => section.includes(claim)));
  expect(untested.map((section) => section.split('\n', 1)[0])).toEqual([]);
});

test('SECURITY.md links to no test, because the package has none', () => {
  expect(page).not.toContain('](test/');
});
