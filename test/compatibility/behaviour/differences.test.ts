import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { type Accepted, acceptedDifferences, complaints } from './differences.ts';
import { TODAY } from './recordings.ts';

test('every accepted difference has its line in the changelog', () => {
  const lines = readFileSync(join(TODAY, 'CHANGELOG.md'), 'utf8').split('\n');
  const untold = acceptedDifferences().filter(
    (row) => 'changelog' in row && !lines.some((line) => line.includes(row.changelog)),
  );
  expect(untold).toEqual([]);
});

const row: Accepted = {
  part: 'commands',
  releases: ['fa1f9fab'],
  id: ['*: ct stop 120'],
  what: ['other calls'],
  reason: 'It stopped the wrong guest.',
  changelog: '`ct stop` stops the right guest',
};
const found = { release: 'fa1f9fab', id: 'one host: ct stop 120', what: 'other calls' };

test('a row accepts the difference that it names', () => {
  expect(complaints('commands', [found], [row])).toEqual([]);
});

test.each([{ release: '79ee7c8d' }, { id: 'one host: ct stop 1200' }, { what: 'less approval' }])(
  'a row does not accept one with %o',
  (other) => {
    expect(complaints('commands', [found, { ...found, ...other }], [row])).toEqual([expect.stringMatching(/^since /)]);
  },
);

test('a row is outdated as soon as one of its patterns matches nothing', () => {
  const wider = { ...row, id: [...row.id, '*: ct start 120'] };
  expect(complaints('commands', [found], [wider])).toEqual([expect.stringContaining('"*: ct start 120" matches no')]);
});
