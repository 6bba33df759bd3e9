import { expect, test } from 'vitest';
import { renderEmbedMessage } from '../../../../adapters/discord/render.ts';
import { renderCard } from '../../../../adapters/slack/render.ts';
import { redactedRecords } from '../../../../src/access/visible-requests.ts';
import { LONGEST_CARD_LINE } from '../../../../src/core/chat/card-limits.ts';
import type { ChangeCommand } from '../../../../src/core/commands/command.ts';
import type { RequestRecord } from '../../../../src/core/plans/request.ts';
import { asCode, cardText, cardTextAsString } from '../../../../src/core/text/card-text.ts';
import { sayOnce } from '../../../../src/core/text/say-once.ts';
import { waitingRequestCard } from '../../../../src/requests/cards/waiting-card.ts';
import { describePlanChanges } from '../../../../src/requests/changed-plans/plan-changes.ts';
import { readConfirmation } from '../../../../src/requests/forms.ts';
import { commandNamed, noRecords } from '../../../support/commands/call-command.ts';
import { type GuestTraits, JOINT_CASES, severalGuests } from '../../../support/commands/joint-requests.ts';
import { everyNth } from '../../../support/setup/extent.ts';

const changeCommand = (name: string) => commandNamed(name) as ChangeCommand;

const cardOf = (request: RequestRecord) =>
  waitingRequestCard(request, {
    command: changeCommand(request.command),
    commandNamed: changeCommand,
    requester: 'alice',
    nameOf: (id) => id,
    approvers: () => 'Nina',
    zone: 'UTC',
    now: request.createdAt,
    root: '/pve ',
    verdict: { needs: [{ kind: 'approvals', role: 'operator', have: 0, need: 1 }], why: '' },
    steps: [],
  });

const linesOf = async (pattern: string, guests: readonly GuestTraits[]) =>
  cardOf(await severalGuests(pattern, guests).together())
    .lines!.slice(0, -1)
    .map(cardTextAsString);

const mixed = (length: number, name: string): GuestTraits[] =>
  Array.from({ length }, (_, n) => ({
    name: `${name}-${n}`,
    type: n % 4 === 1 ? 'qemu' : 'lxc',
    node: `ovh${1 + (n % 3)}`,
    tags: n % 3 === 0 ? ['prod'] : [],
  }));

test('a danger is said once, with the guests that it concerns, before the order of the run', async () => {
  expect(await linesOf('* reboot', [{}, { type: 'qemu', node: 'ovh2', tags: ['prod'] }, {}])).toEqual([
    '⚠️ 302 web2: This guest is tagged prod, so people depend on it.',
    '⚠️ 301 web1, 303 web3: If it has not shut down after 1 minute, it is stopped by force and loses unsaved data.',
    'One after the other, in this order. A failure stops the rest.',
    '1. Reboot CT 301 web1 on ovh1',
    '2. Reboot VM 302 web2 on ovh2',
    '3. Reboot CT 303 web3 on ovh1',
  ]);
});

test('many guests on several nodes are listed once, and their nodes stand under Details', async () => {
  const guests = mixed(9, 'web').map((guest) => ({ ...guest, tags: [] }));
  const { lines, details } = cardOf(await severalGuests('snapshot create', guests).together());
  expect(lines!.map(cardTextAsString).filter((line) => line.includes('301 web-0'))).toHaveLength(1);
  expect(details!.map(cardTextAsString)).toContainEqual(expect.stringMatching(/301 web-0.* on ovh1/));
});

test('the card of a revocation says that a failure does not stop it', async () => {
  expect(await linesOf('ssh revoke', [{}, {}])).toContainEqual(expect.stringContaining('the rest still follow'));
});

test.each([...everyNth(4, Object.keys(JOINT_CASES)).map((name) => [name, 'shop-web']), ['* migrate', 'x'.repeat(55)]])(
  'Slack and Discord show all 100 guests of %s in order, and every danger, with names like %s',
  async (pattern, name) => {
    const request = await severalGuests(pattern, mixed(100, name)).together();
    const { details = [], ...card } = cardOf(request);
    const guests = request.plan.members!.map(({ target }) => target);
    const listed = guests.map((guest) => (name.length > 20 ? guest.vmid : `${guest.vmid} ${guest.name}`));
    const dangers = card.lines!.map(cardTextAsString).filter((line) => line.startsWith('⚠️'));
    const words = (text: string) => text.replace(/\\n|\W/g, '');
    for (const message of [renderCard(card), renderEmbedMessage(card).embeds]) {
      const shown = JSON.stringify(message);
      expect(words(shown)).toMatch(new RegExp(listed.map((guest) => words(String(guest))).join('\\D*')));
      for (const danger of dangers) expect(words(shown)).toContain(words(danger));
    }
    const folded = details.map(cardTextAsString);
    expect(Math.max(0, ...folded.map(({ length }) => length))).toBeLessThanOrEqual(LONGEST_CARD_LINE);
    if (name.length > 20) for (const guest of guests) expect(folded.join('\n')).toContain(guest.name);
  },
);

test.each<[string, Record<string, string>, string[]]>([
  ['a name that is a word', { backup: 'The backup is old.', b: 'The backup is old.' }, ['The backup is old.']],
  [
    'tags that are called like their guests',
    { db: 'Tags: db', web: 'Tags: web' },
    ['101 db: Tags: db', '102 web: Tags: web'],
  ],
  ['a guest without a name', { '': '101 stops.', 'a.b': 'a.b stops.' }, ['Each guest stops.']],
  ['words that name no guest', { a: 'This guest stops.', b: 'This guest stops.' }, ['Each guest stops.']],
  ['a negation', { a: 'a is not stopped.', b: 'The guest is not stopped.' }, ['The guest is not stopped.']],
  ['different sentences', { a: 'a stops.', b: 'CT 102 b runs.' }, ['101 a stops.', 'CT 102 b runs.']],
  [
    'a number that ends like their own',
    { db: 'CT 1101 db2 needs it.', b: 'b runs.' },
    ['101 db: CT 1101 db2 needs it.', '102 b runs.'],
  ],
  ['their numbers alone', { a: 'No key in guest 101', b: 'No key in guest 102' }, ['No key in the guest']],
  [
    'a second half that holds only for some',
    { a: 'CT 101 a: keys end; sudo ends', b: 'CT 102 b: keys end', c: 'CT 103 c: keys end; sudo ends' },
    ['101 a, 103 c: keys end; sudo ends', 'CT 102 b: keys end'],
  ],
  ['their own jobs', { a: 'Job 101-0 ends.', b: 'Job 102-0 ends.' }, ['Job VMID-0 ends.']],
  [
    'many different figures',
    Object.fromEntries([...'abcdefgh'].map((name, n) => [name, `${name} is down for ${n || 1} s on ovh1.`])),
    [
      'The guest is down for … on ovh1. (1 s for 101, 102; 2 s for 103; 3 s for 104; 4 s for 105; 5 s for 106; 6 s for 107; 7 s for 108)',
    ],
  ],
])('sentences are joined without loss, with %s', (_, byName, expected) => {
  const texts = Object.entries(byName).map(([name, says], n) => ({ guest: { vmid: 101 + n, name }, says }));
  expect(sayOnce(texts, texts.length)).toEqual(expected);
});

test('a command stays code in a sentence whose figures are joined', () => {
  const texts = [...'abcdefg'].map((name, n) => ({
    guest: { vmid: 101 + n, name },
    says: cardText`For ${n + 2} cores, run ${asCode(`{root}vm reboot vmid:${101 + n}`)} later.`,
  }));
  expect(sayOnce(texts, texts.length)).toEqual([
    [
      'For … cores, run ',
      ...asCode('{root}vm reboot vmid:…'),
      expect.stringContaining(' later. (2 for 101; 3 for 102'),
    ],
  ]);
});

test('a typed confirmation is the count of the guests, never one of them or the cluster', async () => {
  const request = await severalGuests('* reboot', [{}, {}]).together();
  const confirms = (typed: string) => readConfirmation(request, [], { typed }).typed;
  expect(['2 Guests', '301', 'web1', 'off', '3 guests'].filter(confirms)).toEqual(['2 Guests']);
});

test('a changed plan says for which guest it differs', async () => {
  const planWith = async (node: string) => (await severalGuests('* reboot', [{}, { node }]).together()).plan;
  expect(describePlanChanges(changeCommand('ct reboot'), await planWith('ovh1'), await planWith('ovh2'))).toEqual([
    'CT 302 web2 is on another node now',
    'Reboot CT 302 web2 on ovh2 instead of Reboot CT 302 web2 on ovh1',
  ]);
});

test('a hidden guest is masked in the texts of each member', async () => {
  const request = await severalGuests('* reboot', [{}, {}]).together();
  const says = 'It shares its address with CT 900 payroll.';
  const texts = {
    notes: [says],
    risks: [{ code: 'gateway', says }],
    observations: [{ label: 'Note', value: says }],
  } as const;
  const stored = {
    ...request,
    plan: { ...request.plan, members: request.plan.members!.map((member) => ({ ...member, ...texts })) },
  };
  const sight = { isLimited: true, hidden: new Map([[900, 'payroll']]), hides: (vmid: number) => vmid === 900 };
  const viewer = {
    id: 'ben',
    seesAll: false,
    sees: async () => true,
    sight: async () => sight,
    sights: async () => [sight],
  };
  const records = redactedRecords({ ...noRecords, request: async () => stored }, viewer, async () => stored);
  const shown = JSON.stringify(await records.request(stored.id));
  expect(shown).toContain('It shares its address');
  expect(shown).not.toContain('payroll');
});
