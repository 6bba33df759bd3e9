import { expect, test } from 'vitest';
import { CLI_VERBS } from '../../../src/cli/verbs.ts';
import { typed } from './command-line.ts';

test('help is of everything, of one verb, or of all that begin with a word, wherever it is asked for', () => {
  const all = typed();
  for (const line of [['help'], ['--help'], ['-h'], ['--config', 'x']]) expect(typed(...line)).toBe(all);
  for (const [name, { says }] of CLI_VERBS) {
    expect(all).toContain(`bascule ${name}`);
    expect(all).toContain(says);
  }
  const pve = typed('setup', 'pve', '--help');
  expect(pve).toMatch(/^bascule setup pve \[options\]\n/);
  expect(pve).toContain('--for COMMAND');
  expect(typed('init', '--help')).toContain('--pve-token-file');
  expect(typed('help', 'setup', 'pve')).toBe(pve);
  expect(typed('setup', 'pve', '--vmids', '1', '-h')).toBe(pve);
  expect(typed('help', 'doctor')).toBe(typed('doctor', '--help'));
  expect(typed('setup', '--help')).toMatch(/bascule setup slack.*bascule setup node/s);
});

test('the version is shown however it is asked for', () => {
  for (const line of [['--version'], ['-v'], ['version']]) expect(typed(...line)).toMatch(/^bascule \d+\.\d+\.\d+/);
});

test('help begins with what a newcomer types, and ends with the step that only bin/upgrade calls', () => {
  const verbs = String(typed()).match(/(?<=^ {2}bascule )\w+/gm) ?? [];
  expect([...verbs.slice(0, 3), verbs.at(-1)]).toEqual(['init', 'demo', 'doctor', 'upgrade']);
});
