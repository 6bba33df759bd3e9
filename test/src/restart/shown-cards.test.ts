import { expect, test } from 'vitest';
import type { ShownCard } from '../../../src/core/chat/chat.ts';
import type { OutboxMessage } from '../../../src/core/store/store.ts';
import { compareCard } from '../../../src/restart/shown-cards.ts';
import { storeWith } from './scripted-store.ts';

const typed = (stage: string, count?: number) => ({ decision: { id: 'r', stage, count } });
const WAITING = { state: 'waiting' };
const RUNNING = { startedAt: 1 };
// biome-ignore format: this is a table
test.each([
  ['a waiting request with its buttons', WAITING, { refs: ['r.deny.f'] }, [], 'agrees'],
  ['a waiting request with only Details', WAITING, { refs: ['r.details'] }, [], 'ended'],
  ['a waiting request that starts', WAITING, { isBusy: true }, [], 'further'],
  ['a waiting request that can only be cancelled since its approval', WAITING, { isBusy: true, refs: ['r.withdraw.f'] }, [], 'further'],
  ['a waiting request that is approved for later', { ...WAITING, plan: { at: {} } }, typed('approved'), [], 'voted'],
  ['a waiting request with one vote more', WAITING, typed('waiting', 1), [], 'voted'],
  ['a waiting request with the same votes', { ...WAITING, votes: [{}] }, typed('waiting', 1), [], 'agrees'],
  ['a waiting request that has ended, whatever its buttons', WAITING, { ...typed('ended'), refs: ['r.deny.f'] }, [], 'ended'],
  ['a run whose data show a later step', RUNNING, typed('running', 2), [], 'further'],
  ['a request that was just sent back', WAITING, { isBusy: true }, [{ kind: 'asks-again' }], 'agrees'],
  ['a run that still asks for approval', RUNNING, { refs: ['r.approve.f'] }, [], 'agrees'],
  ['a run at the same step', RUNNING, { isBusy: true, stepsDone: 1 }, [], 'agrees'],
  ['a run at a later step', RUNNING, { isBusy: true, stepsDone: 2 }, [], 'further'],
  ['a run with a result', RUNNING, {}, [], 'ended'],
  ['a run, without tone or progress', RUNNING, { isBusy: undefined }, [], 'unreadable'],
])('the card of %s is compared with the store', async (_, request, card, audit, evidence) => {
  const shown = { footer: '', refs: [], isBusy: false, stepsDone: undefined, ...card } as unknown as ShownCard;
  expect(await compareCard(shown, 'r', storeWith(request, [{ state: 'done' }, { state: 'intent' }], audit))).toBe(evidence);
});

test.each([
  [1, 'agrees'],
  [2, 'further'],
])(
  'an approval on the card of a request that was sent back, with %i of 2 versions delivered: %s',
  async (shows, evidence) => {
    const message = { card: typed('waiting'), shows, version: 2 } as OutboxMessage;
    const store = storeWith(WAITING, [], [{ kind: 'asks-again' }]);
    expect(await compareCard(typed('approved') as ShownCard, 'r', store, message)).toBe(evidence);
  },
);
