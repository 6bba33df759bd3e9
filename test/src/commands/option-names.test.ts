import { expect, test, vi } from 'vitest';
import { discordCommands } from '../../../adapters/discord/commands.ts';
import { alertSnooze } from '../../../handlers/alert/snooze.ts';
import { commands } from '../../../handlers/index.ts';
import { sharedOptions } from '../../../handlers/options/index.ts';
import { readPeriod } from '../../../handlers/options/period.ts';
import { missingOptions, parseCommandText, parseStructuredCommand } from '../../../src/commands/parse.ts';
import { makeRegistry } from '../../../src/commands/registry.ts';

const registry = makeRegistry(commands, ['off'], sharedOptions);
const parse = (line: string) => parseCommandText(line, registry, () => undefined, '/pve ');

test.each([
  ['ssh grant', 'expires', 'for'],
  ['ssh extend', 'expires', 'for'],
  ['ct create', 'expires', 'for'],
  ['rules except', 'expires', 'for'],
  ['restore', 'replace', 'overwrite'],
  ['disk add', 'size', 'disk'],
  ['snapshot create', 'description', 'notes'],
  ['file undo', 'run', 'id'],
])('%s still takes %s: for %s:, typed, stored and on Discord', (command, former, name) => {
  expect(parse(`${command} ${former}:1`).options).toEqual({ [name]: '1' });
  expect(parseStructuredCommand(command, { [former]: '1' }, registry, '').options).toEqual({ [name]: '1' });
  expect(() => parseStructuredCommand(command, { [former]: '1', [name]: '2' }, registry, '')).toThrow(/twice/);
  const registered = discordCommands(registry.menu.filter((entry) => entry.name === command));
  expect(JSON.stringify(registered)).toContain(`"name":"${former}"`);
});

test('every command with for: also takes until:', () => {
  expect(commands.filter(({ options }) => 'for' in options && !('until' in options))).toEqual([]);
});

test('a form asks for a duration that is needed, unless the end is given', () => {
  expect(missingOptions(parse('ceph noout'))).toEqual(['for']);
  expect(missingOptions(parse('ceph noout until:18:00'))).toEqual([]);
});

test('a list of tags does not swallow an option without its colon', () => {
  expect(() => parse('set wiki tags:a onboot no')).toThrow(/onboot/);
});

const WEDNESDAY = { clock: { now: () => Date.parse('2027-01-13T16:22:17Z') }, zone: 'Europe/Paris' };

test.each([
  ['22:00', '20270113T210000Z'],
  ['monday', '20270118T225900Z'],
  ['monday morning', '20270118T070000Z'],
  ['2027-07-01', '20270701T215900Z'],
])('until:%s ends at %s', (until, stamp) => {
  expect(readPeriod({ until }, WEDNESDAY, 'Not done')?.until).toBe(stamp);
});

test('an end is refused beyond the limit of its command, and once the approved one has passed', () => {
  expect(() => readPeriod({ until: 'monday' }, { ...WEDNESDAY, longest: 86_400 }, 'Not done')).toThrow(/over 1 d/);
  const late = { ...WEDNESDAY, approvedEnd: '20270113T160000Z' };
  expect(() => readPeriod({ until: '17:00' }, late, 'Not done')).toThrow(/in the past/);
});

test('a snooze ends exactly at until:', async () => {
  const snooze = vi.fn(async () => []);
  const options = { id: 'k3f9w', for: undefined, until: '22:00', reason: undefined };
  await alertSnooze.actOnAlerts(options, { ...WEDNESDAY, writer: { snooze } } as never);
  expect(snooze).toHaveBeenCalledWith(Date.parse('2027-01-13T21:00Z'), '');
});
