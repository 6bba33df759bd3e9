import { expect, test } from 'vitest';
import { previewReturn, type ReturnIntent, returnResult } from '../../../../handlers/node/return/cards.ts';
import { migrateStep } from '../../../../src/core/operations/guest/migrate.ts';
import type { Plan } from '../../../../src/core/plans/plan.ts';
import { planWith } from '../../../support/commands/scenario.ts';
import { judgedKept } from '../../../support/commands/set-aside.ts';

const MOVE = migrateStep(judgedKept().guest!, {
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

test('only the result has buttons that make room, and both cards have root’s lines', () => {
  const [inChat, byRoot] = [planOf({ room: ROOM }), planOf({ room: { ...ROOM, rootLines: ['line'] } })];
  expect(previewReturn(inChat).offers).toBeUndefined();
  expect(returnResult(inChat, runWith('done')).offers).toMatchObject([{ options: { vmid: '104', node: 'ovh2' } }]);
  expect([previewReturn(byRoot).code, returnResult(byRoot, runWith('done')).code]).toEqual([['line'], ['line']]);
});
