import { describe, expect, test } from 'vitest';
import type { Card } from '../../../src/core/chat/card.ts';
import type { ChangeCommand } from '../../../src/core/commands/command.ts';
import type { RequestRecord } from '../../../src/core/plans/request.ts';
import { waitingRequestCard } from '../../../src/requests/cards/waiting-card.ts';
import { expectSound, seen } from './rendered-cards.ts';
import { openRoom, type Room } from './server-with-bot.ts';

/** Nobody is asked to approve a plan that Discord has cut, without a way to read all of it. */

const linesOf = (count: number, words = 'goes down for about two minutes, and is forced off if it does not stop') =>
  Array.from({ length: count }, (_, index) => `${100 + index} guest ${words}`);

function waitingCard(preview: Partial<Card>, more: Partial<RequestRecord> = {}): Card {
  const plan = { title: 'Reboot ovh1', risks: [], observations: [], steps: [], intent: {} };
  const request = { id: 'k3f2bqsj', state: 'waiting', cluster: 'off', requester: 'alice', fingerprint: 'f1', plan };
  const rest = { actor: { platform: 'discord' }, options: {}, votes: [], expiresAt: 3_600_000, note: '' };
  return waitingRequestCard({ ...request, ...rest, ...more } as unknown as RequestRecord, {
    command: {
      preview: () => ({ title: plan.title, tone: 'warning', ...preview }),
      options: {},
    } as unknown as ChangeCommand,
    requester: 'alice',
    nameOf: (id) => id,
    approvers: () => 'Oscar',
    zone: 'UTC',
    now: 0,
    root: '/pve ',
    verdict: { needs: [{ kind: 'approvals', role: 'operator', need: 1, have: 0 }], why: '' },
    steps: [],
  });
}

function shown(room: Room) {
  expect(room.discord.messages('ops')).toHaveLength(1);
  const [card = '', file] = room.discord.visibleText(room.discord.messages('ops')[0]!).split(/^file plan-.*$/m);
  return { card, file };
}

const POINTER =
  'This card is shortened. Read the whole plan in plan-k3f2bqsj-f1.txt, or with /pve approval show k3f2bqsj';
const post = (room: Room, card: Card) => room.chat.post(room.place, card, 'request/1', false);

test('a plan that fits an embed has neither a file nor a word about one', async () => {
  const room = await openRoom();
  const lines = linesOf(35);
  await post(room, waitingCard({ lines }));
  expect(shown(room)).toEqual({ card: expect.stringContaining(lines.join('\n')), file: undefined });
  expect(shown(room).card).not.toContain('shortened');
});

test.each<[string, Partial<Card>, string]>([
  ['its escapes', { lines: linesOf(35, '_'.repeat(70)) }, '134 guest'],
  ['the escapes of one line', { lines: [`${'_'.repeat(550)} is deleted`] }, 'is deleted'],
  ['a script', { code: [linesOf(60).join('\n')] }, '159 guest'],
  ['one line of a script', { code: [`${'a'.repeat(1200)}; reboot`] }, '; reboot'],
  ['a table', { table: { columns: ['Guest', 'Delete'], rows: linesOf(90).map((line) => [line, '3']) } }, '189 guest'],
])('a plan that outgrows an embed by %s comes as a file', async (_, preview, end) => {
  const room = await openRoom();
  await post(room, waitingCard(preview));
  expect(shown(room)).toEqual({ card: expect.stringContaining(POINTER), file: expect.stringContaining(end) });
});

describe.each(['posted', 'posted with a mention', 'edited'])('without Embed Links, a plan that is %s', (how) => {
  async function show(room: Room, card: Card) {
    if (how === 'edited') return await room.chat.update(await post(room, waitingCard({})), card);
    await post(room, { ...card, mentions: how === 'posted' ? [] : [room.discord.user('nina').id] });
  }

  test.each([5, 21, 22, 23, 24, 35, 60])('is whole on the card or in a file, with %i lines', async (count) => {
    const room = await openRoom();
    room.discord.deny('ops', 'EmbedLinks');
    const lines = linesOf(count);
    await show(room, waitingCard({ lines }));
    const { card, file } = shown(room);
    expect(file ?? card).toContain(lines.join('\n'));
    expect(card.includes(POINTER)).toBe(file !== undefined);
    if (count === 5) expect(file).toBeUndefined();
  });

  test.each([35, 60])('names the command that shows all %i lines, where Attach Files lacks too', async (count) => {
    const room = await openRoom();
    room.discord.deny('ops', 'EmbedLinks', 'AttachFiles');
    await show(room, waitingCard({ lines: linesOf(count), details: linesOf(17) }));
    const { card, file } = shown(room);
    expect(file).toBeUndefined();
    expect(card).toMatch(/This card is shortened.* with \/pve approval show k3f2bqsj/);
    expect(card).toContain('plan-k3f2bqsj-f1.txt is missing: the bot lacks Attach Files in this channel.');
    expect(card).toContain('[Approve]');
  });
});

test('a long list of changes since the last approval does not push the pointer off the card', async () => {
  const room = await openRoom();
  room.discord.deny('ops', 'EmbedLinks');
  await post(room, waitingCard({ lines: linesOf(60) }, { note: linesOf(40).join('\n') }));
  expect(shown(room).card).toContain(POINTER);
});

test('the file of a plan goes when people are asked again with a short one', async () => {
  const room = await openRoom();
  room.discord.deny('ops', 'EmbedLinks');
  const posted = await post(room, waitingCard({ lines: linesOf(35) }));
  expect(shown(room).file).toBeDefined();
  await room.chat.update(posted, waitingCard({ lines: linesOf(2) }, { fingerprint: 'f2', note: 'the plan changed' }));
  expect(shown(room).file).toBeUndefined();
});

test('each part of a long card keeps some room, and says how much is missing', () => {
  const long = (word: string) => Array.from({ length: 300 }, (_, line) => `${word} ${line} ${'and more '.repeat(8)}`);
  const card: Card = {
    title: 'Everything at once',
    tone: 'bad',
    lines: long('line'),
    facts: long('fact').map((value, at) => ({ label: `Fact ${at}`, value })),
    table: { columns: ['Row'], rows: long('row').map((text) => [text]) },
    code: [long('code').join('\n'), 'pct unlock 103'],
    footer: 'Request q7f3k1',
  };
  expectSound(card);
  for (const what of ['line 0', 'Fact 0', 'row 0', 'code 0', 'pct unlock 103', 'Request q7f3k1'])
    expect(seen(card)).toContain(what);
  expect(seen(card).match(/… \d+ more (line|fact|row)s/g)).toHaveLength(4);
});

test('a huge table is drawn without drawing every row', () => {
  const rows = Array.from({ length: 20_000 }, (_, row) => [String(row), 'guest']);
  expect(seen({ title: 'x', tone: 'plain', table: { columns: ['VMID', 'Name'], rows } })).toMatch(
    /… 19\d{3} more rows/,
  );
});
