import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { isMap, isSeq, parse, parseDocument, visit } from 'yaml';
import { monitoringOnlyConfig } from '../../../bin/generate/manual.ts';
import { commands } from '../../../handlers/index.ts';
import { sharedOptions } from '../../../handlers/options/index.ts';
import { translateShellHabit } from '../../../handlers/shell-habits.ts';
import { loadCommands } from '../../../src/app.ts';
import { readArguments } from '../../../src/cli/arguments.ts';
import { readPolicyCases } from '../../../src/cli/policy/cases.ts';
import { CLI_VERBS } from '../../../src/cli/verbs.ts';
import { checkOptions, parseCommandText } from '../../../src/commands/parse.ts';
import { makeRegistry } from '../../../src/commands/registry.ts';
import { readConfig } from '../../../src/config/read.ts';
import type { Config } from '../../../src/config/schema.ts';
import { Failed } from '../../../src/core/failure.ts';
import { basculeCalls, codeBlocks, codeLines, isPlaceholder } from './examples.ts';
import { MANUAL, PAGES, read } from './pages.ts';

/** Whatever the manual shows to be copied or typed goes through the code that would read it. */

const folder = mkdtempSync(join(tmpdir(), 'bascule-examples-'));
afterAll(() => rmSync(folder, { recursive: true }));

const { clusters, people, slack } = parse(monitoringOnlyConfig());
const MINIMAL = { slack, discord: { botToken: 'token', guild: '100000000000000001' }, people };
const { urls, token, alerts } = clusters.home;

/** Adds what every config has already, and loads the result as the bot does. No key of the example is moved. */
function loadExample(text: string): Config {
  // Discord's ids are too large for a number.
  const document = parseDocument(text, { intAsBigInt: true });
  if (document.errors[0]) throw document.errors[0];
  const addMissing = (path: readonly string[], settings: object) => {
    for (const [key, value] of Object.entries(settings))
      if (!document.hasIn([...path, key])) document.setIn([...path, key], value);
  };
  for (const name of Object.keys(document.toJS().clusters ?? { home: {} }))
    addMissing(['clusters', name], { urls: [...urls], token, alerts: structuredClone(alerts) });
  addMissing([], MINIMAL);
  visit(document, {
    Scalar(_, node) {
      if (typeof node.value === 'string' && /^[\w./-]+\.(sh|conf)$/.test(node.value))
        node.value = writeNamedFile(node.value);
    },
  });
  const file = join(folder, 'bascule.yaml');
  writeFileSync(file, String(document), { mode: 0o600 });
  return readConfig(file, { DATABASE_URL: 'postgresql://127.0.0.1/bascule' }, 'of the store');
}

/** The loader reads the scripts and templates that a config names. */
function writeNamedFile(name: string): string {
  const path = join(folder, name);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, name.endsWith('.sh') ? '#!/bin/sh\ndf -h\n' : read('adapters/simulator/demo-site.conf'));
  return path;
}

/** A list holds the cases of `bascule policy test`, and `services` changes compose.yaml. All else is a config. */
function readYaml(text: string): Config | undefined {
  const { contents } = parseDocument(text);
  if (isSeq(contents)) readPolicyCases(text, 'cases.yaml');
  else if (isMap(contents) && contents.has('services'))
    expect(Object.keys(parse(text).services)).toEqual(Object.keys(parse(read('compose.yaml')).services));
  else return loadExample(text);
  return undefined;
}

/** Returns why something was refused, as its reader says it. */
function refusalOf(attempt: () => unknown): string | undefined {
  try {
    attempt();
    return undefined;
  } catch (error) {
    return error instanceof Failed ? `${error.failure.what}: ${error.why}` : String(error);
  }
}

const refused = (texts: readonly string[], reader: (text: string) => unknown): readonly string[] =>
  texts.flatMap((text) => {
    const why = refusalOf(() => reader(text));
    return why === undefined ? [] : [`${text} → ${why}`];
  });

const yamlOf = (page: string): readonly string[] =>
  codeBlocks(read(page))
    .filter(({ language }) => /^ya?ml$/.test(language))
    .map(({ text }) => text);

describe('YAML', () => {
  test.each(MANUAL)('every example of %s is loaded', (page) => {
    expect(refused(yamlOf(page), readYaml)).toEqual([]);
  });

  test('the examples are found', () => {
    expect(MANUAL.flatMap(yamlOf).length).toBeGreaterThan(10);
  });

  test.each([
    ['lacks its parent keys', 'house:\n  units: [nginx]', 'unknown key house'],
    ['has a key twice', 'readonly: true\nreadonly: false', 'must be unique'],
    ['names a role that is not there', 'people:\n  nina: { roles: [sre] }', 'there is no role sre'],
    ['is a policy case without its answer', '- { says: a, who: alice, asks: ct stop }', 'case 1, expect'],
  ])('an example fails that %s', (_, text, why) => {
    expect(refusalOf(() => readYaml(text))).toContain(why);
  });
});

// The scripts that the examples declare are commands too. An example that is refused has a test of its own.
const configs = MANUAL.flatMap(yamlOf)
  .filter((text) => /^scripts:/m.test(text) && refusalOf(() => loadExample(text)) === undefined)
  .map(loadExample);
const allCommands = await loadCommands({
  clusters: Object.assign({}, ...configs.map((config) => config.clusters)),
  scripts: Object.assign({}, ...configs.map((config) => config.scripts)),
});
const registry = makeRegistry(allCommands, ['home', 'off', 'lab'], sharedOptions);
const firstWords = new Set(
  [...registry.commands.keys(), ...registry.shortForms.keys()].map((name) => name.split(' ')[0]),
);

/** Slack's lines begin with `/pve`, and Discord's with a slash. Prose also names commands without either. */
function isChatLine(line: string): boolean {
  if (line.startsWith('/pve ')) return true;
  const [first = '', second = ''] = line.split(' ');
  // By itself, `/storage` is a path in Proxmox.
  if (first.startsWith('/')) return second !== '' && firstWords.has(first.slice(1));
  if (!firstWords.has(first) || CLI_VERBS.has(`${first} ${second}`)) return false;
  // Ceph's own tool has the name of our noun.
  if (first === 'ceph') return registry.commands.has(`ceph ${second}`);
  // A shell has `ssh` and `node` too, with a login, an option or a file behind them.
  return /^\w[\w:-]*$/.test(second);
}

/** Prose may name a command with some of its options. A line to type is complete, unless `…` stands for the rest. */
function readChatLine(line: string): void {
  const text = line.replace(/^\/(pve )?/, '').replace(/ +…$/, '');
  if (text.split(' ', 2).some((word, at) => isPlaceholder(word) && (at === 0 || text.startsWith('script ')))) return;
  const parsed = parseCommandText(text, registry, translateShellHabit, '/pve ');
  const isDiscordLine = line.startsWith('/') && Object.keys(parsed.options).length > 0;
  const isWhole = (line.startsWith('/pve ') || isDiscordLine) && !line.endsWith('…');
  const isChecked = (name: string) => {
    const value = parsed.options[name];
    return value === undefined ? isWhole : value !== '' && !isPlaceholder(value);
  };
  const options = Object.fromEntries(Object.entries(parsed.command.options).filter(([name]) => isChecked(name)));
  checkOptions({ ...parsed, command: { ...parsed.command, options } }, '/pve ');
}

/** Pages for developers also quote paths and errors of Proxmox, such as `/storage` and `cluster not ready`. */
function chatLinesOf(page: string): readonly string[] {
  const isForDevelopers = /^(docs\/internals|adapters|src)\/|^CONTRIBUTING/.test(page);
  return codeLines(read(page)).filter((line) => (isForDevelopers ? line.startsWith('/pve ') : isChatLine(line)));
}

describe('chat commands', () => {
  test.each(PAGES)('every line of %s can be typed', (page) => {
    expect(refused(chatLinesOf(page), readChatLine)).toEqual([]);
  });

  test('every example in the help can be typed', () => {
    const examples = commands.flatMap((command) => command.examples.map((example) => `/pve ${example}`));
    expect(refused(examples, readChatLine)).toEqual([]);
  });

  test('the lines are found', () => {
    expect(MANUAL.flatMap(chatLinesOf).length).toBeGreaterThan(100);
  });

  test.each([
    ['/pve ct craete wiki', 'There is no command'],
    ['/ct create wiki colour:red', 'colour'],
    ['ct create wiki cores:many', 'cores'],
    ['/pve ct show', 'vmid is missing'],
  ])('%s fails', (line, why) => {
    expect(refused(codeLines(`Type \`${line}\`.`).filter(isChatLine), readChatLine)).toEqual([
      expect.stringMatching(`→.*${why}`),
    ]);
  });
});

function readShellLine(line: string): void {
  for (const words of basculeCalls(line))
    if (!isPlaceholder(words[0] ?? ''))
      readArguments(words.filter((word, at) => word !== '…' || at < words.length - 1));
}

describe('commands at a terminal', () => {
  test.each(PAGES)('every line of %s can be typed', (page) => {
    expect(refused(codeLines(read(page)), readShellLine)).toEqual([]);
  });

  test('every example in the help can be typed', () => {
    const examples = [...CLI_VERBS.values()].flatMap((verb) => verb.examples);
    expect(refused(examples, readShellLine)).toEqual([]);
  });

  test('the lines are found', () => {
    expect(MANUAL.flatMap((page) => codeLines(read(page)).flatMap(basculeCalls)).length).toBeGreaterThan(40);
  });

  test.each([
    ['sudo bascule docter', 'there is no command'],
    ['bascule setup node --alow | ssh root@pve1 sh', 'there is no option --alow'],
    ['cd /opt && npx --no bascule doctor \\\n  --changes', 'has no option --changes'],
    ['docker run --rm -v bascule:/data bascule start --config', '--config has no value'],
  ])('%s fails', (line, why) => {
    const lines = codeLines(`\`\`\`sh\n${line}\n\`\`\``);
    expect(refused(lines, readShellLine)).toEqual([expect.stringContaining(why)]);
  });
});
