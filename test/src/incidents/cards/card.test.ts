import { describe, expect, test } from 'vitest';
import { renderEmbedMessage } from '../../../../adapters/discord/render.ts';
import { renderCard } from '../../../../adapters/slack/render.ts';
import { render } from '../../../../adapters/web/render.ts';
import { worded } from '../../../../src/core/alerts/advice.ts';
import type { Incident } from '../../../../src/core/alerts/incident.ts';
import { withoutAges } from '../../../../src/core/alerts/incident.ts';
import type { News } from '../../../../src/core/alerts/news.ts';
import { readStoredNews } from '../../../../src/core/alerts/stored-news.ts';
import type { Card } from '../../../../src/core/chat/card.ts';
import { cardText } from '../../../../src/core/text/card-text.ts';
import { agePart, guestPart, quoted } from '../../../../src/core/text/parts.ts';
import { incidentOffers } from '../../../../src/incidents/cards/buttons.ts';
import { groupCard } from '../../../../src/incidents/cards/group-card.ts';
import { groupNews } from '../../../../src/incidents/grouping/grouping.ts';
import { buildPagerMessage } from '../../../../src/incidents/pagers/message.ts';
import { drawnCard } from '../../../support/fakes/wording.ts';
import { cardContext, failover, moved, news, of, T } from '../failover/failover-samples.ts';

/** What the cards of incidents say, and how they look on each platform. */

test('a shared card names ended alerts about all backups in words, not by their keys', () => {
  const { table } = groupCard({ state: 'resolved' }, [
    news({ kind: 'backup-recent', incident: 'backup-age', phase: 'ends' }),
    news({ kind: 'backup-covered', incident: 'backup-coverage', phase: 'ends' }),
  ]);
  expect(table?.rows.map(([name]) => name)).toEqual(['age of backups', 'backup coverage']);
});

test('a backup run keeps its own words and shows the errors they leave out', () => {
  const run = news({
    kind: 'backup-partial',
    severity: 'error',
    incident: 'backup/nightly',
    text: 'Backup FAILED: 103 robotoff, 117 wiki (2 of 3 on ovh1)\n103 robotoff: No space left on device',
    guests: [
      { vmid: 103, name: 'robotoff', result: 'failed', error: 'No space left on device' },
      { vmid: 117, name: 'wiki', result: 'failed', error: 'locked' },
      { vmid: 120, result: 'ok' },
    ],
  });
  const lines = [cardText`${guestPart({ vmid: 103, name: 'robotoff' })}: ${quoted('No space left on device')}`];
  const card = drawnCard(of({ ...run, lines }), cardContext);
  expect(card).toMatchObject({
    title: 'Backup FAILED: 103 robotoff, 117 wiki (2 of 3 on ovh1)',
    lines: ['103 robotoff: No space left on device'],
  });
  expect(card.table?.rows).toEqual([['117 wiki', 'failed', 'locked']]);
  expect(incidentOffers(of(run), cardContext, () => true).map(({ label }) => label)).toEqual(
    expect.arrayContaining(['Retry 103', 'Retry 117', 'Acknowledge']),
  );
  // Without such a command there is no such button.
  expect(incidentOffers(of(run), cardContext, (name) => name === 'alert ack').map(({ label }) => label)).toEqual([
    'Acknowledge',
  ]);
});

test.each([
  ['storage-offline', { reason: '', for: '' }],
  ['backup-aborted', { reason: '' }],
] as const)('an alert about %s can be called expected, and its form asks for %o', (kind, asked) => {
  const alert = of(news({ kind }));
  expect(incidentOffers(alert, cardContext, (name) => name === 'alert silence')).toEqual([
    { label: 'This is expected…', command: 'alert silence', options: { id: alert.id, ...asked } },
  ]);
});

test('the guests of a node that was only unreachable are not said to have been down', () => {
  const stillDown = { stillDown: [{ vmid: 117, name: 'wiki' }] };
  const back = news({ kind: 'node-back', severity: 'info', phase: 'ends', text: 'ovh2 is back, after 5 min' });
  const linesAfter = (facts: News['facts']) => drawnCard(of(news({ phase: 'opens', facts }), back), cardContext).lines;
  expect(linesAfter(stillDown)).toContain('Was unreachable, but may have kept running, not managed by HA: 117 wiki');
  expect(linesAfter({ ...stillDown, fencedAt: T })).toContain('Was down, not managed by HA: 117 wiki');
});

describe('on every platform', () => {
  const cards: Readonly<Record<string, Card>> = {
    failover: drawnCard(failover, cardContext),
    storm: drawnCard(
      of(
        ...Array.from({ length: 50 }, (_, n) =>
          news({
            kind: 'backup-failed',
            incident: `backup/${n}`,
            guest: { vmid: 100 + n },
            text: `Backup FAILED: ${100 + n} on ovh1\nNext: free space on the backup storage, then retry.`,
            facts: { error: 'No space left on device' },
          }),
        ),
      ),
      cardContext,
    ),
  };

  test.each(Object.entries(cards))('the card %s looks as it did', async (name, card) => {
    const called = {
      ...card,
      mentions: ['U0ONCALL1', 'S0ONCALL', 'here', '100000000000000001', 'role:100000000000000009', '<!channel>'],
    };
    const all = { slack: renderCard(called), discord: renderEmbedMessage(called), web: render(called) };
    await expect(`${JSON.stringify(all, null, 2)}\n`).toMatchFileSnapshot(
      `../../../fixtures/golden/incidents/${name}.json`,
    );
    expect(all.discord.allowed_mentions).toEqual({
      parse: [],
      users: ['100000000000000001'],
      roles: ['100000000000000009'],
    });
    expect(JSON.stringify(all.slack)).not.toContain('!channel');
  });
});

test('a lost node is the headline of its card, whatever waits for it', () => {
  const away = news({ text: 'Node UNREACHABLE: ovh4, for 1 min 1 s\nNext: check power and network of ovh4.' });
  const waits = news({
    kind: 'replication-followup-of-failover',
    severity: 'info',
    text: 'Replication of 117 wiki waits for ovh4',
  });
  const { title, lines, details } = drawnCard(of(away, waits), cardContext);
  expect(title).toBe('Node UNREACHABLE: ovh4, for 1 min 1 s');
  expect(lines).toEqual(['Next: check power and network of ovh4.']);
  expect(details).toContain('Replication of 117 wiki waits for ovh4');
  const back = news({ kind: 'node-back', severity: 'info', phase: 'ends', text: 'ovh4 is back, after 5 min' });
  const over = drawnCard(of(away, waits, back), cardContext);
  expect(over.title).toBe('Resolved: ovh4 is back, after 5 min');
  expect(over.details).toContain('Node UNREACHABLE: ovh4, for 1 min 1 s');
  // What was to be done then is done.
  expect(JSON.stringify(over)).not.toContain('Next: ');
});

test('a guest whose backup failed is not told once more when its last successful one grows old', () => {
  const guests = [{ vmid: 103, result: 'failed', error: 'locked' }];
  const failed = news({
    kind: 'backup-partial',
    incident: 'backup/nightly',
    guests,
    text: 'Backup FAILED: 103 on ovh1',
  });
  const old = (...vmids: number[]) =>
    news({
      kind: 'backup-too-old',
      severity: 'warning',
      incident: 'backup-age',
      phase: 'opens',
      guests: vmids.map((vmid) => ({ vmid })),
      text: `Backup TOO OLD: ${vmids.join()}`,
    });
  const later = (one: News) => groupNews([of(failed)], [one], (T + 7200) * 1000).changed;
  expect(later(old(103)).map(({ id }) => id)).toEqual([of(failed).id]);
  expect(drawnCard(later(old(103))[0]!, cardContext)).toMatchObject({ title: 'Backup FAILED: 103 on ovh1' });
  expect(drawnCard(later(old(103))[0]!, cardContext).details).toContain('Backup TOO OLD: 103');
  expect(later(old(103, 104)).map(({ id }) => id)).not.toContain(of(failed).id);
});

test('a backup that fails is told with the last successful one, while it fails', () => {
  const failed = news({ kind: 'backup-failed', guests: [{ vmid: 103, error: 'no space' }, { vmid: 117 }] });
  const lastBackupAt = (vmid: number) => (vmid === 103 ? Date.UTC(2026, 10, 17, 2, 14) / 1000 : undefined);
  const lines = (incident: Incident) => drawnCard(incident, { ...cardContext, zone: 'UTC', lastBackupAt }).lines;
  expect(lines(of(failed))).toContain('Last successful backup: 103 Tue 02:14');
  expect(lines({ ...of(failed), state: 'resolved' })?.join()).not.toContain('Last successful');
});

test('a title loses how long it had lasted, and nothing else', () => {
  const titleOf = (one: News) => drawnCard(withoutAges(of(one)), cardContext).title;
  const fencing = worded(cardText`Node UNREACHABLE: ovh2${agePart(63)}, HA is fencing it`);
  expect(titleOf({ ...news({}), ...fencing })).toBe('Node UNREACHABLE: ovh2, HA is fencing it');
  const mail = 'Mail from pve: the UPS has power for 5 min';
  expect(titleOf(news({ text: mail }))).toBe(mail);
  const stored = { ...news({}), title: undefined, text: fencing.text };
  expect(titleOf(readStoredNews(stored))).toBe('Node UNREACHABLE: ovh2, HA is fencing it');
});

test('the guest 502 is not taken as mentioned where an error has that number', () => {
  const error = 'the server answers 502';
  const guests = [404, 502].map((vmid) => ({ vmid, result: 'failed', error }));
  const run = worded('Backup FAILED', [cardText`${guestPart({ vmid: 404 })}: ${quoted(error)}`]);
  const failed = drawnCard(of({ ...news({ kind: 'backup-failed', guests }), ...run }), cardContext);
  expect(failed.table?.rows).toEqual([['502', 'failed', error]]);

  const lost = news({ text: `Node UNREACHABLE: ovh2\nCause: ${error}`, facts: { stillDown: [{ vmid: 502 }] } });
  expect(drawnCard(of(lost), cardContext).lines).toContain('These guests are not started elsewhere automatically: 502');
});

test('a pager is not told "Resolved" of a failover whose guest never started again', () => {
  const failed = moved(103, 'robotoff', T, { kind: 'ha-failover-failed', endedAt: undefined, facts: {} });
  const incident = of(failed, news({ kind: 'node-back', severity: 'info', phase: 'ends', text: 'ovh2 is back' }));
  const call = { state: 'ok', round: 0, count: 2 } as const;
  const page = buildPagerMessage({ pager: 'phone', incident, call, card: drawnCard(incident, cardContext), root: '' });
  expect(page.title).toBe('ovh2 is back, 103 robotoff NOT started again');
});
