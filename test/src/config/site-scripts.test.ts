import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { countCommandCharacters, discordCommands } from '../../../adapters/discord/commands.ts';
import { commands } from '../../../handlers/index.ts';
import { loadCommands } from '../../../src/app.ts';
import { commandRegistryFor } from '../../../src/cli/setup/registry.ts';
import { formFields } from '../../../src/commands/form-fields.ts';
import { parseConfig, parseConfigWithRemarks } from '../../../src/config/read.ts';
import { readSiteScripts } from '../../../src/config/site-scripts.ts';
import { commandProblems } from '../../support/oracles/discord-commands.ts';

const folder = mkdtempSync(join(tmpdir(), 'bascule-scripts-'));
afterAll(() => rmSync(folder, { recursive: true }));
writeFileSync(join(folder, 'a.sh'), '#!/bin/sh\necho hi\n');
writeFileSync(join(folder, 'windows.sh'), '\uFEFF#!/bin/sh\r\necho hi\r\n');
writeFileSync(join(folder, 'blank.sh'), '#! /bin/sh\necho hi\n');
writeFileSync(join(folder, 'no-path.sh'), '#!sh\necho hi\n');
writeFileSync(join(folder, 'bare.sh'), 'echo hi\n');

const CLUSTER = "{ urls: ['https://192.0.2.1:8006'], token: x }";
const DISCORD = "discord: { botToken: x, guild: '123456789012345678' }";
const parse = (...lines: string[]) => parseConfig(lines.join('\n'), join(folder, 'bascule.yaml'), {});
const withScript = (settings: string, name = 'tidy') =>
  parse(`clusters: { a: ${CLUSTER} }`, 'scripts:', `  ${name}: { summary: Tidy up, ${settings} }`);
const withOption = (option: string) => `file: a.sh, guests: [103], options: { ${option} }`;

test('without scripts the bot has only its own commands', async () => {
  expect(await loadCommands(parse(`clusters: { a: ${CLUSTER} }`))).toBe(commands);
});

test('a script is disruptive and its output private, unless the site says otherwise', () => {
  expect(readSiteScripts(withScript('file: a.sh, guests: all'))).toMatchObject([
    { name: 'tidy', risk: 'disruptive', output: 'private', timeout: 300, clusters: ['a'] },
  ]);
});

test('a script that Windows has saved is the same script, with the same hash', () => {
  const [fromWindows] = readSiteScripts(withScript('file: windows.sh, guests: all'));
  expect(fromWindows).toEqual(readSiteScripts(withScript('file: a.sh, guests: all'))[0]);
});

test('a blank after #! is removed, since the node would refuse the script after its approval', () => {
  expect(readSiteScripts(withScript('file: blank.sh, guests: all'))[0]?.text).toBe('#!/bin/sh\necho hi\n');
});

test.each([
  ['file: no-path.sh, guests: all', 'must begin with a line such as #!/bin/sh'],
  ['file: a.sh', 'with guests or with nodes'],
  ['file: a.sh, guests: [103], nodes: all', 'not both'],
  ['file: a.sh, guests: [wiki]', 'must be the number of a guest'],
  ['file: gone.sh, guests: all', 'gone.sh'],
  ['file: bare.sh, guests: all', 'must begin with a line such as #!/bin/sh'],
  ['file: a.sh, guests: all, risk: read', 'must be one of routine, disruptive, destructive'],
  ['file: a.sh, guests: all, timeout: 2h', 'between 2s and'],
  ['file: a.sh, guests: all, alerts: [disk-ful]', 'did you mean disk-full?'],
  ['file: a.sh, guests: all, clusters: [b]', 'there is no cluster b'],
  ['file: a.sh, guests: all, timeuot: 1min', 'did you mean timeout?'],
  [withOption('days: {}'), 'with one of choices, max and pattern'],
  [withOption('days: { min: 9, max: 3 }'), 'greater than max'],
  [withOption('days: { max: 3, default: 4 }'), 'default: it is not a whole number from 0 to 3'],
  [withOption('reason: { max: 3 }'), 'has an option reason itself'],
  [withOption('constructor: { max: 3 }'), 'cannot be the name of an option'],
  [withOption('how: { choices: [all, --force] }'), 'begin with a letter or digit'],
  [withOption('how: { choices: [all, ALL] }'), 'twice'],
  [withOption("site: { pattern: '[a-z' }"), 'must be a regular expression'],
  [withOption("site: { pattern: 'a)|(.*' }"), 'must be a regular expression'],
  [withOption("site: { pattern: '(?=a).*' }"), 'must be a regular expression'],
])('%s is refused with file and line', (settings, why) => {
  expect(() => withScript(settings)).toThrow(/bascule\.yaml:3:\d+: /);
  expect(() => withScript(settings)).toThrow(why);
});

test.each(['list', 'output', 'Tidy_up'])('no script can be called %s', (name) => {
  expect(() => withScript('file: a.sh, guests: all', name)).toThrow(/bascule\.yaml:3:3: scripts\./);
});

test('with several clusters a script must name its own, since a number is another guest in each', () => {
  const scripts = 'scripts: { tidy: { summary: Tidy up, file: a.sh, guests: [103] } }';
  expect(() => parse(`clusters: { a: ${CLUSTER}, b: ${CLUSTER} }`, scripts)).toThrow('clusters: [a]');
});

test('a form calls an option what the site calls it', async () => {
  const config = withScript(withOption("name: { summary: Which database, pattern: '[a-z]+' }"), 'create');
  const { menu } = commandRegistryFor(config, await loadCommands(config));
  const fields = formFields(menu.find(({ name }) => name === 'script create')!, ['vmid'], {});
  expect(fields.map(({ label }) => label)).toEqual(['Which database', 'Guest', 'When', 'Reason']);
});

test.each([
  ['short', 'summary: Tidy up', 23, 'only 23 scripts'],
  [
    'wordy',
    `summary: ${'x'.repeat(100)}, options: { how: { choices: [${'a'.repeat(60)}, b], default: b } }`,
    19,
    'no more text',
  ],
])('Discord takes as many %s scripts as the config does', async (_, settings, most, why) => {
  const withSome = (count: number) =>
    parse(
      DISCORD,
      `clusters: { a: ${CLUSTER}, b: ${CLUSTER} }`,
      'scripts:',
      ...Array.from({ length: count }, (_, n) => `  s${n}: { file: a.sh, guests: [103], clusters: [a], ${settings} }`),
    );
  const config = withSome(most);
  const registered = discordCommands(commandRegistryFor(config, await loadCommands(config)).menu);
  const root = registered.find(({ name }) => name === 'script');
  expect(root?.options).toHaveLength(most + 2);
  expect(commandProblems(root as never)).toEqual([]);
  expect(() => withSome(most + 1)).toThrow(why);
});

test('a literal secret in a script gets a remark with its line, and without its value', () => {
  writeFileSync(join(folder, 'secret.sh'), '#!/bin/sh\nTOKEN=$(cat /root/token)\nPGPASSWORD=hunter2 psql\n');
  const cluster =
    "{ urls: ['https://192.0.2.1:8006'], token: a@pve!b=c, house: { scripts: { base: secret.sh, plain: a.sh } } }";
  const text = `clusters: { a: ${cluster} }\nscripts: { tidy: { summary: Tidy up, file: secret.sh, guests: all } }`;
  const { remarks } = parseConfigWithRemarks(text, join(folder, 'bascule.yaml'), {});
  expect(remarks).toEqual([
    expect.stringMatching(/scripts.tidy.file: .* a secret in line 3\./),
    expect.stringMatching(/house.scripts.base: .* a secret in line 3\./),
  ]);
  expect(remarks.join()).not.toContain('hunter2');
});

test.each(['guests: all', 'guests: [103]', 'nodes: all', 'nodes: [ovh1]'])(
  'with %s, the bot adds no more to Discord’s menu than released configs leave free',
  async (targets) => {
    const names = ['a', 'b', 'c'].map((letter) => letter.repeat(32));
    const scripts = names.map((name) => `  ${name}: { summary: x, file: a.sh, clusters: [a], ${targets} }`);
    const config = parse(DISCORD, `clusters: { a: ${CLUSTER}, b: ${CLUSTER} }`, 'scripts:', ...scripts);
    const { menu } = commandRegistryFor(config, await loadCommands(config));
    const root = discordCommands(menu).find(({ name }) => name === 'script')!;
    const each = countCommandCharacters(root.options!.find(({ name }) => name === names[0])!);
    expect(each - 33).toBeLessThanOrEqual(130);
    expect(countCommandCharacters(root) - 3 * each).toBeLessThanOrEqual(400);
  },
);
