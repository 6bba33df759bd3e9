import { readFileSync } from 'node:fs';
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { commands } from '../../../../handlers/index.ts';
import { sharedOptions } from '../../../../handlers/options/index.ts';
import { vocabulary } from '../../../../handlers/vocabulary/index.ts';
import { checkOptions, parseCommandText } from '../../../../src/commands/parse.ts';
import { makeRegistry } from '../../../../src/commands/registry.ts';
import { makeLexicon } from '../../../../src/commands/resolver/lexicon.ts';
import { hasGaps, lineOf, resolveLine } from '../../../../src/commands/resolver/resolve.ts';
import { splitLine } from '../../../../src/commands/resolver/words.ts';
import { shownCommandName } from '../../../../src/core/commands/command.ts';
import { cardTextAsString } from '../../../../src/core/text/card-text.ts';
import {
  lexicon,
  names,
  registry,
  resolutionOf,
  resolved,
  resolvedAmong,
} from '../../../support/commands/resolve-line.ts';
import { sweepSize } from '../../../support/setup/extent.ts';

/** A model wrote these lines and judged their readings. The vocabulary was fitted to them, so they measure nothing. */
const rows = readFileSync(new URL('../../../fixtures/cases/input/natural-lines.txt', import.meta.url), 'utf8')
  .trim()
  .split('\n');
const lines = rows.map((row) => row.slice(0, row.lastIndexOf(' → ')));

test('natural lines are answered, offered or declined as the table says', () => {
  expect(lines.map((line) => `${line} → ${resolved(line)}`)).toEqual(rows);
});

test('nothing that destroys or acts without a plan is taken at once, and every whole line means the same when it is copied', () => {
  for (const resolution of lines.map(resolutionOf)) {
    if ('limit' in resolution) continue;
    if ('answer' in resolution) expect(['read', 'routine', 'disruptive']).toContain(resolution.answer.command.risk);
    const readings = 'answer' in resolution ? [resolution.answer] : resolution.offers;
    for (const reading of readings.filter((one) => !hasGaps(one))) {
      const parsed = parseCommandText(lineOf(reading), registry, () => undefined, '/pve ');
      expect([parsed.command.name, parsed.options]).toEqual([reading.command.name, reading.options]);
      expect(() => checkOptions(parsed, '/pve '), lineOf(reading)).not.toThrow();
    }
  }
});

test('every command declares its words, and they name only options that it has', () => {
  const declared = Object.keys(vocabulary.commands).filter((name) => !name.startsWith('script '));
  expect(declared.toSorted()).toEqual(lexicon.entries.map(({ command }) => shownCommandName(command)).toSorted());
  for (const { command, cues } of lexicon.entries) {
    const named = cues.flatMap(({ defaults, needs }) => [...needs, ...Object.keys(defaults)]);
    expect(
      named.filter((name) => !(name in command.options)),
      command.name,
    ).toEqual([]);
  }
});

test.each([
  ['failed backups', ['failed']],
  ['offline containers', ['offline']],
  ['stopped containers', []],
  ['offline nodes', ['offline']],
  ['failed tasks', []],
  ['what is not running', []],
  ['which guests are not down', ['not', 'down']],
  ['what is not backed up', ['not']],
])('the answer to “%s” names the filters that its list lacks', (line, filters) => {
  expect(resolutionOf(line)).toMatchObject({ answer: { lackingFilters: filters.map((text) => ({ text })) } });
});

test('with several clusters, a guess keeps the cluster that the line names, and invents none', () => {
  const clusters = ['paris', 'off'];
  const fleet = makeLexicon(makeRegistry(commands, clusters, sharedOptions), vocabulary);
  const listed = { cluster: clusters.map((value) => ({ label: value, value })) };
  const guess = (line: string) => {
    const resolution = resolveLine(splitLine(line), fleet, { ...names, listed });
    if ('limit' in resolution) return [cardTextAsString(resolution.limit)];
    return ('answer' in resolution ? [resolution.answer] : resolution.offers).map(lineOf);
  };
  expect(guess('check quorum in paris')).toEqual(['quorum cluster:paris']);
  expect(guess('bounce wiki on cluster off')).toEqual(['reboot vmid:wiki cluster:off']);
  expect(guess('status off')).toEqual(['cluster status cluster:off']);
  expect(guess('turn off wiki')).toEqual(['shutdown vmid:wiki']);
});

/** The guests 106, 115 and 120 get these names. */
const withGuestsCalled = (...called: readonly string[]) => ({
  ...names,
  guests: names.guests.map((guest) => ({ ...guest, name: called[[106, 115, 120].indexOf(guest.vmid)] ?? guest.name })),
});

const ABOUT_GUESTS = [
  'reboot AAA BBB',
  'shutdown BBB then AAA',
  'bounce CCC, AAA and BBB',
  'stop AAA and BBB',
  'move AAA and BBB to ovh2',
  'give oscar access to AAA and BBB',
  'ssh grant oscar BBB AAA',
  'give AAA 4GB of RAM',
  'take a snapshot of AAA',
  'is AAA running?',
  'cat /etc/hosts on AAA',
  'restart nginx on AAA',
  'replicate AAA to ovh2 every hour',
  'pct set AAA --memory 2048',
  'who has access to AAA',
];

test('a line is read the same when its guests are named like commands and synonyms', () => {
  const nouns = [...registry.commands.keys(), ...registry.shortForms.keys()].flatMap((name) => name.split(' '));
  const synonyms = Object.values(vocabulary.synonyms).flatMap((group) => group.match(/\b[a-z]+\b/g) ?? []);
  // A name that a storage or another guest has too really is ambiguous.
  const taken = [...names.guests.map(({ name }) => name), ...(names.listed.storage ?? []).map(({ value }) => value)];
  const words = [...nouns, ...synonyms].filter((word) => !taken.includes(word));
  const fill = (text: string, called: readonly string[]) =>
    text.replace(/AAA|BBB|CCC/g, (gap) => called['ABC'.indexOf(gap.charAt(0))]!);
  const plain = ['AAA', 'BBB', 'CCC'];
  const expected = new Map(ABOUT_GUESTS.map((line) => [line, resolvedAmong(withGuestsCalled(...plain), line)]));
  for (const [line, readings] of expected)
    expect([...new Set(readings.match(/AAA|BBB|CCC/g))]).toEqual(line.match(/AAA|BBB|CCC/g));
  const threeNames = fc.uniqueArray(fc.constantFrom(...words), { minLength: 3, maxLength: 3 });
  const property = fc.property(fc.constantFrom(...ABOUT_GUESTS), threeNames, (line, called) => {
    fc.pre(called.every((name) => !line.toLowerCase().match(/\w+/g)?.includes(name)));
    expect(resolvedAmong(withGuestsCalled(...called), fill(line, called))).toBe(fill(expected.get(line)!, called));
  });
  fc.assert(property, { numRuns: sweepSize(1000) });
});

test.each([
  ['backup mongodb to pbs', '= backup run vmid:mongodb storage:pbs'],
  ['back up backup to pbs', '= backup run vmid:backup storage:pbs'],
  ['take a snapshot of backup', '= snapshot create vmid:backup snapshot:manual-20270113-1010'],
  ['restore mongodb from backup', '= restore vmid:mongodb'],
  ['delete backup mongodb', 'backup delete vmid:mongodb volume:""'],
  ['bakup list 103', '= backup list vmid:103'],
  ['please reboot reboot', '= reboot vmid:reboot'],
])('beside guests called backup, snapshot and reboot, “%s” keeps its meaning', (line, first) => {
  expect(resolvedAmong(withGuestsCalled('backup', 'snapshot', 'reboot'), line).split(' | ')[0]).toBe(first);
});

test('with no open request, “cancel that” shows the list that says so', () => {
  expect(resolvedAmong({ ...names, listed: { request: [] } }, 'cancel that')).toBe('= approval list');
});
