import { createHash } from 'node:crypto';
import { expect, test } from 'vitest';
import { readDefaults } from '../../../src/config/load-site-files.ts';
import { parseSite, siteProblems } from './sample-configs.ts';

test('scripts are found beside the file, and read once with their SHA-256', () => {
  const config = parseSite('    house: {scripts: {docker: docker.sh}}');
  const script = readDefaults(config).get('home')?.scripts['docker'];
  expect(script?.text).toBe('#!/bin/sh\napt-get install -y docker.io\n');
  expect(script?.sha256).toBe(createHash('sha256').update(script!.text).digest('hex'));
});
test.each<readonly [string, readonly string[], readonly string[]]>([
  [
    'a script that is not there',
    ['    house: {scripts: {docker: no.sh}}'],
    ['clusters.home.house.scripts.docker: no.sh does not exist'],
  ],
  [
    'a script that is too large',
    ['    house: {scripts: {docker: large.sh}}'],
    ['clusters.home.house.scripts.docker: large.sh has 131073 bytes; a script may have 65000'],
  ],
  [
    'a script that is not UTF-8',
    ['    house: {scripts: {docker: latin.sh}}'],
    ['clusters.home.house.scripts.docker: latin.sh is not UTF-8: save it as UTF-8, not as "ANSI" or "Unicode"'],
  ],
  [
    'a script with a NUL',
    ['    house: {scripts: {docker: nul.sh}}'],
    ['clusters.home.house.scripts.docker: nul.sh is not UTF-8: save it as UTF-8, not as "ANSI" or "Unicode"'],
  ],
  [
    'an empty script',
    ['    house: {scripts: {docker: none.sh}}'],
    ['clusters.home.house.scripts.docker: none.sh is empty'],
  ],
  [
    'a script that is a folder',
    ['    house: {scripts: {docker: .}}'],
    ['clusters.home.house.scripts.docker: FOLDER is not a file'],
  ],
])('%s is refused', (_what, lines, says) => {
  expect(siteProblems(...lines)).toEqual(says);
});
