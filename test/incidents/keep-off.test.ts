import { expect, test } from 'vitest';
import { applyOrdersToCard, applyOrdersToNews, type NodeOrders } from '../../src/core/keep-off.ts';
import { cardTextAsString } from '../../src/core/text/card-text.ts';

/** Steps of kinds that do not exist yet, while ovh2 must stay off. */

const ORDER = 'keep ovh2 OFF. When it starts, the lost changes that only it has are deleted (alert k3f9w).';
const orders = (more: Partial<NodeOrders> = {}): NodeOrders => ({
  keepOff: [{ node: 'ovh2', alert: 'k3f9w', isSoon: false }],
  away: [],
  hasNoQuorum: false,
  ...more,
});
const stepOf = (step: string, nodes: readonly string[] = [], given = orders()) =>
  applyOrdersToNews({ text: `Trouble\nNext: ${step}`, nodes }, given).text.replace('Trouble\nNext: ', '');

test.each([
  ['names the node', 'revive ovh2. Then press its button.', []],
  ['is of a trouble of that node alone', 'plug the machine in.', ['ovh2']],
  ['asks for any node, and no other is away', 'bring the missing node back.', []],
])('a step that %s gives way to the order', (_, step, nodes) => {
  expect(stepOf(step, nodes)).toBe(ORDER);
});

test.each([
  ['is of another node', 'reboot ovh22.', ['ovh22']],
  ['wants to see the node off', 'make sure that ovh2 is off.', ['ovh2']],
  ['starts a guest elsewhere', '{root}ct recover vmid:104', ['ovh2']],
  ['has nothing to do with nodes', 'start the backup again.', []],
])('a step that %s stays', (_, step, nodes) => {
  expect(stepOf(step, nodes)).toBe(step);
});

test('what a step says of other nodes, forbids, or offers instead still holds', () => {
  expect(stepOf('bring back ovh2, ovh4, which are unreachable. Stop no other node now.', ['ovh2', 'ovh4'])).toBe(
    `${ORDER} Bring back ovh4, which is unreachable. Stop no other node now.`,
  );
  expect(stepOf('bring another node back first, or add a QDevice')).toBe(`${ORDER} You can add a QDevice.`);
  expect(stepOf('bring a node back.', [], orders({ hasNoQuorum: true }))).toBe(
    `${ORDER} For other nodes only: bring a node back.`,
  );
});

test('before HA has taken its guests, nobody is sent to start the node, but its network may be repaired', () => {
  const soon = orders({ keepOff: [{ node: 'ovh2', alert: 'k3f9w', isSoon: true }] });
  expect(stepOf('bring ovh2 back.', [], soon)).toMatch(/^do not start ovh2 yet\..*must stay OFF/);
  expect(stepOf('check the cables of ovh2.', [], soon)).toBe('check the cables of ovh2.');
});

test('a card of trouble that only names the node says the order too, and leads to its alert', () => {
  const { lines = [] } = applyOrdersToCard(
    { title: 'ovh2 is unreachable', tone: 'warning', lines: ['3 of 4'] },
    orders(),
  );
  expect(lines.map(cardTextAsString)).toEqual(['3 of 4', ORDER.replace('keep', 'Keep')]);
  expect(lines[1]).toContainEqual({ says: 'alert k3f9w', to: { alert: 'k3f9w' } });
});

test('without quorum the order is said, and only the other nodes are to be brought back', () => {
  const step = 'check the network between the nodes. Bring back ovh2, ovh4, which are unreachable.';
  expect(stepOf(step, ['ovh2', 'ovh4'], orders({ hasNoQuorum: true }))).toBe(
    `${ORDER} Check the network between the nodes. Bring back ovh4, which is unreachable.`,
  );
  const { lines = [] } = applyOrdersToCard(
    { title: 'Quorum LOST on cluster off', tone: 'bad', lines: ['1 of 4'] },
    orders(),
  );
  expect(lines.map(cardTextAsString)).toContain(ORDER.replace('keep', 'Keep'));
});
