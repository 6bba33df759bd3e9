import { expect, test } from 'vitest';
import type { News } from '../../../../src/core/alerts/news.ts';
import { cardTextAsString } from '../../../../src/core/text/card-text.ts';
import { bold } from '../../../../src/core/text/parts.ts';
import { incidentOffers } from '../../../../src/incidents/cards/buttons.ts';
import { outageBody } from '../../../../src/incidents/failover/card.ts';
import { drawnCard } from '../../../support/fakes/wording.ts';
import { cardContext, failover, moved, news, of, T, unreachable } from './failover-samples.ts';

/** The card of a failover: who is down, what was lost, and how to keep what the failed node still has. */

test('the failover card says which guests are down or run elsewhere, what they lost, and not to start or reconnect the node', () => {
  const { title, lines, details, tone } = drawnCard(failover, cardContext);
  expect(tone).toBe('bad');
  expect(title).toBe('Failover from ovh2: 117 wiki DOWN, 103 robotoff and 110 metabase run on ovh3');
  expect(lines).toEqual([
    [bold('Do not start or reconnect'), ' ', bold('ovh2'), ' until Bascule says that the lost changes are kept.'],
    'These run on ovh3, and lost up to 3 min 46 s of changes: 103 robotoff, 110 metabase',
    'Only ovh2 may still have the lost changes of 103, 110. When ovh2 rejoins, replication will delete them.',
    'Next: keep the lost changes: {root}replication keep node:ovh2',
  ]);
  expect(details).toEqual([
    '117 wiki is down (no HA).',
    '103 robotoff was down at most 2 min 3 s',
    '110 metabase was down at most 2 min 3 s',
    'ovh2: unreachable since 13:41:21, fenced by 13:43:21 CET',
    'Started from replica: 103 as of 13:37:45 CET, 110 as of 13:37:50 CET',
  ]);
  expect(incidentOffers(failover, cardContext, () => true)).toMatchObject([
    { label: 'Keep lost changes', style: 'primary' },
    { label: 'Acknowledge' },
    { label: 'Snooze 1 h…', isInDetails: true },
    { label: 'Snooze until morning…', isInDetails: true },
    { label: 'This is expected…', isInDetails: true },
  ]);
});

test('a node that is up again before its guests run elsewhere is not told to be kept off', () => {
  const up = { ...unreachable, phase: 'goes-on' as const, facts: { stillDown: [], up: T + 90 } };
  const { lines = [], title } = drawnCard(of(...failover.news, up), cardContext);
  expect(lines.slice(-2)).toEqual([
    'Only ovh2 may still have the lost changes of 103, 110. The node has rejoined, so replication can delete them at any moment.',
    ['Next: if you need the lost changes, ', bold('keep them now'), ': {root}replication keep node:ovh2'],
  ]);
  expect(`${title}${lines.map(cardTextAsString).join()}`).not.toMatch(/do not start or reconnect ovh2|117/i);
});

test('the button asks what somebody saw, unless HA has fenced the node since it was last there', () => {
  const button = (...all: Parameters<typeof of>) =>
    incidentOffers(of(...all), cardContext, () => true).find(({ command }) => command === 'ct recover');
  const down = { stillDown: [{ vmid: 117, type: 'lxc' as const, name: 'wiki' }] };
  const fenced = news({ startedAt: T, facts: { ...down, state: 'fenced', fencedAt: T + 120 } });
  expect(button(fenced)).toMatchObject({ label: 'Start 117 elsewhere', options: { vmid: '117' } });
  const back = news({ kind: 'node-back', startedAt: T, endedAt: T + 300, facts: { up: T + 300 } });
  const again = news({ startedAt: T + 400, facts: { ...down, state: 'lost' } });
  expect(button(fenced, back, again)).toMatchObject({
    label: 'Start 117 elsewhere…',
    options: { vmid: '117', seen: '' },
  });
});

test('while the node is back and guests on it do not run, the card names them and starts them', () => {
  const facts = { stillDown: [{ vmid: 117, type: 'lxc' as const, name: 'wiki' }], state: 'up', up: T + 300 };
  const up = of(unreachable, moved(103, 'robotoff', T - 216), news({ startedAt: T, facts }));
  expect(drawnCard(up, cardContext).title).toBe('ovh2 is back, but 117 wiki is still DOWN');
  const offers = incidentOffers(up, cardContext, () => true);
  expect(offers[1]).toMatchObject({ label: 'Start 117', command: 'ct start', options: { vmid: '117' } });
});

test('what is not known, what failed and what was not lost is said as it is', () => {
  const unknown = { basis: 'no replica on ovh3', seconds: null } as const;
  const none = { basis: 'shared storage', seconds: [0, 0] as const };
  const { title, lines, details } = drawnCard(
    of(
      moved(103, 'a', T, { dataLoss: unknown }),
      moved(104, 'b', T, { dataLoss: none }),
      moved(105, 'c', T, { kind: 'ha-failover-failed', node: 'ovh3' }),
    ),
    cardContext,
  );
  expect(title).toBe('Failover from ovh2: 105 c DOWN, 103 a and 104 b run on ovh3');
  expect(lines?.slice(1, 4)).toEqual([
    '105 c did not start on ovh3.',
    '103 a runs on ovh3, and may have lost changes.',
    '104 b runs on ovh3, and lost no saved data.',
  ]);
  // The order that saves data is the one step.
  expect(details?.slice(0, 3)).toEqual([
    'For 105 c: under Datacenter → HA set it to disabled, fix the cause, then set it to started.',
    '103 a: data loss unknown (no replica on ovh3)',
    '104 b: lost only what was not yet written to shared storage',
  ]);
});

test('a guest for which HA finds no node counts as down until it has one, and no age of that stays on the card', () => {
  const waits = news({
    kind: 'recovery-stalled',
    phase: 'goes-on',
    guest: { vmid: 110, name: 'db' },
    text: 'for 40 s',
  });
  const cardAfter = (...more: (typeof waits)[]) =>
    drawnCard(of(moved(103, 'robotoff', T - 60), waits, ...more), cardContext);
  expect(cardAfter().title).toBe('Failover from ovh2: 110 db DOWN, 103 robotoff runs on ovh3');
  expect(cardAfter().lines?.[1]).toBe('110 db stays down. HA waits for a node that its rules allow.');
  expect(JSON.stringify(cardAfter({ ...waits, endedAt: T + 300 }))).not.toMatch(/110 db|for 40 s/);
});

test('HA’s move back is promised only until it has happened', () => {
  const away = moved(103, 'robotoff', T - 60, { facts: { movesBack: true } });
  const back = news({ kind: 'ha-failback', phase: 'goes-on', guest: away.guest, endedAt: T + 400 });
  const detailsOf = (...all: News[]) => drawnCard(of(unreachable, ...all), cardContext).details;
  expect(detailsOf(away)).toContain('HA will move 103 back to ovh2 when that node rejoins.');
  expect(detailsOf(away, back)?.join()).not.toContain('will move');
});

test.each([
  ['starts', undefined, '103 robotoff starts on ovh2'],
  ['runs', T + 400, '103 robotoff runs on ovh2 again'],
])('a guest that was given back to its own node %s there, and not where HA tried it', (_, endedAt, words) => {
  const givenBack = moved(103, 'robotoff', T - 60, { endedAt, facts: { tried: ['ovh3', 'ovh2'] } });
  expect(drawnCard(of(givenBack), cardContext).title).toBe(`Failover from ovh2: ${words}`);
});

test('sixty guests are one line, and each has its own in the details', () => {
  const card = drawnCard(of(...Array.from({ length: 60 }, (_, n) => moved(100 + n, `g${n}`, T - 60))), cardContext);
  expect(card.title).toBe('Failover from ovh2: 60 guests run on ovh3');
  expect(card.lines?.[1]).toMatch(/^These run on ovh3, and lost up to 1 min 10 s of changes: 100 g0, .* and 52 more$/);
  expect(card.details).toEqual(
    expect.arrayContaining(['100 g0', '159 g59'].map((guest) => `${guest} was down at most 2 min 3 s`)),
  );
});

test('of a node that somebody shut down it says what that cost, and calls nobody down who was stopped with it', () => {
  const facts = { cause: 'node was shut down in order', rescue: [{ job: '103-0', returns: 'ovh2' }] };
  const text = 'Node shut down in order: ovh2\nDown until ovh2 is back: 117 wiki';
  const off = news({
    kind: 'node-shutdown',
    severity: 'notice',
    text,
    facts: { stillDown: [{ vmid: 117, name: 'wiki' }] },
  });
  const { title, lines, details } = drawnCard(of(off, moved(103, 'robotoff', T - 216, { facts })), cardContext);
  expect(title).toBe('ovh2 was shut down: 103 robotoff runs on ovh3');
  expect(lines).toContain('117 wiki stays down until ovh2 is back.');
  expect(lines?.join()).not.toContain('shut down in order');
  expect(details?.join()).toContain('ovh2: off since');
});

test.each([
  ['nothing works on it', [], true],
  ['a request works on another guest', [200], true],
  ['its recovery runs', [117], false],
])('a guest whose recovery is refused stays down only if no request may start it: %s', (_, vmids, staysDown) => {
  const requests = vmids.map((vmid) => ({ plan: { guests: [{ vmid }] } })) as never;
  const { lines } = outageBody(failover, 'ovh2', 'UTC', { requests, isRecoveryRefused: () => true });
  expect(lines.map(cardTextAsString).includes('117 wiki stays down until ovh2 is back.')).toBe(staysDown);
});

const failedWith = (vmid: number, error: string) =>
  moved(vmid, 'a', T, { kind: 'ha-failover-failed', node: 'ovh3', endedAt: undefined, facts: { error } });

test('an error that all failed starts share is quoted once, and Details has those that differ', () => {
  expect(drawnCard(of(failedWith(103, 'no pool'), failedWith(104, 'no pool')), cardContext).lines).toEqual([
    'These did not start on ovh3: 103 a, 104 a. no pool',
    expect.stringMatching(/^Next for 103: under Datacenter → HA/),
  ]);
  const { details } = drawnCard(of(failedWith(103, 'no pool'), failedWith(104, 'no disk')), cardContext);
  expect(details).toEqual(expect.arrayContaining(['103 a: no pool', '104 a: no disk']));
});

test('guests that have moved home are not said to run elsewhere', () => {
  const back = news({ startedAt: T, facts: { stillDown: [], state: 'up', up: T + 300 } });
  const titleWith = (...more: News[]) =>
    drawnCard(of(moved(103, 'a', T - 60), ...more), { ...cardContext, nodeOfGuest: () => 'ovh2' }).title;
  expect(titleWith(back)).toBe('Failover from ovh2: 103 a runs on ovh2 again');
  // While the node is away, the list of guests is only late.
  expect(titleWith()).toBe('Failover from ovh2: 103 a runs on ovh3');
});

test('the guests of a node that was only unreachable are not said to have been down', () => {
  const stillDown = { stillDown: [{ vmid: 117, name: 'wiki' }] };
  const back = news({ kind: 'node-back', severity: 'info', phase: 'ends', text: 'ovh2 is back, after 5 min' });
  const linesAfter = (facts: News['facts']) => drawnCard(of(news({ phase: 'opens', facts }), back), cardContext).lines;
  expect(linesAfter(stillDown)).toContain('Was unreachable, but may have kept running, not managed by HA: 117 wiki');
  expect(linesAfter({ ...stillDown, fencedAt: T })).toContain('Was down, not managed by HA: 117 wiki');
});

test.each([
  [
    'others are down too',
    [117, 118],
    'Failover from ovh2: 3 guests DOWN',
    ['These are down: 103 robotoff, 117 app, 118 app'],
  ],
  ['it is the only one', [], 'Failover from ovh2: 103 robotoff DOWN', []],
])('a guest without its disks is in the list that the title counts, where %s', (_, vmids, title, rows) => {
  const stillDown = vmids.map((vmid) => ({ vmid, name: 'app' }));
  const facts = { missingDisks: { on: 'ovh3', from: 'ovh2', copies: [] } };
  const alert = of(
    news({ startedAt: T, facts: { stillDown } }),
    moved(103, 'robotoff', T, { endedAt: undefined, facts }),
  );
  const card = drawnCard(alert, cardContext);
  expect([card.title, card.lines?.map(cardTextAsString).filter((line) => / down/.test(line))]).toEqual([title, rows]);
});
