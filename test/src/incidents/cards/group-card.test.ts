import { expect, test } from 'vitest';
import { worded } from '../../../../src/core/alerts/advice.ts';
import { alertSince, type Incident } from '../../../../src/core/alerts/incident.ts';
import { NO_ORDERS, type NodeOrders } from '../../../../src/core/alerts/keep-off.ts';
import type { News } from '../../../../src/core/alerts/news.ts';
import { HOUR } from '../../../../src/core/basics/time-units.ts';
import type { Advice } from '../../../../src/core/chat/card.ts';
import { takeOutBlocks } from '../../../../src/core/text/folded.ts';
import { incidentOffers } from '../../../../src/incidents/cards/buttons.ts';
import { incidentCard } from '../../../../src/incidents/cards/card.ts';
import { groupCard } from '../../../../src/incidents/cards/group-card.ts';
import { buildPagerMessage } from '../../../../src/incidents/pagers/message.ts';
import { fitMessage } from '../../../../src/incidents/pagers/services/text.ts';
import { drawnCard } from '../../../support/fakes/wording.ts';
import { cardContext, news, of } from '../failover/failover-samples.ts';
import { guest, guestDown, openWithOutcomes, T } from '../outcomes/sample-outcomes.ts';
import { openMultiClusterAlerting } from '../several-clusters.ts';

const down = (vmid: number, node: string, advice?: Partial<Advice>): News => ({
  ...news({ kind: 'guest-down', phase: 'opens', incident: `guest/${vmid}`, guest: { vmid }, node }),
  ...worded(`Guest DOWN: ${vmid}`, [], advice && { id: 'start-guest', says: 'start it.', needs: [node], ...advice }),
});
const away = (storage: string, node: string): News => ({
  ...news({ kind: 'storage-offline', phase: 'opens', incident: `storage/${storage}`, node, facts: { storage } }),
  ...worded(`Storage NOT AVAILABLE: ${storage}`, [], { id: 'check-disks', says: `check ${node}.`, needs: [node] }),
});
const group = (first: News, ...others: News[]): Incident => ({ ...of(first), news: [first, ...others] });
const linesOf = (alert: Incident, orders?: NodeOrders) => drawnCard(alert, { ...cardContext, orders }).lines;
const follow = (subjects: string) => `The steps for ${subjects} follow here when this is done.`;

test('members that ask for the same step share it', () => {
  expect(linesOf(group(down(404, 'pve', {}), down(502, 'backup', {})))).toEqual(['Next: start it.']);
});

test('members that ask for different steps each get theirs: one on the card, and the others in Details', () => {
  const unlock = { id: 'unlock', says: 'unlock it:', further: ['It may be half done.'], shell: ['qm unlock 502'] };
  const card = drawnCard(group(down(404, 'pve', {}), down(502, 'pve', unlock), down(117, 'pve', {})), cardContext);
  expect(card.lines).toEqual(['Next for 404, 117: start it.', follow('502')]);
  expect(takeOutBlocks(card.details ?? [])).toEqual({
    lines: ['Next for 502: unlock it:', 'It may be half done.'],
    code: ['qm unlock 502'],
  });
});

test('the step for one guest is not given as the step for all', () => {
  const [first, second] = [down(404, 'pve', { says: 'ct start 404' }), down(502, 'pve', { says: 'vm start 502' })];
  expect(linesOf(group(first, second))).toEqual(['Next for 404: ct start 404', follow('502')]);
  expect(linesOf(group(down(117, 'pve'), first))).toEqual(['Next for 404: ct start 404']);
});

test('of many steps the urgent one is shown, and the other members are named or counted', () => {
  const many = [101, 102, 103, 104, 105].map((vmid) => down(vmid, 'pve', { says: `ct start ${vmid}` }));
  expect(
    linesOf(
      group(down(100, 'pve', {}), ...many, down(502, 'pve', { id: 'save', says: 'save it.', urgent: 'save it' })),
    ),
  ).toEqual(['Next for 502: save it.', follow('100, 101 and 4 more')]);
});

test('of two causes the first has the step, and what follows from them has none', () => {
  expect(linesOf(group(away('tank', 'pve'), away('fast', 'backup'), down(404, 'pve', {})))).toEqual([
    'Next for tank on pve: check pve.',
    follow('fast on backup'),
  ]);
});

test('an order to keep a node off replaces only the steps that need it, comes first, and reaches a pager whole', () => {
  const orders = { ...NO_ORDERS, keepOff: [{ node: 'backup', alert: 'k3f9w', isSoon: false }] };
  const incident = group(down(404, 'pve', {}), down(502, 'backup', {}));
  const card = incidentCard(incident, { ...cardContext, orders });
  const call = { state: 'alerting', round: 0, count: 1 } as const;
  const crowded = { ...card, lines: [...Array.from({ length: 5 }, () => 'x'.repeat(590)), ...card.lines!] };
  const paged = (shown: typeof card) =>
    fitMessage(buildPagerMessage({ pager: 'phone', incident, call, card: shown, root: '/pve ' })).lines;
  const order = expect.stringMatching(/^Next for 502: do not start or reconnect backup\./);
  expect(paged(card)).toEqual([order, 'Next for 404: start it.']);
  expect(paged(crowded)).toContainEqual(order);
});

test('a shared card names ended alerts about all backups in words, not by their keys', () => {
  const { table } = groupCard({ state: 'resolved' }, [
    news({ kind: 'backup-recent', incident: 'backup-age', phase: 'ends' }),
    news({ kind: 'backup-covered', incident: 'backup-coverage', phase: 'ends' }),
  ]);
  expect(table?.rows.map(([name]) => name)).toEqual(['age of backups', 'backup coverage']);
});

test('nodes that crashed together are named as nodes, and not by the keys of their alerts', async () => {
  const site = await openMultiClusterAlerting();
  for (const node of ['pve1', 'pve3'])
    await site.report(['a'], () => ({ kind: 'node-crashed', incident: `crash/${node}/1799832006`, node, text: node }));
  expect(site.titles()[0]).toContain('Node CRASHED: pve1, pve3');
});

test.each(['guest-down', 'guest-locked'] as const)(
  'a shared alert of %s counts from its oldest problem',
  async (kind) => {
    const { alerting } = await openWithOutcomes([]);
    const late = (vmid: number, startedAt: number) =>
      guestDown({ kind, incident: `guest/${vmid}`, guest: guest(vmid), startedAt });
    await alerting.hears(late(101, T - HOUR), late(102, T - 2 * HOUR));
    expect((await alerting.open()).map(alertSince)).toEqual([(T - 2 * HOUR) * 1000]);
  },
);

test('alerts on one card end with the names that they began with, and not with their keys', async () => {
  const { alerting, lastCard } = await openWithOutcomes([]);
  const [main, second] = ['main', 'second'].map((storage) => ({
    incident: `pbs/vault/${storage}/maintenance/offline`,
    guest: undefined,
    facts: { storage },
  }));
  await alerting.hears(...[main, second].map((store) => guestDown({ ...store, kind: 'storage-offline' })));
  const end = { kind: 'storage-ok', phase: 'ends', facts: undefined } as const;
  await alerting.hears(...[main, second].map((store) => guestDown({ ...store, ...end })));
  expect((await lastCard()).title).toBe('Resolved: main on vault, second on vault are OK again');
});

test('a replication that fails for many guests quotes each error once, and names the oldest copy', () => {
  const failed = (vmid: number, reason: string): News => ({
    ...news({
      kind: 'replication-failed',
      phase: 'opens',
      incident: `replication/${vmid}-0`,
      guest: { vmid },
      to: 'pve3',
    }),
    jobId: `${vmid}-0`,
    facts: { reason, lastSync: 1000 - vmid, copyTime: `05:${vmid - 90}` },
    ...worded('Replication FAILED', [], { id: 'free-space', says: 'free space on pve3.', needs: [] }),
  });
  const alert = group(failed(100, 'no route'), ...[101, 102, 103, 104].map((vmid) => failed(vmid, 'out of space')));
  const { lines, details, table } = drawnCard(alert, cardContext);
  expect(lines).toEqual([
    '100 to pve3: no route',
    '101, 102, 103, 104 to pve3: out of space',
    'The oldest copy is that of 104, from 05:14.',
    'Next: free space on pve3.',
  ]);
  expect({ table, details }).toEqual({
    details: [100, 101, 102, 103, 104].map((vmid) => expect.stringMatching(`^${vmid} to pve3.*failed.*05:`)),
  });
  const runs = incidentOffers(alert, cardContext, (command) => command === 'replication run');
  expect(runs.map(({ isInDetails }) => isInDetails)).toEqual([true, true, true]);
});

test('a long reason that several members have stands once, and Details has the figures of each', () => {
  const reason = (minute: number) => `down since Wed 13 Jan 10:${minute} CET or later: stopped, but should run`;
  const since = (vmid: number, minute: number): News => ({ ...down(vmid, 'pve'), facts: { reason: reason(minute) } });
  const { lines, details, table } = drawnCard(group(since(404, 27), since(502, 28), down(117, 'pve')), cardContext);
  expect(lines).toEqual([`404, 502: ${reason(27)}`]);
  expect(table?.rows.map(([, state]) => state)).toEqual(['see above', 'see above', 'Guest DOWN: 117']);
  expect(details).toContain(`502: ${reason(28)}`);
});

test('so does the long reason of the last member that is open', () => {
  const reason = 'down since Wed 13 Jan 10:27 CET or later: stopped, but should run';
  const members: News[] = [
    { ...down(404, 'pve'), facts: { reason } },
    { ...down(117, 'pve'), phase: 'ends' },
  ];
  const { lines, table } = groupCard({ state: 'open' }, members);
  expect([lines, table?.rows.map(([, state]) => state)]).toEqual([[reason], ['see above', 'OK again']]);
});
