import { expect, test } from 'vitest';
import type { CardText } from '../../../src/core/chat/card.ts';
import { asCode, aside, cardText, commandText, untyped } from '../../../src/core/text/card-text.ts';
import { guestPart, quoted } from '../../../src/core/text/parts.ts';
import { asMarkdown } from './marked-commands.ts';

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
