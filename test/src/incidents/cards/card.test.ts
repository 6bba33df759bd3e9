import { expect, test } from 'vitest';
import { renderEmbedMessage } from '../../../../adapters/discord/render.ts';
import { renderCard } from '../../../../adapters/slack/render.ts';
import { render } from '../../../../adapters/web/render.ts';
import { worded } from '../../../../src/core/alerts/advice.ts';
import { withoutAges } from '../../../../src/core/alerts/incident.ts';
import type { News } from '../../../../src/core/alerts/news.ts';
import { readStoredNews } from '../../../../src/core/alerts/stored-news.ts';
import type { Card } from '../../../../src/core/chat/card.ts';
import { cardText } from '../../../../src/core/text/card-text.ts';
import { agePart, guestPart, quoted } from '../../../../src/core/text/parts.ts';
import { incidentOffers } from '../../../../src/incidents/cards/buttons.ts';
import { drawnCard } from '../../../support/fakes/wording.ts';
import { cardContext, failover, news, of } from '../failover/failover-samples.ts';
import { guestDown, openWithOutcomes, T } from '../outcomes/sample-outcomes.ts';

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

test.each(Object.entries(cards))('on every platform the card %s looks as it did', async (name, card) => {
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

test('the age in a title becomes a time once it would be too small', async () => {
  const { alerting, lastCard } = await openWithOutcomes([]);
  const away = guestDown({ kind: 'node-lost', incident: 'node/pve1', at: T, startedAt: T - 120 });
  await alerting.hears({ ...away, title: cardText`pve1 is away${agePart(120)}` });
  expect((await lastCard()).title).toBe('pve1 is away, for 2 min');
  await alerting.passes(600);
  expect((await lastCard()).title).toBe('pve1 is away, since Sat 00:58');
});
