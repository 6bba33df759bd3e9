import { describe, expect, test } from 'vitest';
import { commands } from '../../../handlers/index.ts';
import { sharedOptions } from '../../../handlers/options/index.ts';
import { translateShellHabit } from '../../../handlers/shell-habits.ts';
import { formFields, labelOfOption } from '../../../src/commands/form-fields.ts';
import { parseCommandText } from '../../../src/commands/parse.ts';
import { makeRegistry } from '../../../src/commands/registry.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';
import { submitted } from '../chat/forms/submit-form.ts';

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

test('a form shows a few fields and what was typed, and the others on demand, without touching the first', async () => {
  const world = await openTestWorld();
  const { oscar } = world;
  const typed = world.slack.user('U000OSCAR').says('/pve ct create cores:3');
  const view = await typed.view();
  const current = () => typed.views[0]!;
  const blocksOf = () => current().body.blocks as readonly { readonly label?: { readonly text: string } }[];
  const first = blocksOf().filter(({ label }) => label);
  expect(first.map(({ label }) => label?.text)).toEqual(['Name', 'Node', 'Template', 'Disk size', 'Cores', 'Memory']);
  world.slack.user('U000OSCAR').clicks(view, 'more-fields');
  await world.slack.waitFor(() => world.slack.visibleText(current()).includes('Allow Docker'), 'the other fields');
  expect(blocksOf().slice(0, first.length)).toEqual(first);
  expect(world.slack.visibleText(current())).not.toContain('more options');
  expect(await submitted(world, view, { hostname: 'notes', tags: 'web' })).toEqual({});
  await oscar.seesRequest('notes');
  expect((await world.request()).options).toEqual({ hostname: 'notes', cores: '3', tags: 'web' });
});
