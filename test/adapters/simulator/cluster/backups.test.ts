import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { openingError, readingError, requireAllChunks } from '../../../../adapters/simulator/cluster/backups.ts';
import type { SimulatedVolume } from '../../../../adapters/simulator/cluster/state.ts';

const recording = (name: string) =>
  JSON.parse(
    readFileSync(new URL(`../../../fixtures/recordings/backup-server-4/${name}.json`, import.meta.url), 'utf8'),
  );
const gist = (line = '') => line.replace(/^Error: /, '').replace(/(\w{4}\/)?\w{64}|\(\d{4}\)/g, '…');
const recorded = (name: string) => gist(recording('restore-errors')[name].stderr[0]);

const keyFingerprint = '1e:f5:42:95:32:a4:5d:f8';
const ct = { volid: 'pbs:backup/ct/101/2027-01-03T13:48:55Z', format: 'pbs-ct', keyFingerprint } as SimulatedVolume;
const vm = { volid: 'pbs:backup/vm/105/2027-01-03T13:48:59Z', format: 'pbs-vm' } as SimulatedVolume;

test.each([
  ['chunk missing', { damage: [{ chunk: 'lost' }] }],
  ['chunk flipped', { damage: [{ chunk: 'corrupt' }] }],
  ['index half', { brokenFile: 'index' }],
] as const)('a restore fails as recorded, and a container has the reason only in its log: %s', (name, traits) => {
  const lines: string[] = [];
  expect(() => requireAllChunks({ ...ct, ...traits }, { log: (line) => lines.push(line) })).toThrow(/exit code 255$/);
  expect(lines.map(gist)).toEqual([recorded(`container, ${name}`)]);
  expect(gist(readingError({ ...vm, ...traits }))).toBe(recorded(`VM, ${name}`));
});

test.each([
  ['manifest missing', { unfinished: true }],
  ['manifest flipped', { brokenFile: 'manifest' }],
  ['wrong key', { keyTrouble: 'wrong' }],
  ['missing key', { keyTrouble: 'missing' }],
] as const)('a backup cannot be opened, as recorded: %s', (name, traits) => {
  expect(openingError({ ...ct, ...traits })).toBe(recorded(`container, ${name}`));
});

test.each([
  ['wrong key', openingError({ ...ct, keyTrouble: 'wrong' })],
  ['missing key', openingError({ ...ct, keyTrouble: 'missing' })],
  ['chunk of the catalog missing', readingError({ ...ct, damage: [{ chunk: 'lost' }] })],
])('a list of files fails in the recorded words: %s', (name, error) => {
  expect(gist(error)).toBe(gist(recording('file-restore-errors')[`list, ${name}`].stdout.message));
});
