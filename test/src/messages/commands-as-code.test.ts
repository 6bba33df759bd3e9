import { expect, test } from 'vitest';
import { renderEmbedMessage } from '../../../adapters/discord/render.ts';
import { renderCard } from '../../../adapters/slack/render.ts';
import { commands } from '../../../handlers/index.ts';
import { makeShortForms } from '../../../src/commands/short-forms.ts';
import type { Card, CardText } from '../../../src/core/chat/card.ts';
import { type Failure, failure } from '../../../src/core/failure.ts';
import { asCode, aside, cardText, commandText, joinLines, untyped } from '../../../src/core/text/card-text.ts';
import { guestPart, quoted } from '../../../src/core/text/parts.ts';
import { cardWithPrefix } from '../../../src/messages/command-prefix.ts';
import { failureCard, notAllowedFailure } from '../../../src/requests/refusal-cards.ts';

const byName = new Map(commands.map((command) => [command.name, command]));
const shortForms = makeShortForms(byName);
const find = (name: string) => byName.get(name) ?? shortForms.get(name);

const marked = (card: Partial<Card>, root: string) =>
  cardWithPrefix({ title: 'Title', tone: 'plain', ...card }, root, { findCommand: find });
const asMarkdown = (line: CardText, root: string) =>
  renderEmbedMessage(marked({ lines: [line] }, root)).embeds[0]?.description;

test.each([
  'Next: `{root}alert list` shows them',
  'Type `{root}ct unlock 117`, or run on ovh1: `pct unlock 117`',
  'Search by a word: `{root}help disk`. All: `{root}help all`',
  '`{root}help ct create` shows its options',
  '`{root}ssh grant @PERSON GUEST`',
  '`{root}ssh grant` gives access',
  'Did you mean `{root}reboot wiki`?',
  '`{root}node list` or `{root}recovery plan` (as an admin)',
  'Use `{root}file show vmid:103 path:"/a b, c.txt" from:__replicate_103-0_1__` next time.',
  '`{root}readonly off cluster:all` ends it',
  'An admin allows changes with `bascule init --changes`',
  'The copy is in /restore on the guest, beside /etc/hosts and /quorum/old.',
  'Stop it as root: `lxc-stop -n 104 --kill`. Then compare the copies',
  "On a node: `pveum role add R --privs A,B; pveum acl modify /vms --tokens 'a@pve!b'`; then ask again",
  'Problem: ceph is slow',
])('in a stored text, commands are set as code, and end where the sentence goes on: %s', (expected) => {
  const written = expected.replaceAll('`', '');
  for (const root of ['/pve ', '/'])
    for (const line of [written, written.replaceAll('{root}', root)])
      expect(asMarkdown(untyped(line), root)).toBe(expected.replaceAll('{root}', root));
});

test.each<[string, CardText, string]>([
  ['a typed command is code as a whole', commandText('ct start', { vmid: 'first' }, 'bare'), '`/ct start first`'],
  [
    'so is one in an aside',
    aside`${commandText('ct start', { vmid: 'first' }, 'bare')} helps`,
    '`/ct start first` helps',
  ],
  ['a guest may be its value', untyped(cardText`{root}ct show ${guestPart({ vmid: 103 })}`), '`/ct show 103`'],
  ['quoted text stays text', untyped(['', quoted('/ct destroy 103')]), '/ct destroy 103'],
  ['other words are not searched', 'Notes: zfs mirror, see /quorum', 'Notes: zfs mirror, see /quorum'],
  ['a backtick cannot end the code', asCode('{root}ct show a`**b**'), '/ct show a\\`\\*\\*b\\*\\*'],
])('%s', (_, line, expected) => {
  expect(asMarkdown(line, '/')).toBe(expected);
});

test('a refusal keeps the commands of its reason, unless it was given another reason since', () => {
  const refusal = failure('conflict', {
    what: 'No',
    next: '',
    why: joinLines([cardText`it needs ${asCode('at now')} there`, 'and more', asCode('qm list')]),
  });
  const drawn = (one: Failure) => failureCard(one).lines?.map((line) => asMarkdown(line, '/'));
  expect(drawn(refusal)).toEqual(['It needs `at now` there', 'and more', '`qm list`']);
  expect(drawn({ ...refusal, why: 'it is hidden' })).toEqual(['It is hidden']);
});

test('a command in the words of a site’s policy is set as code', () => {
  const verdict = { answer: 'denied', needs: [], policies: [], why: 'Use /backup run first.' } as const;
  const [line = ''] = failureCard(notAllowedFailure('No', verdict, { roles: [] }, '')).lines ?? [];
  expect(asMarkdown(line, '/')).toBe('Use `/backup run` first.');
});

test('a stored note in a table gets the prefix of its command, and other cells stay as they are', () => {
  const table = { columns: ['Message'], rows: [['Next: {root}ha list']] };
  expect(marked({ table, isUntyped: true }, '/pve ').table?.rows).toEqual([['Next: /pve ha list']]);
  expect(marked({ table }, '/pve ').table).toEqual(table);
});

test('a hint stands beside the footer, where it could not be code', () => {
  const line = '/pve file show 103 from:__replicate_103-0_1__';
  const card = marked({ footer: 'r1 · off', hints: [asCode(line)] }, '/pve ');
  expect(renderCard(card).blocks.slice(1)).toMatchObject([
    { type: 'context', elements: [{ text: 'r1 · off' }] },
    { type: 'rich_text', elements: [{ elements: [{ text: line, style: { code: true } }] }] },
  ]);
  expect(renderEmbedMessage(card).embeds).toMatchObject([
    { description: `-# \`${line}\``, footer: { text: 'r1 · off' } },
  ]);
});
