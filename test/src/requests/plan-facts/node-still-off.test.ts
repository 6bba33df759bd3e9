import { expect, test } from 'vitest';
import { whyNodeMayBeOn } from '../../../../src/requests/plan-facts/node-still-off.ts';
import { readNodeOutage } from '../../../../src/requests/plan-facts/outages.ts';
import { failed, inTurn } from '../../runs/scripted.ts';

const lost = (startedAt: number, fencedAt?: number, node = 'ovh2') => ({
  key: `node/${node}`,
  news: [{ kind: 'node-lost', startedAt, facts: { fencedAt } }],
});
const storeWith = (open: object[], resolved: object[] = []) =>
  ({ incidents: async ({ states }: { states: string[] }) => ({ open, resolved })[states.join()] }) as never;

test.each<[string, object[], object[], object | undefined]>([
  ['was never missed', [lost(900, 950, 'ovh3')], [], undefined],
  ['is missed now', [lost(900)], [], { aliveAt: 900 }],
  ['was fenced since', [lost(900, 950)], [lost(100, 150)], { aliveAt: 900, fencedAt: 950 }],
  ['was fenced in an earlier outage', [], [lost(100, 150)], { aliveAt: 100 }],
  ['was alive when it was fenced', [lost(900, 950)], [lost(950)], { aliveAt: 950 }],
])('a node that a plan takes for off since 1000 %s', async (_, open, resolved, outage) => {
  expect(await readNodeOutage(storeWith(open, resolved), 'off', 'ovh2')).toEqual(outage);
});

// biome-ignore format: this is a table
test.each<[string, boolean | Error, boolean, number, number, RegExp | undefined]>([
  ['shows no sign of life', false, false, 1000, 60, undefined],
  ['is a member again', true, false, 1000, 0, /is back/],
  ['answers although it is cut off', false, true, 1000, 0, /still runs/],
  ['cannot be checked', failed('silent'), false, 1000, 0, /cannot be checked: silent/],
  ['was seen later', false, false, 1001, 0, /was there again/],
  ['was not watched for over a minute', false, false, 1000, 61, /may have been on/],
])('a node that a plan takes for off since 1000 %s', async (_, online, answers, aliveAt, away, why) => {
  const nodes = inTurn([online instanceof Error ? online : [{ name: 'ovh2', online }]]);
  const reader = { nodes, stillAnswers: async () => answers };
  const parts = { store: storeWith([lost(aliveAt)]), reader, nodes: { has: () => false }, zone: 'UTC' };
  expect(await whyNodeMayBeOn({ node: 'ovh2', since: 1000 }, away, parts as never)).toEqual(why && expect.stringMatching(why));
});
