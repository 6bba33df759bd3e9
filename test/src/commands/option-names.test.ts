import { expect, test } from 'vitest';
import { discordCommands } from '../../../adapters/discord/commands.ts';
import { commands } from '../../../handlers/index.ts';
import { sharedOptions } from '../../../handlers/options/index.ts';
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
