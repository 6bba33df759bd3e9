import { expect, test } from 'vitest';
import {
  countCommandCharacters,
  createCommandFinder,
  discordCommands,
  splitOffOptions,
} from '../../../adapters/discord/commands.ts';
import { commands } from '../../../handlers/index.ts';
import { sharedOptions } from '../../../handlers/options/index.ts';
import { makeRegistry } from '../../../src/commands/registry.ts';
import type { MenuEntry, MenuOption } from '../../../src/core/chat/chat.ts';
import { menu } from '../../contract/scripted-receiver.ts';
import { failureOf } from '../../support/fakes/failures.ts';
import { discordApiPresent } from '../../support/oracles/discord-api.ts';
import { commandCharacters, commandProblems, commandSchemaProblems } from '../../support/oracles/discord-commands.ts';
import { full } from './command-picker.ts';

const option = (name: string, more: Partial<MenuOption> = {}): MenuOption => ({
  name,
  summary: `The ${name}`,
  required: false,
  completes: false,
  ...more,
});
const entry = (name: string, options: MenuOption[] = [], summary = `What ${name} does`): MenuEntry => ({
  name,
  summary,
  examples: [name],
  private: false,
  risk: 'read',
  options,
});
type Json = Record<string, unknown>;
const asJson = (entries: readonly MenuEntry[]) => discordCommands(entries) as unknown as Json[];

test('a noun is a root command, its verbs are subcommands, a noun alone is a command', async () => {
  const commands = asJson(menu);
  expect(commands.flatMap(commandProblems)).toEqual([]);
  await expect(`${JSON.stringify(commands, null, 2)}\n`).toMatchFileSnapshot(
    '../../fixtures/golden/discord/commands.json',
  );
});

test('every command is shown to every member and exists in servers only', () => {
  for (const command of asJson(menu))
    expect(command).toMatchObject({ default_member_permissions: null, contexts: [0] });
});

test('required options come first, whatever the order in the menu', () => {
  const [made] = discordCommands([entry('ct move', [option('why'), option('to', { required: true })])]);
  expect(commandProblems(made as unknown as Json)).toEqual([]);
  expect(JSON.stringify(made)).toMatch(/"to".*"why"/);
});

test('a short closed list becomes choices, a long one is completed while typing', () => {
  const many = Array.from({ length: 26 }, (_, at) => `v${at}`);
  const [made] = asJson([
    entry('x', [option('few', { choices: ['yes', 'no'], completes: true }), option('many', { choices: many })]),
  ]);
  const [few, more] = made!.options as Json[];
  expect(few).toMatchObject({
    choices: [
      { name: 'yes', value: 'yes' },
      { name: 'no', value: 'no' },
    ],
  });
  expect(few).not.toHaveProperty('autocomplete');
  expect(more).toMatchObject({ autocomplete: true });
  expect(commandProblems(made!)).toEqual([]);
});

test('a noun that is also a command keeps its answer under a verb of its own', () => {
  const both = [entry('cluster'), entry('cluster status'), entry('cluster show')];
  const find = createCommandFinder(both);
  expect(asJson(both).flatMap(commandProblems)).toEqual([]);
  expect(find('cluster', 'status')?.name).toBe('cluster status');
  expect(find('cluster', 'all')?.name).toBe('cluster');
  expect(find('cluster')).toBeUndefined();
});

test('every command of the menu is found again by what Discord calls it', () => {
  const find = createCommandFinder(menu);
  for (const one of discordCommands(menu)) {
    const verbs = (one.options ?? []).filter((part) => part.type === 1);
    const found = verbs.length > 0 ? verbs.map((verb) => find(one.name, verb.name)) : [find(one.name)];
    expect(found.every(Boolean)).toBe(true);
  }
});

test('long and hidden words in a summary are cut and spelled out', () => {
  const [made] = asJson([entry('x', [], `a\u202Eb ${'long '.repeat(40)}`)]);
  expect(commandProblems(made!)).toEqual([]);
  expect(made!.description).toContain('\\u{202E}');
});

test('the weight of a command is counted as Discord counts it', () => {
  for (const command of discordCommands(menu)) {
    expect(countCommandCharacters(command)).toBe(commandCharacters(command as unknown as Json));
    expect(countCommandCharacters(command)).toBeLessThanOrEqual(8000);
  }
});

test.each([
  [['a'], true, ['until', 'gateway6', 'mount']],
  [['a', 'b'], true, ['until', 'address6', 'gateway6', 'mount']],
  [['a'], false, ['until', 'address6', 'gateway6', 'mount']],
  [['a', 'b'], false, ['until', 'protection', 'address6', 'gateway6', 'mount']],
])(
  'with the clusters %j and shortMenu: %s, Discord has room for every option but the last settings of guests and %j of ct create',
  (clusters, shortMenu, expected) => {
    const entries = makeRegistry(commands, clusters, sharedOptions).menu;
    const surplus = entries.flatMap(({ name, options }) =>
      options
        .filter(({ mayLackField }) => !mayLackField)
        .slice(25)
        .map(() => name),
    );
    const advice =
      'Discord takes 25 options, cluster: included, and ct create has used them up. Put the new one into the config or ' +
      'into another option; or leave one more out in adapters/discord/commands.ts, and say so here and in docs/reference/commands.md';
    expect(surplus.length, `${surplus.join(', ')}: ${advice}`).toBeLessThanOrEqual(expected.length);
    const missing = entries.flatMap((one) => {
      const registered = JSON.stringify(discordCommands([one], { shortMenu }));
      const left = one.options.filter(
        ({ name, mayLackField }) => !mayLackField && !registered.includes(`"name":"${name}","description"`),
      );
      return left.map(({ name }) => `${one.name} ${name}`);
    });
    expect(missing).toEqual(expected.map((name) => `ct create ${name}`));
  },
);

test.each(['set', 'vm create'])('%s takes every setting, and keeps the fields of its other options', (command) => {
  const entry = makeRegistry(commands, ['a', 'b'], sharedOptions).menu.find(({ name }) => name === command)!;
  const registered = JSON.stringify(discordCommands([entry]));
  const without = entry.options.filter(({ name }) => !registered.includes(`"name":"${name}","description"`));
  const options = Object.fromEntries(without.map(({ name }) => [name, '1']));
  const typed = ['web', ...without.map(({ name }) => `${name}:1`)].join(' ');
  expect(splitOffOptions(entry, { vmid: typed })).toEqual({ vmid: 'web', hotplug: '1', ...options });
  expect(registered).toContain('and more may follow');
  expect(registered).toContain(command === 'set' ? '"name":"onboot"' : '"name":"member"');
});

test('an option without a field is named at the first one, and can be typed into any', () => {
  const create = makeRegistry(commands, ['a', 'b'], sharedOptions).menu.find(({ name }) => name === 'ct create')!;
  expect(JSON.stringify(discordCommands([create]))).toContain('protection:… and more may follow');
  const reason = 'it needs a mount: photos';
  expect(splitOffOptions(create, { reason, hostname: 'web mount:photos', node: 'ovh1 gateway6:fe80::1' })).toEqual({
    reason,
    hostname: 'web',
    mount: 'photos',
    node: 'ovh1',
    gateway6: 'fe80::1',
  });
});

test.each(['github', 'for', 'until', 'mount', 'gateway6', 'address6', 'protection', 'expires'])(
  '%s: may follow the name of a new container',
  (name) => {
    const create = makeRegistry(commands, ['a', 'b'], sharedOptions).menu.find(({ name }) => name === 'ct create')!;
    expect(splitOffOptions(create, { hostname: `web ${name}:x` })).toEqual({ hostname: 'web', [name]: 'x' });
  },
);

test('a former name stays text where the option is given by its own', () => {
  const notes = entry('snapshot create', [option('notes', { formerly: 'description' })]);
  expect(splitOffOptions(notes, { notes: 'see description:2' })).toEqual({ notes: 'see description:2' });
});

test('only the long menu has fields for former names', () => {
  const whole = makeRegistry(commands, ['a'], sharedOptions).menu;
  const count = (shortMenu: boolean) =>
    JSON.stringify(discordCommands(whole, { shortMenu })).split('"Same as ').length - 1;
  expect(count(true)).toBe(0);
  expect(count(false)).toBeGreaterThanOrEqual(8);
});

test('everything the bot can do fits into what Discord can hold', () => {
  const all = asJson(makeRegistry(commands, ['a', 'b'], sharedOptions).menu);
  expect(all.flatMap(commandProblems)).toEqual([]);
  for (const one of all) expect(commandCharacters(one)).toBeLessThanOrEqual(8000);
});

test.skipIf(!discordApiPresent)('Discord’s own description of its API takes every command', () => {
  const whole = makeRegistry(commands, ['a', 'b'], sharedOptions).menu;
  const short = discordCommands(whole, { shortMenu: true }) as unknown as Json[];
  expect([...asJson(whole), ...short, ...asJson(menu)].flatMap(commandSchemaProblems)).toEqual([]);
});

test.each([
  [
    'a noun with more than 8,000 characters',
    Array.from({ length: 25 }, (_, at) =>
      entry(
        `ct v${at}`,
        Array.from({ length: 5 }, (_, o) => option(`o${o}`, { summary: 'y'.repeat(100) })),
        'z'.repeat(100),
      ),
    ),
  ],
  ['a noun with more than 25 verbs', Array.from({ length: 26 }, (_, at) => entry(`ct v${at}`))],
  [
    'more than 25 options',
    [
      entry(
        'x',
        Array.from({ length: 26 }, (_, at) => option(`o${at}`)),
      ),
    ],
  ],
  ['a name in capitals', [entry('CT list')]],
  ['a name with a dot', [entry('ct.list')]],
  ['an option with a blank', [entry('x', [option('a b')])]],
  ['more than 100 nouns', Array.from({ length: 101 }, (_, at) => entry(`n${at}`))],
])('%s is an error before Discord sees it', async (_, entries) => {
  const failed = await failureOf(Promise.resolve().then(() => discordCommands(entries)));
  expect(failed).toMatchObject({ kind: 'internal', what: 'Slash commands do not fit on Discord' });
});

test.each([
  ['/ct create', 'cores', { type: 4, min_value: 1, max_value: 512 }],
  ['/ct create', 'vmid', { type: 4, min_value: 100, max_value: 999_999_999 }],
  ['/proxy add', 'port', { type: 4, min_value: 1, max_value: 65_535 }],
  ['/service log', 'back', { type: 4, min_value: 0 }],
  ['/audit show', 'page', { type: 4, min_value: 1 }],
  ['/ssh grant', 'member', { type: 6 }],
  ['/file restore', 'overwrite', { type: 3, choices: [{ value: 'yes' }, { value: 'no' }] }],
  ['/start', 'vmid', { type: 3, autocomplete: true }],
  ['/ct create', 'memory', { type: 3 }],
  ['/ct create', 'vlan', { type: 3 }],
])('%s takes %s in the narrowest type that has all of its spellings', (command, option, expected) => {
  expect(full.get(command)?.find(({ name }) => name === option)).toMatchObject(expected);
});
