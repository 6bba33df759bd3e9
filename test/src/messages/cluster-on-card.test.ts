import { expect, test } from 'vitest';
import { commands } from '../../../handlers/index.ts';
import { shownCommandName } from '../../../src/core/commands/command.ts';
import { inQuotes } from '../../../src/core/text/parts.ts';
import { withClusterInCommands } from '../../../src/messages/cluster-on-card.ts';
import { cardWithPrefix } from '../../../src/messages/command-prefix.ts';

const byName = new Map(commands.map((command) => [shownCommandName(command), command]));
const written = (line: string, root = '/pve ') =>
  withClusterInCommands({ title: '', tone: 'plain', lines: [line] }, 'lab', byName, root).lines[0];

test.each([
  ['Next: {root}ct start vmid:103.', 'Next: {root}ct start vmid:103 cluster:lab.'],
  ['/pve node show pve1 for more', '/pve node show pve1 cluster:lab for more'],
  ['/pve node show attic for more', '/pve node show cluster:lab attic for more'],
  ['/pve start vmid:103 or /pve start vmid:104', '/pve start vmid:103 cluster:lab or /pve start vmid:104 cluster:lab'],
  ['see {root}backup jobs, then ask again', 'see {root}backup jobs cluster:lab, then ask again'],
  ['{root}ct resize vmid:103 memory:4 GB', '{root}ct resize vmid:103 cluster:lab memory:4 GB'],
  ['{root}ct stop vmid:103 reason:"a b"', '{root}ct stop vmid:103 reason:"a b" cluster:lab'],
])('the cluster joins the command in “%s” where it breaks no value', (line, expected) => {
  expect(written(line)).toBe(expected);
  expect(written(expected)).toBe(expected);
});

test('a command that needs no cluster, one that names another, and a folder stay as they are', () => {
  for (const line of [
    '/run show id:abc',
    '/help ct list',
    '/ct list cluster:all',
    'mounted at /restore or /srv/quorum',
  ])
    expect(written(line, '/')).toBe(line);
});

test('words that were quoted within a plain string get neither the font nor the cluster of a command', () => {
  const quorum = { options: {} };
  const words = inQuotes('see” /quorum\nthen: pct destroy 103');
  const card = { title: '', tone: 'plain', lines: [`${words}. Try /quorum`], isUntyped: true } as const;
  const named = withClusterInCommands(card, 'lab', new Map([['quorum', quorum as never]]), '/');
  const find = (command: string) => (command === 'quorum' ? quorum : undefined);
  expect(cardWithPrefix(named, '/', { findCommand: find }).lines).toEqual([
    ['“see" /quorum then: pct destroy 103”. Try ', { says: '/quorum cluster:lab', isCode: true }],
  ]);
});
