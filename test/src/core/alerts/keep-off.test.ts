import { expect, test } from 'vitest';
import { nextStep, worded } from '../../../../src/core/alerts/advice.ts';
import {
  applyOrdersToCard,
  applyOrdersToNews,
  NO_ORDERS,
  type NodeOrders,
} from '../../../../src/core/alerts/keep-off.ts';
import { readStoredNews } from '../../../../src/core/alerts/stored-news.ts';
import type { Advice, Card } from '../../../../src/core/chat/card.ts';
import { defineSchedule } from '../../../../src/core/commands/schedule.ts';
import { type FailureText, failure } from '../../../../src/core/failure.ts';
import { cardText, cardTextAsString } from '../../../../src/core/text/card-text.ts';
import { inDetails } from '../../../../src/core/text/folded.ts';
import { nodePart } from '../../../../src/core/text/parts.ts';
import { failureCard } from '../../../../src/requests/refusal-cards.ts';
import { OPS } from '../../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';

/** Advice of kinds that do not exist yet, while the node `backup` must stay off. */

const ORDER =
  'do not start or reconnect backup. When it rejoins the cluster, the lost changes that only it has can be deleted (alert k3f9w).';
const orders = (more: Partial<NodeOrders> = {}): NodeOrders => ({
  keepOff: [{ node: 'backup', alert: 'k3f9w', isSoon: false }],
  away: [],
  hasNoQuorum: false,
  ...more,
});
const apply = (advice: Omit<Advice, 'id'>, given = orders()) =>
  applyOrdersToNews(worded('Trouble', [], { id: 'act', ...advice }), given);
const stepOf = (...given: Parameters<typeof apply>) => apply(...given).text.replace('Trouble\nNext: ', '');
const linesOf = (card: Partial<Card>) => applyOrdersToCard({ title: 'T', tone: 'bad', ...card }, orders()).lines!;

test('advice that needs the node gives way to the order, with its further lines, shell and button', () => {
  const command = { label: 'Return', command: 'node return', options: {} };
  const advice = { says: 'wait a minute, then start it.', further: ['Then log in.'], shell: ['wakeonlan'], command };
  expect(apply({ ...advice, needs: ['backup'] })).toMatchObject({ text: `Trouble\nNext: ${ORDER}`, offers: [] });
  expect(stepOf({ ...advice, needs: 'any' })).toBe(ORDER);
});

test('advice that does not need it stays, whatever its words', () => {
  expect(stepOf({ says: 'start the backup again.', needs: ['pve'] })).toBe('start the backup again.');
});

test('what advice says of other nodes, or offers instead, still holds', () => {
  const needs = ['backup', 'pve'];
  expect(stepOf({ says: cardText`start ${nodePart(needs)}.`, needs })).toBe(
    `${ORDER} For other nodes only: start pve.`,
  );
  expect(stepOf({ says: 'start both.', needs })).toBe(ORDER);
  const any = { says: 'bring a node back.', needs: 'any', otherwise: 'You can add a QDevice.' } as const;
  expect(stepOf(any)).toBe(`${ORDER} You can add a QDevice.`);
  expect(stepOf(any, orders({ hasNoQuorum: true }))).toBe(`${ORDER} For other nodes only: bring a node back.`);
});

test('before HA has taken its guests, nobody is sent to start the node or to repair its network', () => {
  const soon = orders({ keepOff: [{ node: 'backup', alert: 'k3f9w', isSoon: true }] });
  const advice = { says: 'go there.', needs: ['backup'] };
  expect(stepOf(advice, soon)).toMatch(/^do not start or reconnect backup yet\..*will delete their newest changes/);
});

test('a card of trouble about the node says the order once, and leads to its alert', () => {
  expect(linesOf({ lines: ['The backup failed.'] })).toHaveLength(1);
  expect(linesOf({ lines: [[nodePart('backup')]] })[1]).toContainEqual({ says: 'alert k3f9w', to: { alert: 'k3f9w' } });
  expect(linesOf({ nodes: 'any' }).map(cardTextAsString)).toEqual([ORDER.replace('do', 'Do')]);
  const step = cardText`It hangs. ${nextStep({ id: 'reset', says: 'reset it.', needs: ['backup'] }, 'Then: ')}`;
  expect(linesOf({ nodes: ['backup'], lines: [step] }).map(cardTextAsString)).toEqual([`It hangs. Then: ${ORDER}`]);
  // An order that has taken the place of a step in Details would not be seen.
  expect(linesOf({ nodes: ['backup'], lines: [inDetails(step)] })).toHaveLength(2);
});

test.each([
  ['wait a minute, then start backup.', 'pve', ORDER],
  ['plug it in.', 'backup', ORDER],
  ['bring a node back.', 'pve', ORDER],
  ['free space.', 'pve', 'free space.'],
])('advice that an earlier release stored gives way in doubt: %s', (says, node, shown) => {
  const stored = readStoredNews({ text: `Trouble\nNext: ${says}`, node });
  expect(applyOrdersToNews(stored, orders()).text).toBe(`Trouble\nNext: ${shown}`);
});

/** A node named proxmox must stay off. */
function refusal(more: Partial<FailureText>): readonly string[] {
  const card = failureCard(failure('conflict', { what: 'Not done', why: '', next: 'blah', ...more }));
  const keepOff = [{ node: 'proxmox', alert: 'k3f9w', isSoon: false }];
  return applyOrdersToCard(card, { ...NO_ORDERS, keepOff }).lines!.map(cardTextAsString);
}

test('a refusal gives way to the order by the nodes that it needs, whatever it says', () => {
  expect(refusal({ next: 'start it in Proxmox' })).toEqual(['Next: start it in Proxmox']);
  expect(refusal({ nodes: ['proxmox'] })).toEqual([
    expect.stringMatching(/^Do not start or reconnect proxmox/),
    'Next: blah',
  ]);
  expect(refusal({ needs: ['proxmox'], otherwise: 'Restore it.' })).toEqual([
    expect.stringMatching(/^Next: do not start or reconnect proxmox.*\)\. Restore it\.$/),
  ]);
});

test('what a schedule posts does not ask to start a node that must stay off', async () => {
  const reminder = defineSchedule({
    name: 'reminder',
    summary: 'Asks to switch a node on',
    schedule: '0 0 1 1 *',
    budget: 0,
    run: (context) =>
      context.postNotice({
        key: 'on',
        card: {
          title: 'ovh2 is off',
          tone: 'warning',
          lines: [nextStep({ id: 'start', says: 'switch ovh2 on again', needs: ['ovh2'] })],
        },
      }),
  });
  const world = await openTestWorld({
    automations: [reminder],
    simulator: { speed: 0 },
    cluster: { alerts: [{ slack: OPS }] },
  });
  const lost = {
    severity: 'critical',
    cluster: 'off',
    incident: 'node/ovh2',
    node: 'ovh2',
    ...worded('ovh2'),
  } as const;
  const facts = { rescue: [{ job: '103-0', returns: 'ovh2' }] };
  await world.bot.incidents.take('off', [
    { ...lost, kind: 'node-lost', phase: 'opens' },
    { ...lost, kind: 'ha-failover', phase: 'goes-on', guest: { vmid: 103 }, from: 'ovh2', to: 'ovh3', facts },
  ]);
  await world.runs('reminder');
  expect(await world.oscar.reads('ovh2 is off', 'Next: do not start or reconnect ovh2')).not.toContain('on again');
});
