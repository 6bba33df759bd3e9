import { describe, expect, test } from 'vitest';
import { LOOK_ALIKES } from '../../handlers/help/topics/command-groups.ts';
import { GOALS } from '../../handlers/help/topics/goals.ts';
import { TOPICS } from '../../handlers/help/topics/words.ts';
import { commands } from '../../handlers/index.ts';
import { sharedOptions } from '../../handlers/options/index.ts';
import { translateShellHabit } from '../../handlers/shell-habits.ts';
import { checkOptions, parseCommandText } from '../../src/commands/parse.ts';
import { makeRegistry } from '../../src/commands/registry.ts';
import type { Incident } from '../../src/core/alerts/incident.ts';
import type { MenuEntry } from '../../src/core/chat/chat.ts';
import { cardTextAsString } from '../../src/core/text/card-text.ts';
import { answerOf, noAlerts } from '../support/commands/call-command.ts';
import { fourNodes } from '../support/commands/fake-cluster-reader.ts';
import { failureOf } from '../support/fakes/failures.ts';

const registry = makeRegistry(commands, ['off'], sharedOptions);
const parse = (line: string) => parseCommandText(line, registry, translateShellHabit, '/pve ');
const help = (command?: string, menu: readonly MenuEntry[] = registry.menu) =>
  answerOf('help', command === undefined ? {} : { command }, fourNodes(), { menu });
const found = async (word: string) => (await help(word)).facts?.map(({ label }) => label);
const onlyReads = registry.menu.filter(({ risk }) => risk === 'read');

describe('help', () => {
  test('names what is broken and the five jobs first, also for somebody who may do everything', async () => {
    const { facts = [], lines } = await help();
    expect(lines).toEqual(['No open alerts.']);
    expect(
      facts.slice(0, 6).map(({ value }) => parse(cardTextAsString(value).replace('/pve ', '')).command.name),
    ).toEqual(['alert list', 'ct create', 'ssh grant', 'replication add', 'quorum', 'file restore']);
  });

  test('counts the open alerts and names the worst three, but only for somebody who may list them', async () => {
    const open = (['notice', 'warning', 'critical', 'error'] as const).map(
      (severity) =>
        ({ id: severity, severity, cluster: 'off', state: 'open', openedAt: 0, news: [] }) as unknown as Incident,
    );
    const alerts = { ...noAlerts, list: async () => open };
    const linesFor = async (menu: readonly MenuEntry[]) =>
      (await answerOf('help', {}, fourNodes(), { menu, alerts })).lines?.map(cardTextAsString);
    expect(await linesFor(registry.menu)).toEqual(['4 open alerts, the worst:', 'critical', 'error', 'warning']);
    expect(await linesFor(registry.menu.filter(({ name }) => name !== 'alert list'))).toEqual([]);
  });

  test('shows a few things that people want, of those that the asker may do', async () => {
    const { facts = [] } = await help();
    expect(facts).toHaveLength(9);
    expect(facts).toContainEqual({ label: 'Reboot a guest', value: '/pve reboot GUEST' });
    const forViewers = await help(undefined, onlyReads);
    expect(forViewers.facts).toHaveLength(9);
    expect(JSON.stringify(forViewers)).not.toMatch(/reboot|restore|create/);
  });

  test('every goal can be typed and runs its command, and every topic names commands that exist', () => {
    for (const { command, line } of GOALS) {
      const parsed = parse(line);
      expect(parsed.command.name).toBe(command);
      expect(() => checkOptions(parsed, ''), line).not.toThrow();
    }
    expect(TOPICS.flatMap((topic) => topic.commands).filter((name) => !registry.commands.has(name))).toEqual([]);
  });

  test('with all, puts each command under a task, and tells look-alikes apart', async () => {
    const { facts = [], details = [] } = await help('all');
    const tasks = facts.filter(({ label }) => label !== 'Not the same');
    const everyday = tasks.flatMap(({ value }) => cardTextAsString(value).split(', '));
    const rare = cardTextAsString(details[0] ?? '')
      .replace('Rarely typed: ', '')
      .split(', ');
    expect(rare).toEqual(expect.arrayContaining(['alert recheck', 'replication keep', 'readonly show']));
    expect(everyday.filter((name) => rare.includes(name))).toEqual([]);
    const shown = [...everyday, ...rare];
    const longNames = shown.flatMap((name) => registry.shortForms.get(name)?.shortFor ?? name);
    expect(new Set(longNames)).toEqual(new Set(registry.commands.keys()));
    expect(tasks.at(-1)).toEqual({ label: 'About you', value: 'can, help, whoami' });
    expect(shown).toEqual(expect.arrayContaining(LOOK_ALIKES.flatMap(Object.keys)));
    expect(JSON.stringify(facts)).toContain('backup delete deletes one backup; backup remove removes a backup job');
  });

  test.each([
    ['disk', ['disk add', 'disk attach', 'disk list', 'disk move']],
    ['the disk is FULL', ['storage space', 'resize']],
    ['space', ['storage space']],
    ['show', ['show']],
    ['reboot', ['reboot', 'node reboot', 'node drain']],
    ['restore', ['restore', 'file restore']],
    ['how do I restore a file?', ['file restore']],
    ['snapshots', ['snapshot create']],
    ['github', ['person add']],
  ])('finds by "%s" first %j', async (word, first) => {
    expect((await found(word))?.slice(0, first.length)).toEqual(first);
  });

  test.each([['iso', 'ISO Images']])('about %s says where Proxmox has it and what is nearest', async (word, place) => {
    const { command, options } = parse(`help ${word}`);
    expect(command.name).toBe('help');
    const card = await help(options['command']);
    expect(card.lines).toEqual([expect.stringContaining(place)]);
    expect(card.facts?.length).toBeGreaterThan(1);
  });

  test('finds nothing that the asker may not run, and offers the word that a typo meant', async () => {
    expect(JSON.stringify(await help('disk', onlyReads))).not.toMatch(/resize|delete:/);
    for (const name of ['ct destroy', 'ct stop', 'ct unlock', 'run cancel'])
      await expect(help(name, onlyReads)).rejects.toThrow(/no such command/);
    expect((await failureOf(help('dsik'))).next).toBe('did you mean /pve help disk?');
  });

  test('finds the command that creates a VM', async () => {
    expect(await found('how do I create a VM')).toContain('vm create');
  });

  test('tells one noun and one command', async () => {
    expect(await found('replication')).toContain('replication disable');
    const one = await help('CT  create');
    expect(one.title).toBe('/pve ct create');
    expect(one.code?.[0]).toBe('/pve ct create hostname:robotoff node:ovh1');
    expect(one.facts?.[0]).toEqual({
      label: 'hostname',
      value: 'Name of the new container: letters, digits, hyphens (required)',
    });
    expect((await help('quorum')).title).toBe('/pve quorum');
  });
});

test.each([
  ['uptime', 'node list'],
  ['df', 'storage space'],
  ['ls', 'list'],
])('help for the habit %s names %s first', async (command, label) => {
  expect((await answerOf('help', { command }, fourNodes())).facts?.[0]).toMatchObject({ label });
});
