import { expect, test } from 'vitest';
import { previewReturn, type ReturnIntent, returnResult } from '../../../../handlers/node/return/cards.ts';
import {
  lacksRoom,
  type OldDisksOfGuest,
  type ReturnFact,
  standing,
  staying,
} from '../../../../handlers/node/return/facts.ts';
import type { Card } from '../../../../src/core/chat/card.ts';
import { migrateStep } from '../../../../src/core/operations/guest/migrate.ts';
import type { Plan } from '../../../../src/core/plans/plan.ts';
import { cardTextAsString } from '../../../../src/core/text/card-text.ts';
import { blocksIn } from '../../../../src/core/text/folded.ts';
import { planWith } from '../../../support/commands/scenario.ts';
import { judgedKept } from '../../../support/commands/set-aside.ts';

const GUEST = judgedKept().guest!;
const MOVE = migrateStep(GUEST, {
  target: 'ovh2',
  running: true,
  managed: false,
  connections: false,
  seconds: 60,
});
const ROOM = { node: 'ovh2', guests: [{ vmid: 104, name: 'db' }] };

const planOf = (intent: Partial<ReturnIntent>, isPartial?: true) =>
  planWith({
    steps: [MOVE],
    isPartial,
    intent: { node: 'ovh2', drain: null, steps: [], ...intent },
  }) as Plan<ReturnIntent>;
const runWith = (state: string) =>
  ({ id: 'r-1', state: 'done', left: [], steps: [{ name: MOVE.name, state, note: '' }] }) as never;

test.each<[string, Plan<ReturnIntent>, string, string, string]>([
  ['an outage is over', planOf({}), 'done', 'ovh2 is back to normal', 'good'],
  ['a move has failed', planOf({}), 'failed', 'ovh2 is only PARTLY back to normal', 'warning'],
  ['a guest was left behind', planOf({}, true), 'done', 'ovh2 is only PARTLY back to normal', 'warning'],
  ['a drain is over', planOf({ steps: [MOVE.name] }), 'done', 'Returned: ovh2 takes guests again', 'good'],
])('the result of a return where %s', (_, plan, state, title, tone) => {
  expect(returnResult(plan, runWith(state))).toMatchObject({ title, tone });
});

const blocksOf = ({ details = [] }: Card) => details.flatMap(blocksIn).map(({ says }) => says);
const linesOf = ({ lines = [] }: Card) => lines.map(cardTextAsString).join('\n');

test('only the result has buttons that make room, and both cards have root’s lines in Details', () => {
  const inChat = planOf({ room: ROOM });
  const byRoot = planOf({ room: { ...ROOM, guests: [{ vmid: 104, name: 'db', rootBlock: ['one', 'two'] }] } });
  expect(previewReturn(inChat).offers).toBeUndefined();
  expect(returnResult(inChat, runWith('done')).offers).toMatchObject([
    { options: { vmid: '104', node: 'ovh2' }, isInDetails: true },
  ]);
  expect([previewReturn(byRoot), returnResult(byRoot, runWith('done'))].map(blocksOf)).toEqual([
    ['one\ntwo'],
    ['one\ntwo'],
  ]);
});

test('a plan of 0.16.0 is drawn whole, and its lines for root no longer share a block', () => {
  const plan = {
    ...planOf({ room: { ...ROOM, rootLines: ['one', 'two'] } }),
    guests: [{ ...GUEST, actions: [] }],
    risks: [{ code: 'overwrites-target', vmid: 103, says: 'Only ovh2 may have their last changes.' }],
    observations: [standing('104 db', 'stays on ovh1: it is locked')],
  } as unknown as Plan<ReturnIntent>;
  const card = previewReturn(plan);
  expect([card.summary, blocksOf(card)]).toEqual(['Deletes the lost changes of 103 robotoff.', ['one', 'two']]);
  for (const drawn of [card, returnResult(plan, runWith('done'))]) expect(linesOf(drawn)).toContain('it is locked');
});

const kept = (more: Partial<OldDisksOfGuest> = {}): ReturnFact => ({
  ...standing('Old disks', 'figures'),
  oldDisks: { guest: GUEST, holds: 'changes', hasReadableFiles: false, alert: 'xt5me', ...more },
});
const OTHER = { ...GUEST, vmid: 104, name: 'db' };
const noRoom = staying(OTHER, lacksRoom('ovh2'), 'figures. Next: free space on ovh2');
const neverRan = staying({ ...OTHER, status: 'stopped' }, 'Newer.', 'figures', { goesBack: true });
const stranded = staying({ ...OTHER, status: 'stopped' }, 'HA gave up.', 'figures', { isStranded: true });
const withFacts = (...observations: ReturnFact[]) =>
  ({ ...planOf({}), guests: [{ ...GUEST, actions: [] }], observations }) as unknown as Plan<ReturnIntent>;

// biome-ignore format: this is a table
test.each<[string, ReturnFact[], RegExp]>([
  ['that the way to old files closes', [kept({ hasReadableFiles: true })], /from:ovh2:live no longer reads the old files of 103/],
  ['no such thing of a guest that stays away', [kept({ guest: OTHER, hasReadableFiles: true })], /^(?!.*live)/s],
  ['that a copy is the only one', [kept({ holds: 'only-copy' })], /only copy of a disk of 103/],
  ['why a guest stays, without figures', [noRoom], /^104 db stays on ovh1. ovh2 has too little space.$/],
])('the plan of a return says %s', (_, facts, words) => {
  expect(linesOf(previewReturn(withFacts(...facts)))).toMatch(words);
});

// biome-ignore format: this is a table
test.each<[string, ReturnFact[], RegExp, string[]]>([
  ['a guest has not run since its restore', [kept(), neverRan], /104 db stays down.*Next: start 104 from its old disks/s, ['primary']],
  ['HA has left a guest without its disks', [kept(), stranded], /Next: start 104 where its disks are: \S+ recover vmid:104$/, ['primary']],
  ['old disks may be what fills the storage', [kept(), noRoom], /^(?!.*free space).*Next: decide about those disks in alert xt5me/s, []],
  ['a guest stays for another reason', [noRoom], /Next: .*node return/, []],
])('the one next step after a return where %s', (_, facts, words, styles) => {
  const card = returnResult(withFacts(...facts), runWith('done'));
  expect([linesOf(card), (card.offers ?? []).map(({ style }) => style)]).toEqual([expect.stringMatching(words), styles]);
});
