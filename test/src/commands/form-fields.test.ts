import { describe, expect, test } from 'vitest';
import { commands } from '../../../handlers/index.ts';
import { sharedOptions } from '../../../handlers/options/index.ts';
import { translateShellHabit } from '../../../handlers/shell-habits.ts';
import { formFields, labelOfOption } from '../../../src/commands/form-fields.ts';
import { parseCommandText } from '../../../src/commands/parse.ts';
import { makeRegistry } from '../../../src/commands/registry.ts';

const registry = makeRegistry(commands, ['off'], sharedOptions);
const parse = (line: string) => parseCommandText(line, registry, translateShellHabit, '/pve ');

describe('the form of a command', () => {
  test('begins with at most six fields, whose labels fit Discord and differ', () => {
    for (const entry of registry.menu) {
      const fields = formFields(entry, parse(entry.examples[0]!).command.positional ?? [], {});
      expect(fields.filter(({ isFolded }) => !isFolded).length, entry.name).toBeLessThanOrEqual(6);
      expect(new Set(fields.map(({ label }) => label)).size, entry.name).toBe(fields.length);
      for (const { label } of fields) expect(label).toMatch(/^\p{Lu}.{1,44}$/u);
    }
  });

  test.each([
    ['mtu', 'Largest packet; default: that of the bridge', 'Largest packet'],
    ['on-boot', 'yes: it starts with its node', 'On boot'],
    ['pool', 'Which of the pools of this cluster it is put into once it exists', 'Pool'],
  ])('calls an option %s that has no label by its summary or name', (name, summary, label) => {
    expect(labelOfOption('ct create', { name, summary })).toBe(label);
  });
});
