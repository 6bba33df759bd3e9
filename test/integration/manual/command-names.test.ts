import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { commands } from '../../../handlers/index.ts';
import { makeShortForms } from '../../../src/commands/short-forms.ts';
import { shownCommandName } from '../../../src/core/commands/command.ts';

/**
 * A command in a text is one to be typed: `/pve ct list` in Slack, `/ct list` in Discord. Texts write `{root}ct list` or,
 * where the place is known, `${root}ct list` (src/messages/command-prefix.ts). Summaries are shown by the platforms as they are.
 */
const top = join(import.meta.dirname, '../../..');
/** `backup server` is mostly the machine. */
const names = commands
  .map(({ name }) => name)
  .filter((name) => (name.includes(' ') && name !== 'backup server') || name === 'whoami');
/** Not behind a root, and more than the name alone, which is no text but a command's id. `bascule node update` is for a terminal. */
const bare = new RegExp(
  `(?<!root\\}|bascule |(?:Of|PrefixAt)\\([^)]*\\)\\}|[\\w.-])(?!(?<=')[a-z ]+')(?:${names.join('|')})(?![\\w-])`,
);
/** Not for people in a chat, typed for them behind `/pve`, or the same words with another meaning. */
const OTHERWISE = new RegExp(
  String.raw`^(\/?\*|\/\/|import |summary: |name: |const text =)|\btext: |\bsend: |cluster status'|final replication run|` +
    'backup list irc|backup jobs and backups|(the|its|change) backup jobs|copy of a backup test|pvenode task list|not a file restore',
);
const NO_CHAT = new Set([
  // `help` puts the root before the commands of these two tables.
  'handlers/help/topics/goals.ts',
  'handlers/help/topics/words.ts',
  'src/cli/init/habits/propose-disks-and-template.ts',
  'src/cli/init/optional-features.ts',
  'src/cli/doctor/index.ts',
  'src/cli/doctor/sites.ts',
  'src/cli/policy/cases.ts',
  'src/cli/upgrade.ts',
  'src/cli/verbs.ts',
  'src/config/schema.ts',
  'src/config/schema-scripts.ts',
  'src/config/wanted-allowances.ts',
  'src/core/text/password-options.ts',
  'adapters/proxmox/setup-text.ts',
]);

const bareLines = (source: string): readonly string[] =>
  source
    .replace(/\bexamples?: (\[[^\]]*\]|'[^']*')/g, '')
    // A pattern that selects commands is no text.
    .replace(/ \/\^.*?\/(?=[,\]])/g, '')
    .split('\n')
    .map((line) => line.trim().replace(/ \/\/ .*$/, ''))
    .filter((line) => /['"`]/.test(line) && !OTHERWISE.test(line) && bare.test(line));

const files = ['handlers', 'src', 'adapters/proxmox', 'adapters/ssh', 'adapters/github'].flatMap((folder) =>
  readdirSync(join(top, folder), { recursive: true, encoding: 'utf8' }).map((file) => join(folder, file)),
);

test('no text names a command without what is typed before it', () => {
  expect(bareLines("next: 'see ct list',\nnext: `{root}ct list, ct show`,")).toHaveLength(2);
  expect(bareLines("next: 'see {root}ct list',\ncommand: 'ct list',\nnext: `${root}ct list`,")).toEqual([]);
  const found = files
    .filter((file) => file.endsWith('.ts') && !NO_CHAT.has(file))
    .flatMap((file) => bareLines(readFileSync(join(top, file), 'utf8')).map((line) => `${file}: ${line}`));
  expect(found).toEqual([]);
});

test('every command that a text names exists', () => {
  const byName = new Map(commands.map((command) => [command.name, command]));
  const withSiteScripts = ['script list', 'script output'];
  const known = [...commands.map(shownCommandName), ...withSiteScripts, ...makeShortForms(byName).keys()];
  // A noun may stand alone, where its verb is filled in.
  const unknownIn = (source: string) =>
    [...source.matchAll(/\{(?:\w+\.)?root\}(([a-z2]+)(?: [a-z]+)?)/g)]
      .filter(([, words, first]) => !known.some((name) => name === first || `${name} `.startsWith(`${words} `)))
      .map(([, words]) => words);
  expect(unknownIn('{root}cancel …, {root}run cancel, {root}ct cancel')).toEqual(['cancel', 'ct cancel']);
  const sources = files.filter((file) => file.endsWith('.ts'));
  expect(sources.flatMap((file) => unknownIn(readFileSync(join(top, file), 'utf8')))).toEqual([]);
});
