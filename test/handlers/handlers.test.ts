import { existsSync, readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { commandIndex } from '../../bin/generate/command-index.ts';
import { commands } from '../../handlers/index.ts';
import { sharedOptions } from '../../handlers/options/index.ts';
import { checkOptions, missingOptions, parseCommandText } from '../../src/commands/parse.ts';
import { makeRegistry } from '../../src/commands/registry.ts';
import { shownCommandName } from '../../src/core/commands/command.ts';

const folder = new URL('../../handlers/', import.meta.url);

describe('the menu', () => {
  test('is written from the files: one for each command, named like it', () => {
    expect(readFileSync(new URL('index.ts', folder), 'utf8'), 'run npm run generate').toBe(commandIndex());
    for (const command of commands) {
      const file = new URL(`${shownCommandName(command).replace(' ', '/')}.ts`, folder);
      expect(existsSync(file), `${command.name} is in ${file.pathname}`).toBe(true);
    }
  });

  test('has no name twice', () => {
    const names = commands.flatMap((command) => [...new Set([command.name, shownCommandName(command)])]);
    expect(names).toHaveLength(new Set(names).size);
  });

  test('rescues and starts are routine, what stops a guest is disruptive, what destroys is destructive', () => {
    const risks = Object.fromEntries(commands.map(({ name, risk }) => [name, risk]));
    expect(risks).toMatchObject({
      'ct create': 'disruptive',
      'ct destroy': 'destructive',
      'ct start': 'routine',
      'vm stop': 'disruptive',
      'backup run': 'routine',
      'replication disable': 'routine',
      'replication keep': 'routine',
      'replication run': 'routine',
      'replication remove': 'disruptive',
      'run cancel': 'control',
      'snapshot list': 'read',
      'snapshot create': 'routine',
      'snapshot delete': 'disruptive',
      'snapshot rollback': 'destructive',
      quorum: 'read',
    });
  });

  for (const command of commands) {
    test(`${command.name} fits Discord and its examples can be typed as they are`, () => {
      expect(command.summary.length).toBeLessThanOrEqual(100);
      expect(command.examples.length).toBeGreaterThan(0);
      for (const [name, option] of Object.entries(command.options)) {
        expect(name).toMatch(/^[a-z][a-z0-9-]{0,31}$/);
        expect(option.summary.length).toBeLessThanOrEqual(100);
        for (const choice of option.choices ?? []) expect(option.schema.safeParse(choice).success).toBe(true);
      }
      const registry = makeRegistry(commands, ['off'], sharedOptions);
      for (const example of command.examples) {
        const parsed = parseCommandText(example, registry, () => undefined, '/pve ');
        expect(parsed.command.name).toBe(command.name);
        expect(missingOptions(parsed)).toEqual([]);
        expect(() => checkOptions(parsed, '/pve ')).not.toThrow();
      }
    });
  }
});
